import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeEach, expect, it, onTestFinished } from 'vitest'
import { planPeers, takenPort } from './plan.ts'
import { environmentOf, Program, reservePortOffset } from './testing.ts'

const MAIN = join(import.meta.dirname, 'main.ts')

const portOffset = await reservePortOffset()
let data: string

beforeEach(async () => {
  data = await mkdtemp(join(tmpdir(), 'local-cluster-'))
  onTestFinished(() => rm(data, { recursive: true, force: true }))
})

function start(...args: string[]): Program {
  const command = [MAIN, '--data', data, '--port-offset', String(portOffset), ...args]
  const program = new Program(process.execPath, command, { env: environmentOf(data) })
  onTestFinished(() => program[Symbol.asyncDispose]())
  return program
}

/** Parses each peer's id and role from the printed table. */
const tableOf = (output: string): { id: string; role: string }[] =>
  [...output.matchAll(/^peer\d +(12D3\w+) +(\w+)/gm)].map(([, id = '', role = '']) => ({ id, role }))

it('runs three peers even after an interrupted start, suggests commands that work, and resumes the cluster', async () => {
  const interrupted = start()
  await interrupted.printed('setting up peer2')
  await interrupted.end('SIGINT')

  const first = start()
  await first.printed('Ctrl-C to stop all peers')
  const peers = tableOf(first.output)
  expect(peers.map(({ role }) => role).toSorted(), first.output).toEqual(['leader', 'voter', 'voter'])
  const [, suggested = ''] = /another terminal:\n((?: {2}.*\n)+)/.exec(first.output) ?? []
  const { stdout } = await promisify(execFile)('sh', ['-ec', suggested], { cwd: '/', env: environmentOf(data) })
  expect(stdout).toContain('Cluster is healthy')
  const site = `http://docs.localhost:${8090 + portOffset}/`
  expect(stdout).toContain(site)
  expect(await (await fetch(`${site}README.md`)).text()).toMatch(/^# Documentation/)
  expect(await first.end('SIGINT')).toBe(0)

  const file = join(data, 'peer0/service.json')
  const config = JSON.parse(await readFile(file, 'utf8'))
  config.api.restapi.basic_auth_credentials = { me: 'my own password' }
  await writeFile(file, JSON.stringify(config))
  const second = start()
  await second.printed('Ctrl-C to stop all peers')
  expect(second.output).toContain('export CLUSTER_CREDENTIALS=USER:PASSWORD')
  expect(tableOf(second.output).map(({ id }) => id)).toEqual(peers.map(({ id }) => id))
  // SIGHUP is sent when the terminal is closed.
  expect(await second.end('SIGHUP')).toBe(0)
  expect(await takenPort(planPeers(3, data, portOffset))).toBeUndefined()

  const fewer = start('--peers', '1')
  expect(await fewer.closed).toBe(2)
  expect(fewer.output).toContain('has 3 peers and needs a quorum of them')
})

it('creates an account with an S3 key, and ctl keeps working, also after a start without the flag', async () => {
  const script = `. "$0"; "$1" tokens ls; echo "$AWS_ACCESS_KEY_ID $AWS_ENDPOINT_URL"`
  const ctl = join(import.meta.dirname, '../../apps/ctl/bin/ipfs-cluster-ctl')
  for (const flags of [['--account', 'alice'], ['--account', 'alice'], []]) {
    const program = start('--peers', '1', ...flags)
    await program.printed('Ctrl-C to stop all peers')
    expect(tableOf(program.output), program.output).toHaveLength(1)
    const { stdout } = await promisify(execFile)('sh', ['-ec', script, join(data, 'env'), ctl], {
      env: environmentOf(data),
    })
    const [, url = ''] = /^\w+ \| alice .* S3 key: (?<id>\w+) .*\n\k<id> (\S+)\n$/.exec(stdout)?.slice(1) ?? []
    expect(await (await fetch(url)).text(), stdout).toContain('<Code>AccessDenied</Code>')
    expect((await stat(join(data, 'env'))).mode & 0o777).toBe(0o600)
    expect(await program.end('SIGINT')).toBe(0)
  }
})

it('reports a port that is in use, with a fix, before setting anything up', async () => {
  await using holder = createServer()
  await once(holder.listen(9094 + portOffset, '127.0.0.1'), 'listening')
  const program = start()
  expect(await program.closed).toBe(1)
  expect(program.output).toContain(`port ${9094 + portOffset} `)
  expect(program.output).toContain('pnpm start --port-offset 1000')
  expect(program.output).not.toContain('setting up')
})

it.each(['rest', 'proxy', 'cluster', 'pinsvc', 'swarm', 's3', 'gateway'] as const)(
  'checks the %s port',
  async (what) => {
    const plans = planPeers(1, data, portOffset)
    const port = plans[0]?.[what]
    await using holder = createServer()
    await once(holder.listen(port, '127.0.0.1'), 'listening')
    expect(await takenPort(plans)).toEqual({ port, what: `peer0, ${what}` })
  },
)

it('prints the usage for an unknown option', async () => {
  const program = start('--peer', '2')
  expect(await program.closed).toBe(2)
  expect(program.output).toMatch(/^Unknown option '--peer'\n\nusage: pnpm start/)
})
