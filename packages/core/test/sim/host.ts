import { type ClusterApi, ClusterError, errorText, type PeerId } from '@cluster/interface'
import { peerFromBytes } from '@cluster/interface/forms'
import { memoryStores } from '@cluster/pinset'
import { MemoryDisk, MemoryStorage } from '@cluster/raft'
import { metricCodec } from '@cluster/rpc'
import { pause, within } from '@cluster/runtime'
import { SeededRandom } from '@cluster/testkit'
import type { AdoptionStage } from '../../src/adoption/store.ts'
import { MemorySizeStore } from '../../src/capacity/size-store.ts'
import { memoryHistoryStores } from '../../src/history/stores.ts'
import { type ComposedPeer, composePeer, type PeerAdapters } from '../../src/node/compose.ts'
import { rpcHandlers } from '../../src/node/raft-rpc.ts'
import type { AdminRecord } from '../../src/peers/admin-states.ts'
import { createRemotePeers } from '../../src/rpc/rpc-remote-peers.ts'
import { isDamagedMark } from '../../src/tracker/ledger.ts'
import { MemoryLedger } from '../../src/tracker/memory-ledger.ts'
import { Connector } from './connector.ts'
import { IpfsNode, type IpfsSpec } from './ipfs-node.ts'
import type { Endpoint } from './network.ts'
import { rpcClient } from './rpc.ts'
import { ProcessClock } from './scheduler.ts'
import type { World } from './world.ts'

/** The multihash prefix of an Ed25519 peer ID, up to the key bytes. */
const ID_PREFIX = [0, 36, 8, 1, 18, 32]
/**
 * The time that a peer needs to save a record of a damaged block after reading that block. If the peer or its IPFS node
 * goes down within this time, the peer may forget the damage.
 */
const RECORDING_MS = 1_000

/** One process of the cluster daemon, from its start to its exit. */
export interface Process {
  readonly endpoint: Endpoint
  readonly ended: PromiseWithResolvers<void>
  peer?: ComposedPeer
  phase: 'starting' | 'ready' | 'stopping'
}

/** A machine with a cluster peer and an IPFS node, and the disks of both. */
export class Host {
  readonly id: PeerId
  readonly name: string
  readonly ipfs: IpfsNode
  process: Process | undefined
  /** The peer has been a ready voter at some point. */
  hasJoined = false
  /** The machine never starts again. */
  isDead = false
  /** The operator has requested the peer's removal, successfully or not. */
  isRemovalRequested = false
  /** The operator has requested a drain or a removal, successfully or not. */
  mayBeDrained = false
  /** The last time at which the peer was down or not ready. */
  #downUntil = 0
  #endedAt = Number.NEGATIVE_INFINITY
  readonly #world: World
  readonly #initialPeers: () => readonly Host[]
  readonly #raftDisk = new MemoryDisk()
  readonly #stores = emptyStores()

  /** If `initialPeers` returns no peers, the new peer joins the existing cluster instead of bootstrapping one. */
  constructor(world: World, spec: IpfsSpec, initialPeers: () => readonly Host[] = () => []) {
    this.#world = world
    this.#initialPeers = initialPeers
    this.id = peerFromBytes(Uint8Array.of(...ID_PREFIX, ...world.random.bytes(32)))
    this.name = `peer${world.hosts.length}`
    this.ipfs = new IpfsNode(spec)
  }

  /** The peer's cluster API; undefined unless the peer is running and ready. */
  get api(): ClusterApi | undefined {
    return this.process?.phase === 'ready' ? this.process.peer?.cluster : undefined
  }

  wasDownSince(time: number): boolean {
    return this.api === undefined || this.#downUntil >= time
  }

  wasUpSince(time: number): boolean {
    return this.process !== undefined || this.#endedAt >= time
  }

  start(): void {
    if (this.process !== undefined || this.isDead) return
    const world = this.#world
    const served = () => {
      if (process.peer === undefined) throw new ClusterError('STARTING', {})
      return process.peer
    }
    const endpoint: Endpoint = {
      id: this.id,
      clock: new ProcessClock(world.scheduler, world.random.int(-500, 500)),
      latencyMs: world.random.pick([1, 2, 10, 40, 120]),
      handlers: rpcHandlers(() => served().local),
      isTrusted: (peer) => served().membership.isMember(peer),
    }
    const process: Process = { endpoint, ended: Promise.withResolvers(), phase: 'starting' }
    this.process = process
    world.note('starts', `${this.name} starts`)
    this.#run(process).catch((err: unknown) => {
      if (process.phase !== 'stopping') world.violate('failure', `${this.name} cannot start: ${errorText(err)}`)
    })
  }

  /** Kills the process, leaving the disks as they are. */
  kill(): void {
    const { process } = this
    if (process === undefined) return
    this.process = undefined
    this.#endedAt = this.#world.now
    process.endpoint.clock.kill()
    this.#world.network.detach(process.endpoint)
    this.#forgetUnrecordedDamage()
    this.#world.note(undefined, `${this.name} ends`)
    process.ended.resolve()
  }

  /** Shuts the peer down gracefully, as the daemon does. */
  async stop(): Promise<void> {
    const { process } = this
    if (process === undefined) return
    process.phase = 'stopping'
    await Promise.race([process.peer?.stop(), process.ended.promise])
    if (this.process === process) this.kill()
  }

  setIpfsUp(isUp: boolean): void {
    if (isUp === this.ipfs.isUp || (isUp && this.isDead)) return
    this.ipfs.isUp = isUp
    if (!isUp) this.ipfs.outages++
    if (!isUp) this.#forgetUnrecordedDamage()
    this.#world.note(undefined, `the IPFS of ${this.name} is ${isUp ? 'up' : 'down'}`)
  }

  #forgetUnrecordedDamage(): void {
    const { detectedAt } = this.ipfs
    const { clock, now } = this.#world
    for (const [cid, at] of detectedAt) {
      if (at <= now - RECORDING_MS) continue
      // The peer may or may not have saved its record of the damage before the outage. Both outcomes are valid, so look
      // in the peer's ledger to find out whether the peer still knows about the damage.
      clock.schedule(RECORDING_MS, async () => {
        if (!isDamagedMark(await this.#stores.ledger.get(cid))) detectedAt.delete(cid)
      })
    }
  }

  /** Starts the peer, following the steps of docs/architecture.md#startup. */
  async #run(process: Process): Promise<void> {
    const world = this.#world
    const adapters = this.#adaptersOf(process.endpoint)
    const servers = this.#initialPeers().map(({ id }) => ({ id, suffrage: 'voter' as const }))
    const settings = { ...world.settings, cluster: { ...world.settings.cluster, peername: this.name } }
    const peer = await composePeer(adapters, settings, servers.length > 0 ? { servers } : undefined)
    await peer.start()
    process.peer = peer
    peer.raft.onFatal((err) => world.violate('failure', `raft of ${this.name} has failed: ${errorText(err)}`))
    peer.state.onChange(() => world.note(undefined))
    peer.raft.onChange(() => world.refreshMembers())
    peer.membership.onRemoved(() => void adapters.clock.schedule(0, () => void this.stop()))
    while (servers.length === 0 && !world.isMember(this) && !this.hasJoined) await this.#requestJoin(adapters)
    await peer.membership.whenReady()
    await peer.startTasks()
    if (process.phase === 'stopping') return
    process.phase = 'ready'
    this.hasJoined = true
    this.#downUntil = world.now
    world.note(undefined, `${this.name} is ready`)
  }

  async #requestJoin({ remote, clock }: PeerAdapters): Promise<void> {
    const world = this.#world
    const member = world.random.pick(world.members)
    await within(clock, 30_000, {}, (options) => remote.peerAdd(member.id, this.id, options)).catch((err: unknown) =>
      world.trace(`${this.name} cannot join through ${member.name}: ${errorText(err)}`),
    )
    await pause(clock, 3_000)
  }

  #adaptersOf(endpoint: Endpoint): PeerAdapters {
    const world = this.#world
    const { network } = world
    const ipfs = new Connector(world, this, endpoint.clock)
    return {
      self: this.id,
      version: '1.1.6',
      clock: endpoint.clock,
      random: new SeededRandom(world.random.int(0, 2 ** 31)),
      logger: world.loggerOf(this),
      raftStorage: new MemoryStorage(this.#raftDisk),
      ...this.#stores,
      ...network.attach(endpoint),
      ipfs,
      freeBytes: () => ipfs.freeBytes(),
      metricCodec: { encode: (metric) => metricCodec.encode(metric), decode: (data) => metricCodec.decode(data) },
      remote: createRemotePeers(rpcClient(network, endpoint)),
      addresses: { addressesOf: () => [], learn: async () => {}, forget: async () => {} },
      host: { addresses: () => [], bandwidth: () => new Map() },
      isConnected: (peer) => network.reach(this.id, peer) !== undefined,
      clusterId: () => undefined,
    }
  }
}

function emptyStores(): Pick<
  PeerAdapters,
  'stateStores' | 'ledger' | 'sizes' | 'history' | 'adminStates' | 'adoption'
> {
  let notes: readonly AdminRecord[] = []
  let stage: AdoptionStage | undefined
  return {
    stateStores: memoryStores(),
    ledger: new MemoryLedger(),
    sizes: new MemorySizeStore(),
    history: memoryHistoryStores(),
    adminStates: {
      read: async () => notes,
      async write(next) {
        notes = structuredClone(next)
      },
    },
    adoption: {
      stage: async () => stage,
      async setStage(next) {
        stage = next
      },
      openFormer: async () => undefined,
      retireFormer: async () => {},
      saveOrphans: async () => undefined,
    },
  }
}
