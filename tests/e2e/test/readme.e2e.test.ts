import { access, cp, mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { skipFor } from '@cluster/testkit'
import { Program } from '@cluster/tools/harness'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Lab } from '../lab/hosts.ts'
import { labObstacle } from '../lab/namespace.ts'
import { runCommand } from '../src/command.ts'
import {
  ADD_A_FILE,
  createReader,
  FIRST_PEER,
  INSTALL,
  inlineCommand,
  NEW_MACHINE,
  ROOT,
  START,
  USE_S3,
} from '../src/readme.ts'
import { NO_METADATA_SERVICE, needsPrograms } from '../src/s3-clients.ts'

/*
 * Runs what `readme.smoke.test.ts` cannot: the install in a fresh clone of the last commit, with this machine's npm, and
 * the commands for S3 and for three machines. The latter use the default ports, so each machine is a network namespace.
 * It has no way out, so a command that downloads anything fails.
 */

const INSTALL_MS = 600_000
const [EXPORT_PATH] = ADD_A_FILE.split('\n')

describe('in a fresh clone', skipFor(await labObstacle()), () => {
  let folder: string
  let cwd: string
  /** A user's environment: without this checkout's programs, and without what npm and pnpm pass to their scripts. */
  const env: NodeJS.ProcessEnv = {
    ...Object.fromEntries(
      Object.keys(process.env)
        .filter((name) => /^(p?npm_(?!config_(registry|\w*proxy)$)|NODE_PATH$)/.test(name))
        .map((name) => [name, undefined]),
    ),
    PATH: (process.env.PATH ?? '')
      .split(delimiter)
      .filter((path) => !path.includes('node_modules'))
      .join(delimiter),
  }

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'readme-'))
    cwd = join(folder, "a user's clone")
    expect(await runCommand('git', ['clone', ROOT, cwd])).toMatchObject({ code: 0 })
    // The install that preceded the tests has already built these sources from scratch.
    const cached = { ...env, TURBO_CACHE_DIR: join(ROOT, '.turbo/cache') }
    expect(await runCommand('sh', ['-ec', INSTALL], { cwd, env: cached, timeoutMs: INSTALL_MS })).toMatchObject({
      code: 0,
    })
  }, INSTALL_MS)

  afterAll(() => rm(folder, { recursive: true, force: true }))

  async function machine(lab: Lab, address: string) {
    const { namespace } = await lab.addHost(`${address}/24`)
    // Entering a mount namespace resets the working directory.
    const enter = [...namespace.enter, 'env', '-C', cwd] as const
    const HOME = join(folder, address)
    await mkdir(HOME)
    const options = { enter, env: { ...env, HOME }, timeoutMs: 180_000 }
    return {
      /** Runs commands in a new terminal, and returns their output. */
      async run(script: string): Promise<string> {
        const result = await runCommand('sh', ['-ec', script], options)
        expect(result, script).toMatchObject({ code: 0 })
        return result.stdout
      },
      /** Runs commands of which the last is a daemon, until it is ready. Disposing presses Ctrl-C. */
      async start(script: string): Promise<Program> {
        const [program, ...args] = [...enter, 'sh', '-ec', `${EXPORT_PATH}\n${script}`]
        const daemon = new Program(program, args, { env: { ...process.env, ...options.env } })
        await daemon.printed('READY')
        return daemon
      },
    }
  }

  it('npx runs the built programs, and three machines form a cluster with the printed tokens', async () => {
    await using lab = await Lab.create()
    const first = await machine(lab, '10.0.0.1')
    const onFirst = (command: string) => first.run(`${EXPORT_PATH}\n${inlineCommand(command)}`)
    expect(await first.run(`${START} --help`)).toContain('usage: pnpm start')

    await using daemons = new AsyncDisposableStack()
    daemons.use(await first.start(FIRST_PEER))
    const joinFrom = async (address: string) => {
      const [token = ''] = /join1_\S+/.exec(await onFirst('ipfs-cluster-ctl peers invite')) ?? []
      const other = await machine(lab, address)
      daemons.use(await other.start(NEW_MACHINE.replace('<token>', token)))
      return other
    }
    await joinFrom('10.0.0.2')
    const third = await joinFrom('10.0.0.3')

    expect((await onFirst('ipfs-cluster-ctl peers ls')).match(/Sees 2 other peers/g)).toHaveLength(3)
    expect((await third.run(ADD_A_FILE)).match(/: PINNED/g)).toHaveLength(3)
    expect(await onFirst('ipfs-cluster-service doctor')).toContain('PASS')

    // npx finds the programs in package.json, and must not build a release to run them.
    expect(await first.run('npx ipfs-cluster-ctl --version')).toContain('ipfs-cluster-ctl version')
    await expect(access(join(cwd, 'programs'))).rejects.toThrow('ENOENT')
  })
})

it('rclone stores a folder in the local cluster, and ctl reads its objects', needsPrograms('rclone'), async () => {
  const { home, run, start } = await createReader()
  await cp(join(ROOT, 'docs'), join(home, 'docs'), { recursive: true })
  await using cluster = start(inlineCommand('npx pnpm start --account alice'))
  await cluster.printed('Ctrl-C to stop')

  const listing = await run(`${NO_METADATA_SERVICE}\n${USE_S3}\nrclone check --download docs cluster:docs`)
  const [cid] = /\bbaf\w+(?=.* README\.md$)/m.exec(listing) ?? []
  await run(`. .cluster/env; ipfs-cluster-ctl cat ${cid} | cmp - docs/README.md`)
})
