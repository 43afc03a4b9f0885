import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { access, mkdir, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { skipFor } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Lab } from '../lab/hosts.ts'
import { labObstacle } from '../lab/namespace.ts'
import { runCommand } from '../src/command.ts'

/*
 * Runs the README's commands in a fresh clone of the last commit, with this machine's npm. They use the default ports,
 * so each machine is a network namespace. It has no way out, so a command that downloads anything fails.
 */

const ROOT = join(import.meta.dirname, '../../..')
const README = await readFile(join(ROOT, 'README.md'), 'utf8')
const BLOCKS = [...README.matchAll(/```sh\n([\s\S]*?)```/g)].map(([, block = '']) => block)
const [QUICK_START = '', ADD_A_FILE = '', PUBLISH = '', FIRST_PEER = '', NEW_MACHINE = ''] = BLOCKS
const [[INSTALL = '', START = ''] = [], TEST = []] = QUICK_START.split('\n').map((line) =>
  line.replace(/ *#.*/, '').split(' && '),
)
const INSTALL_MS = 600_000

it('the README has no other commands than those that are run here and by CI', async () => {
  expect(BLOCKS).toHaveLength(5)
  expect(TEST[0]).toBe(INSTALL)
  expect((await readFile(join(ROOT, '.ci/run'), 'utf8')).split('\n')).toContain(TEST[1])
})

describe('in a fresh clone', skipFor(await labObstacle()), () => {
  let folder: string
  let cwd: string
  /** A user's environment: without this checkout's programs, and without what npm and pnpm pass to their scripts. */
  const env: NodeJS.ProcessEnv = {
    ...Object.fromEntries(
      Object.keys(process.env)
        .filter((name) => /^(npm_(?!config_registry)|pnpm_|NODE_PATH$)/.test(name))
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
      /** Runs commands of which the last keeps running, until they have printed `text`. Disposing presses Ctrl-C. */
      async start(script: string, text: string) {
        const [program, ...args] = [...enter, 'sh', '-ec', script]
        const child = spawn(program, args, { env: { ...process.env, ...options.env }, detached: true })
        const closed = once(child, 'close')
        const printed = Promise.withResolvers<boolean>()
        let output = ''
        for (const stream of [child.stdout, child.stderr])
          stream.setEncoding('utf8').on('data', (chunk) => {
            output += chunk
            if (output.includes(text)) printed.resolve(true)
          })
        expect(await Promise.race([printed.promise, closed]), output).toBe(true)
        const stop = async () => {
          if (child.pid !== undefined) process.kill(-child.pid, 'SIGINT')
          await closed
        }
        return { output, [Symbol.asyncDispose]: stop }
      },
    }
  }

  it('`pnpm start` runs three peers, which store a file and serve a site', { timeout: 300_000 }, async () => {
    await using lab = await Lab.create()
    const { run, start } = await machine(lab, '10.0.0.1')
    await using cluster = await start(START, 'Ctrl-C to stop')

    const output = await run(ADD_A_FILE)
    expect(output.match(/: PINNED/g)).toHaveLength(3)
    expect(output).toMatch(/\nhello, cluster\n$/)

    const [path] = ADD_A_FILE.split('\n')
    expect(await run(`${path}\n${PUBLISH}`)).toBe('http://blog.localhost:8090/\n<h1>Hello</h1>\n')

    const [, suggested = ''] = /another terminal:\n((?: {2}.*\n)+)/.exec(cluster.output) ?? []
    expect(await run(`cd /\n${suggested}`)).toContain('Cluster is healthy')

    // npx finds the programs in package.json, and must not build a release to run them.
    expect(await run('npx ipfs-cluster-ctl cat readme')).toBe(await readFile(join(cwd, 'README.md'), 'utf8'))
    await expect(access(join(cwd, 'programs'))).rejects.toThrow('ENOENT')
  })

  it('a second machine joins with the printed token, and stores content', { timeout: 300_000 }, async () => {
    await using lab = await Lab.create()
    const [first, second] = [await machine(lab, '10.0.0.2'), await machine(lab, '10.0.0.3')]
    const [path] = FIRST_PEER.split('\n')
    await using _first = await first.start(FIRST_PEER, 'READY')

    const [, token = ''] =
      /ipfs-cluster-service init --join (\S+).*/.exec(await first.run(`${path}\nipfs-cluster-ctl peers invite`)) ?? []
    const script = NEW_MACHINE.replace('<token>', token)
    await using _second = await second.start(`${path}\n${script}`, 'READY')

    expect((await second.run(ADD_A_FILE)).match(/: PINNED/g)).toHaveLength(2)
    expect(await second.run(`${path}\nipfs-cluster-service doctor`)).toContain('PASS')
  })
})
