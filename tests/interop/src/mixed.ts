import { setTimeout as pause } from 'node:timers/promises'
import { TestCluster } from '@cluster/e2e/cluster.ts'
import type { Peer, PeerSetup } from '@cluster/e2e/peer.ts'
import { FakeKubo } from '@cluster/testkit'
import { describe } from 'vitest'
import type { GoMember, GoOptions } from './go-member.ts'
import { CRDT_HEARTBEAT, GoPeer } from './go-peer.ts'
import { GO_SERVICE, GoService, NEEDS_GO_SERVICE } from './go-service.ts'
import { type PinFields, pinset, type RestPeer } from './rest.ts'

/** No IPFS daemon listens at this address. These tests only care about pins in the raft log. */
const NO_IPFS = { ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' } } as const

/** The Go implementations under test: gopeer, and the real Go service if available. */
export type GoKind = 'gopeer' | 'ipfs-cluster-service'

/** Defines a suite for each Go implementation. `%s` in the title stands for its name. */
export function describeEachGo(title: string, define: (kind: GoKind) => void): void {
  describe(title.replace('%s', 'gopeer'), () => define('gopeer'))
  describe(title.replace('%s', 'ipfs-cluster-service'), NEEDS_GO_SERVICE, () => define('ipfs-cluster-service'))
}

/** TypeScript and Go peers that share a secret. All processes are killed at the end of the scope. */
export class MixedCluster implements AsyncDisposable {
  readonly #ours: TestCluster
  readonly #go: GoMember[] = []
  readonly #kubos: FakeKubo[] | undefined

  private constructor(ours: TestCluster, hasIpfs: boolean) {
    this.#ours = ours
    this.#kubos = hasIpfs ? [] : undefined
  }

  /**
   * If `hasIpfs` is set, each TypeScript peer gets a fake Kubo that pins any CID. These peers can then take over the
   * pins of a peer that leaves.
   */
  static async create({ hasIpfs = false } = {}): Promise<MixedCluster> {
    return new MixedCluster(await TestCluster.create(), hasIpfs)
  }

  get go(): readonly GoMember[] {
    return this.#go
  }

  get ours(): readonly Peer[] {
    return this.#ours.peers
  }

  /** Adds a TypeScript peer without starting it. */
  async addOurs(
    configuration: Record<string, unknown> = {},
    setup: Partial<Pick<PeerSetup, 'consensus' | 'ipfs'>> = {},
  ): Promise<Peer> {
    const kubo = this.#kubos && (await FakeKubo.start({ everythingExists: true }))
    if (kubo !== undefined) this.#kubos?.push(kubo)
    const peer = await this.#ours.addPeer({
      ...(kubo ? { ipfs: { kubo: kubo.api } } : NO_IPFS),
      name: `ours${this.ours.length}`,
      ...setup,
    })
    await peer.configure({ 'cluster.monitor_ping_interval': '2s', ...configuration })
    return peer
  }

  /** Adds a Go peer that is not in any cluster yet. */
  async addGo(kind: GoKind, options: Omit<GoOptions, 'name' | 'secret'> = {}): Promise<GoMember> {
    const all: GoOptions = { name: `go${this.#go.length}`, secret: this.#ours.secret, ...options }
    const peer = kind === 'gopeer' ? await GoPeer.start(all) : await GoService.create(GO_SERVICE ?? '', all)
    this.#go.push(peer)
    return peer
  }

  /** Adds a gopeer for crdt mode. Call its `startCrdt` next. */
  async addCrdtGo(options: Pick<GoOptions, 'successor'> = {}): Promise<GoPeer> {
    const peer = await GoPeer.start({
      name: `go${this.#go.length}`,
      secret: this.#ours.secret,
      consensus: 'crdt',
      ...options,
    })
    this.#go.push(peer)
    return peer
  }

  /** Adds a TypeScript crdt peer that trusts and dials only these peers, without starting it. */
  addCrdtOurs(trusted: readonly GoMember[]): Promise<Peer> {
    const settings = {
      'consensus.crdt.trusted_peers': trusted.map(({ id }) => id),
      'cluster.peer_addresses': trusted.map(({ address }) => address),
      'cluster.pubsub.heartbeat_interval': CRDT_HEARTBEAT,
    }
    return this.addOurs(settings, { consensus: 'crdt' })
  }

  /** Bootstraps a cluster of `count` Go peers. */
  async bootstrapGo(
    kind: GoKind,
    count: number,
    options: Pick<GoOptions, 'snapshots' | 'claimsIpfs'> = {},
  ): Promise<GoMember[]> {
    const peers: GoMember[] = []
    for (let i = 0; i < count; i++) peers.push(await this.addGo(kind, options))
    await Promise.all(peers.map((peer) => peer.found(peers)))
    await this.within(10_000, async () => void (await goLeader(peers)))
    return peers
  }

  /** Bootstraps a cluster of gopeer test programs, which let a test control raft. */
  async bootstrapGoPeers(count: number): Promise<GoPeer[]> {
    return (await this.bootstrapGo('gopeer', count)).filter((peer) => peer instanceof GoPeer)
  }

  /** Bootstraps a cluster of `count` TypeScript peers. */
  async bootstrapOurs(count: number, configuration: Record<string, unknown> = {}): Promise<Peer[]> {
    const peers: Peer[] = []
    for (let i = 0; i < count; i++) peers.push(await this.addOurs(configuration))
    await this.#ours.startFixed(peers)
    return peers
  }

  /** Adds a TypeScript peer, joins it through this member, and waits until it is ready. */
  async joinOurs(
    member: { address: string },
    configuration: Record<string, unknown> = {},
    env: Record<string, string> = {},
  ): Promise<Peer> {
    const peer = await this.addOurs(configuration)
    peer.start({ args: ['--bootstrap', member.address], env })
    await peer.ready()
    return peer
  }

  /** Polls until `check` passes. On timeout, throws its last failure along with the tails of all logs. */
  async within<T>(timeoutMs: number, check: () => Promise<T>): Promise<T> {
    const end = performance.now() + timeoutMs
    for (;;) {
      try {
        return await check()
      } catch (err) {
        if (performance.now() >= end)
          throw new Error(`timed out after ${timeoutMs} ms: ${err}\n${this.logs()}`, { cause: err })
      }
      await pause(50)
    }
  }

  logs(): string {
    return [...this.#ours.peers, ...this.#go].map((peer) => peer.tail()).join('\n')
  }

  /** The raft log lines of all peers. */
  raftLogs(): string {
    const linesOf = ({ name, log }: Peer | GoMember) =>
      [`--- ${name}`, ...log.split('\n').filter((line) => /raft/.test(line))].join('\n')
    return [...this.#ours.peers, ...this.#go].map(linesOf).join('\n')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#go.map((peer) => peer.kill()))
    await this.#ours[Symbol.asyncDispose]()
    for (const kubo of this.#kubos ?? []) await kubo[Symbol.asyncDispose]()
  }
}

/** Returns the leader among these peers. */
export async function goLeader<P extends GoMember>(peers: readonly P[]): Promise<P> {
  for (const peer of peers) if (peer.running && (await peer.leads())) return peer
  throw new Error('no Go peer is the leader')
}

export async function leaderOf(peers: readonly Peer[]): Promise<Peer> {
  for (const peer of peers) if (peer.running && (await roleOf(peer)) === 'leader') return peer
  throw new Error('no TypeScript peer is the leader')
}

export async function roleOf(peer: Peer): Promise<string> {
  const { role }: { role: string } = JSON.parse(await (await fetch(`${peer.restUrl}/health/ready`)).text())
  return role
}

/** Checks that all peers have identical pins, field by field, and returns them. */
export async function equalPinsets(peers: readonly RestPeer[]): Promise<Map<string, PinFields>> {
  const sets = await Promise.all(peers.map(pinset))
  const [first = new Map<string, PinFields>()] = sets
  for (const [n, set] of sets.entries()) {
    for (const [cid, fields] of first) {
      const there = JSON.stringify(set.get(cid))
      if (there !== JSON.stringify(fields))
        throw new Error(`${cid}\n${peers[0]?.name}: ${JSON.stringify(fields)}\n${peers[n]?.name}: ${there}`)
    }
    const more = [...set.keys()].filter((cid) => !first.has(cid))
    if (more.length > 0)
      throw new Error(`${peers[n]?.name} has ${more.length} pins that ${peers[0]?.name} lacks: ${more[0]}`)
  }
  return first
}
