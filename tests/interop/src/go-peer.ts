import { type Blocks, rawCid } from '@cluster/e2e/stored-blocks.ts'
import { goPeerProgram } from '@cluster/testkit'
import type { GoMember, GoOptions, InitialPeer } from './go-member.ts'
import { RunningProgram } from './process.ts'
import { call } from './rest.ts'

export interface GoRaftStatus {
  state: string
  leader: string
  term: number
  applied: number
  last: number
  servers: Record<string, string>
  /** Log entries that could not be decoded. */
  rejected: number
  /** Snapshots received from other peers. */
  restored: number
  /** The number of leader elections that this peer has observed. */
  leaderships: number
  streams: number
}

export interface GoCrdtStatus {
  height: number
  /** Whether a walk of the DAG has failed. */
  dirty: boolean
  /** The longest sequence of fetches in which each had to wait for the one before. */
  roundTrips: number
}

/** The gossipsub heartbeat in crdt tests. With the default of 10 s, each new connection would wait as long for a mesh. */
export const CRDT_HEARTBEAT = '200ms'

/** The JSON line that gopeer prints once it is listening. */
interface Ready {
  id: string
  addresses: string[]
  control: string
}

/**
 * Runs gopeer (see ../gopeer), a test program that is built from the same modules as the Go service. Tests control it
 * over HTTP.
 */
export class GoPeer implements GoMember {
  readonly id: string
  readonly address: string
  readonly restUrl: string
  readonly #program: RunningProgram
  readonly #options: GoOptions
  readonly #blocks = new Map<string, Buffer>()

  private constructor(program: RunningProgram, ready: Pick<GoPeer, 'id' | 'address' | 'restUrl'>, options: GoOptions) {
    this.#program = program
    this.#options = options
    this.id = ready.id
    this.address = ready.address
    this.restUrl = ready.restUrl
  }

  static async start(options: GoOptions): Promise<GoPeer> {
    const { name, secret, mdns = 'off', host, consensus, successor } = options
    const args = ['-secret', secret, '-name', name, '-metrics', '1s', '-mdns', mdns]
    if (consensus === 'crdt') args.push('-heartbeat', CRDT_HEARTBEAT)
    if (options.claimsIpfs) args.push('-ipfs')
    if (host !== undefined) args.push('-listen', '/ip4/0.0.0.0/tcp/9096')
    if (successor !== undefined)
      args.push('-identity', `${successor.setup.folder}/identity.json`, '-listen', successor.tcpAddress)
    const [first = '', ...rest] = [...(host?.namespace.enter ?? []), await goPeerProgram(), ...args]
    const program = new RunningProgram(name, first, rest)
    const { id, addresses, control }: Ready = JSON.parse(await program.firstLine())
    const address = addresses.find((each) => !each.startsWith('/ip4/127.')) ?? addresses[0] ?? ''
    const port = await host?.namespace.expose(Number(new URL(control).port))
    return new GoPeer(program, { id, address, restUrl: port ? `http://127.0.0.1:${port}` : control }, options)
  }

  get name(): string {
    return this.#options.name
  }

  get running(): boolean {
    return this.#program.running
  }

  get log(): string {
    return this.#program.log
  }

  async found(initialPeers: readonly InitialPeer[]): Promise<void> {
    const others = this.#options.mdns ? [] : initialPeers.filter((initialPeer) => initialPeer !== this)
    await this.#startRaft({ peers: initialPeers.map(({ id }) => id), addresses: others.map(({ address }) => address) })
  }

  async join(address: string, others: readonly GoMember[] = []): Promise<void> {
    await this.#startRaft({ join: address, addresses: others.map((other) => other.address) })
  }

  async raft(): Promise<GoRaftStatus> {
    return JSON.parse(await call(this, 'GET', '/raft'))
  }

  /** Starts go-ds-crdt instead of raft. */
  async startCrdt(trusted: readonly InitialPeer[]): Promise<void> {
    await call(this, 'POST', '/crdt/start', { trusted: trusted.map(({ id }) => id) })
  }

  async crdt(): Promise<GoCrdtStatus> {
    return JSON.parse(await call(this, 'GET', '/crdt'))
  }

  async connect(peer: InitialPeer): Promise<void> {
    await call(this, 'POST', `/links?to=${peer.address}`)
  }

  /** Closes the connections to this peer, and refuses new ones until `connect` is called. */
  async cut(peer: InitialPeer): Promise<void> {
    await call(this, 'DELETE', `/links?to=${peer.address}`)
  }

  /** The blocks that other peers have streamed to this one. */
  async blocks(): Promise<Blocks> {
    const received: Record<string, string> = JSON.parse(await call(this, 'DELETE', '/blocks'))
    for (const [cid, data] of Object.entries(received)) this.#blocks.set(rawCid(cid), Buffer.from(data, 'base64'))
    return this.#blocks
  }

  /** Sends blocks to a peer in one stream, as an add through a Go peer does before it pins the root. */
  async sendBlocks(to: InitialPeer, blocks: AsyncIterable<{ cid: string; data: Uint8Array }>): Promise<void> {
    async function* lines() {
      for await (const { cid, data } of blocks)
        yield Buffer.from(`${JSON.stringify({ cid: { '/': cid }, data: Buffer.from(data).toString('base64') })}\n`)
    }
    const response = await fetch(`${this.restUrl}/blocks?to=${to.id}`, {
      method: 'POST',
      body: lines(),
      duplex: 'half',
    })
    const text = await response.text()
    if (!response.ok) throw new Error(`${this.name} cannot send blocks: ${text}`)
  }

  async leads(): Promise<boolean> {
    return (await this.raft()).state === 'Leader'
  }

  async rejected(): Promise<number> {
    return (await this.raft()).rejected
  }

  async restored(): Promise<number> {
    return (await this.raft()).restored
  }

  /** Transfers leadership to the given peer with raft's TimeoutNow. */
  async transferTo(id: string): Promise<void> {
    await call(this, 'POST', `/raft/transfer?to=${id}`)
  }

  /** Returns the addresses discovered by mDNS, by peer id. */
  async discovered(): Promise<Readonly<Record<string, readonly string[]>>> {
    return JSON.parse(await call(this, 'GET', '/mdns'))
  }

  kill(): Promise<void> {
    return this.#program.kill()
  }

  exited(timeoutMs?: number): Promise<void> {
    return this.#program.exited(timeoutMs)
  }

  tail(): string {
    return this.#program.tail()
  }

  async #startRaft(membership: Record<string, unknown>): Promise<void> {
    const { snapshots } = this.#options
    const limits = snapshots && { snapshot_threshold: snapshots.threshold, trailing_logs: snapshots.trailing }
    await call(this, 'POST', '/raft/start', { ...membership, ...limits })
  }
}
