import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { NO_ROUTERS } from '../../packages/testkit/src/offline.ts'
import { planPeers, takenPort } from './plan.ts'

const MAIN = join(import.meta.dirname, 'main.ts')
const CTL = join(import.meta.dirname, '../../apps/ctl/bin/ipfs-cluster-ctl.cjs')

let data: string
let portOffset: number
const running = new Set<ChildProcess>()

beforeEach(async () => {
  data = await mkdtemp(join(tmpdir(), 'local-cluster-'))
  // Stay clear of the default ports, and below those that `freePort` gives to other tests.
  do portOffset = Math.floor(Math.random() * 500) + 300
  while (await takenPort(planPeers(3, data, portOffset)))
})

afterEach(async () => {
  // Stop each launcher gracefully. If it were killed, the peers that it started would keep running.
  for (const child of running) {
    child.kill('SIGTERM')
    await once(child, 'close')
  }
  await rm(data, { recursive: true, force: true })
})

class Program {
  output = ''
  readonly closed: Promise<number | null>
  readonly #child: ChildProcess

  constructor(command: readonly string[]) {
    const env = { ...process.env, ...NO_ROUTERS }
    const child = spawn(process.execPath, command, { env, stdio: ['ignore', 'pipe', 'pipe'], detached: true })
    this.#child = child
    running.add(child)
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (chunk) => {
        this.output += chunk
        child.emit('output')
      })
    this.closed = once(child, 'close').then(([code]) => {
      running.delete(child)
      return code
    })
  }

  /** Resolves when the program has printed this text. */
  async printed(text: string): Promise<void> {
    const ended = this.closed.then(() => {
      throw new Error(`ended without "${text}":\n${this.output}`)
    })
    while (!this.output.includes(text)) await Promise.race([once(this.#child, 'output'), ended])
  }

  /** Signals the whole process group, as a terminal does. */
  async end(signal: NodeJS.Signals): Promise<number | null> {
    if (this.#child.pid !== undefined) process.kill(-this.#child.pid, signal)
    return this.closed
  }
}

const start = (...args: string[]): Program =>
  new Program([MAIN, '--data', data, '--port-offset', String(portOffset), ...args])

/** Parses each peer's id and role from the printed table. */
const tableOf = (output: string): { id: string; role: string }[] =>
  [...output.matchAll(/^peer\d +(12D3\w+) +(\w+)/gm)].map(([, id = '', role = '']) => ({ id, role }))

it('runs a three-peer cluster, even after an interrupted start, and resumes it', async () => {
  const interrupted = start()
  await interrupted.printed('setting up peer2')
  await interrupted.end('SIGINT')

  const first = start()
  await first.printed('Ctrl-C to stop all peers')
  const peers = tableOf(first.output)
  expect(peers.map(({ role }) => role).toSorted(), first.output).toEqual(['leader', 'voter', 'voter'])
  const ctl = new Program([CTL, '--host', `/ip4/127.0.0.1/tcp/${9094 + portOffset}`, 'peers', 'ls'])
  expect(await ctl.closed).toBe(0)
  expect(ctl.output.match(/Sees 2 other peers/g)).toHaveLength(3)
  expect(await first.end('SIGINT')).toBe(0)

  const second = start()
  await second.printed('Ctrl-C to stop all peers')
  expect(tableOf(second.output).map(({ id }) => id)).toEqual(peers.map(({ id }) => id))
  // SIGHUP is sent when the terminal is closed.
  expect(await second.end('SIGHUP')).toBe(0)
  expect(await takenPort(planPeers(3, data, portOffset))).toBeUndefined()

  const fewer = start('--peers', '1')
  expect(await fewer.closed).toBe(2)
  expect(fewer.output).toContain('has 3 peers and needs a quorum of them')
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

it.each(['rest', 'proxy', 'cluster', 'pinsvc', 'swarm', 'gateway'] as const)('checks the %s port', async (what) => {
  const plans = planPeers(1, data, portOffset)
  const port = plans[0]?.[what]
  await using holder = createServer()
  await once(holder.listen(port, '127.0.0.1'), 'listening')
  expect(await takenPort(plans)).toEqual({ port, what: `peer0, ${what}` })
})

it('prints the usage for an unknown option', async () => {
  const program = start('--peer', '2')
  expect(await program.closed).toBe(2)
  expect(program.output).toMatch(/^Unknown option '--peer'\n\nusage: pnpm start/)
})
