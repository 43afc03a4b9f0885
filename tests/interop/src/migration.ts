import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { Peer } from '@cluster/e2e/peer.ts'
import { freePorts } from '@cluster/e2e/ports.ts'
import { eventually, Kubo } from '@cluster/testkit'
import { expect, onTestFailed, onTestFinished } from 'vitest'
import { GO_SERVICE } from './go-service.ts'
import { fromGuide } from './guide.ts'
import { call, linesOf, pin, pinset, unpin } from './rest.ts'

const ROOT = join(import.meta.dirname, '../../..')
const GO_READY = 'IPFS Cluster is READY'
const run = promisify(execFile)

/** Waits long enough for a temporary pin to expire, which takes a minute. */
export const until = <T>(check: () => T | Promise<T>) => eventually(check, { timeoutMs: 120_000, intervalMs: 250 })

/** Uploads to an `add` endpoint, and returns the last line of the response. */
async function upload(url: string, content: string) {
  const body = new FormData()
  body.append('file', new Blob([content]), 'file')
  const response = await fetch(url, { method: 'POST', body })
  const text = await response.text()
  if (!response.ok || text === '') throw new Error(`${url}: ${response.status} ${text}`)
  return linesOf(text).at(-1)
}

/** Adds new content through a cluster peer. Retries, since Go allocates only to peers whose metrics have arrived. */
export const add = (peer: Peer, query = '', bytes = 16): Promise<string> => {
  const content = randomBytes(bytes / 2).toString('hex')
  return until(async () => String((await upload(`${peer.restUrl}/add?${query}`, content)).cid))
}

export const addSharded = (peer: Peer): Promise<string> =>
  add(peer, 'shard=true&shard-size=400000&replication-min=1&replication-max=1', 1_000_000)

/** A real Kubo with pins of its user, and a directory in which either program can run. */
export class Machine {
  readonly kubo: Kubo
  readonly go: Peer
  readonly ours: Peer
  /** Named and unnamed pins, which are the same on each machine. */
  readonly usersPins: string[] = []

  constructor(kubo: Kubo, ours: Peer) {
    this.kubo = kubo
    this.ours = ours
    const programs = { ...ours.programs, service: GO_SERVICE ?? '' }
    this.go = new Peer({ ...ours.setup, name: `${ours.name} (Go)`, programs })
  }

  async startGo(...args: string[]): Promise<void> {
    this.go.log = ''
    this.go.start({ args })
    await until(() => expect(this.go.log).toContain(GO_READY))
  }

  async startOurs(...args: string[]): Promise<void> {
    this.ours.start({ args })
    await this.ours.ready(90_000)
  }

  async ipfsPins(): Promise<string[]> {
    const list = async (type: string) => {
      const response = await fetch(`${this.kubo.url}/pin/ls?stream=true&type=${type}`, { method: 'POST' })
      return linesOf(await response.text()).map(({ Cid }) => String(Cid))
    }
    return [...(await list('recursive')), ...(await list('direct'))].sort()
  }
}

/** Two machines, whose Go peers are initialized but not started. */
export class Migration {
  readonly #folder: string
  readonly #peers: Peer[] = []
  readonly #machines: Machine[] = []

  private constructor(folder: string) {
    this.#folder = folder
  }

  static async create(consensus: 'raft' | 'crdt'): Promise<{ site: Migration; a: Machine; b: Machine }> {
    const site = new Migration(await mkdtemp(join(tmpdir(), 'migration-')))
    onTestFailed(() => console.error(site.#peers.map((peer) => peer.tail()).join('\n')))
    onTestFinished(() => site.#close())
    const secret = randomBytes(32).toString('hex')
    const [a, b] = await Promise.all([site.#machine('a', consensus, secret), site.#machine('b', consensus, secret)])
    await a.kubo.ipfs('swarm', 'connect', ...(await b.kubo.swarmAddresses()))
    return { site, a, b }
  }

  /** A peer with its own directory and ports, not yet initialized. */
  async peer(name: string, kubo: Kubo, secret: string): Promise<Peer> {
    const [cluster = 0, rest = 0, proxy = 0, pinsvc = 0] = await freePorts(4)
    const ports = { cluster, rest, proxy, pinsvc, swarm: 0 }
    const peer = new Peer({ name, folder: join(this.#folder, name), ports, secret, ipfs: { kubo: kubo.api }, env: {} })
    this.#peers.push(peer)
    return peer
  }

  /** Runs a line of the guide in a shell. `hosts` has the peers that stand for the guide's REST ports. */
  async sh(command: string, hosts: Readonly<Record<string, Peer>>): Promise<string> {
    const line = fromGuide(command).replaceAll(/\b9[01]94\b/g, (port) => String(hosts[port]?.setup.ports.rest))
    const PATH = [join(ROOT, 'node_modules/.bin'), process.env.PATH].join(delimiter)
    return (await run('sh', ['-c', line], { cwd: this.#folder, env: { ...process.env, PATH } })).stdout
  }

  readLines(file: string): string[] {
    return readFileSync(join(this.#folder, file), 'utf8').split('\n').filter(Boolean)
  }

  /** Waits until the peers have the same `count` pins or more, and have pinned them. */
  async settled(peers: readonly Peer[], count: number): Promise<void> {
    await until(async () => {
      const [first = [], ...others] = await Promise.all(peers.map(async (p) => [...(await pinset(p)).keys()].sort()))
      expect(first.length).toBeGreaterThanOrEqual(count)
      for (const cids of others) expect(cids).toEqual(first)
      for (const peer of peers) expect(await call(peer, 'GET', '/pins?local=true&filter=queued,pinning')).toBe('')
    })
  }

  /** Unpins everything, then pins and unpins the user's CIDs through the cluster. Only the user's pins may stay. */
  async expectWorkingUnpins(peer: Peer, others: readonly Peer[]): Promise<void> {
    const roots = linesOf(await call(peer, 'GET', '/allocations?filter=pin,meta-pin')).map(({ cid }) => String(cid))
    expect(roots).not.toEqual([])
    for (const cid of roots) await unpin(peer, cid)
    const expectOnlyUsersPins = async () => {
      for (const machine of this.#machines) expect(await machine.ipfsPins()).toEqual(machine.usersPins)
    }
    await until(expectOnlyUsersPins)

    // Once this content has left IPFS, the peers have also seen the unpins before it.
    const usersPins = this.#machines[0]?.usersPins ?? []
    const last = await add(peer)
    for (const cid of usersPins) await pin(peer, cid)
    await this.settled([peer, ...others], usersPins.length + 1)
    for (const cid of [...usersPins, last]) await unpin(peer, cid)
    await until(expectOnlyUsersPins)
    await this.settled([peer, ...others], 0)
    expect((await pinset(peer)).size).toBe(0)
    await expectOnlyUsersPins()
  }

  async #machine(name: string, consensus: string, secret: string): Promise<Machine> {
    const kubo = await Kubo.start()
    const machine = new Machine(kubo, await this.peer(name, kubo, secret))
    this.#machines.push(machine)
    this.#peers.push(machine.go)
    const { Hash } = await upload(`${kubo.url}/add?pin=true`, 'named')
    await kubo.ipfs('pin', 'add', '--name', 'mine', Hash)
    await upload(`${kubo.url}/add?pin=true`, 'unnamed')
    machine.usersPins.push(...(await machine.ipfsPins()))
    expect(await machine.go.service(['init', '--consensus', consensus], machine.go.initEnv)).toMatchObject({ code: 0 })
    await machine.go.configure({
      'cluster.monitor_ping_interval': '2s',
      'informer.disk.metric_ttl': '4s',
      'informer.tags.metric_ttl': '4s',
      'informer.pinqueue.metric_ttl': '4s',
      ...(consensus === 'crdt' && { 'consensus.crdt.rebroadcast_interval': '1s' }),
    })
    return machine
  }

  async #close(): Promise<void> {
    await Promise.all(this.#peers.map((peer) => peer.kill()))
    await Promise.all(this.#machines.map(({ kubo }) => kubo[Symbol.asyncDispose]()))
    await rm(this.#folder, { recursive: true, force: true })
  }
}
