import { MemoryFolder } from '@cluster/consensus-raft'
import {
  type ClusterApi,
  ClusterError,
  errorText,
  isClusterError,
  isOneOf,
  type Logger,
  type PeerId,
} from '@cluster/interface'
import { MemoryLedger, memoryHistoryStores } from '@cluster/replica'
import type { AdoptionStage } from '@cluster/replica/harness'
import { MemorySizeStore } from '@cluster/replica/harness'
import { peerFromBytes } from '@cluster/runtime/forms'
import { MemoryFiles, SeededRandom } from '@cluster/testkit'
import type { PubSub } from '../../src/membership/monitor/pubsub.ts'
import { createPeer, type RaftPeer } from '../../src/node/create-peer.ts'
import type { PeerAdapters, PeerSettings } from '../../src/node/peer-adapters.ts'
import type { PeerOptions } from '../../src/node/peer-options.ts'
import type { Peer } from '../../src/node/start-peer.ts'
import { addressOf, clusterNetwork } from './cluster-network.ts'
import { Connector, type IpfsEnvironment } from './connector.ts'
import { emptyCrdtDisk, simulatedCrdt } from './crdt.ts'
import type { Machine } from './environment.ts'
import { IpfsNode, type IpfsSpec } from './ipfs-node.ts'
import type { Endpoint } from './network.ts'
import type { RequestOracle } from './request-oracle.ts'
import { ProcessClock, type Scheduler } from './scheduler.ts'

interface HostEnvironment extends IpfsEnvironment {
  readonly scheduler: Scheduler
  readonly clock: ProcessClock
  readonly requests: RequestOracle
  readonly hasClients: boolean
  settingsOf(host: Machine): PeerSettings
  loggerOf(host: Machine): Logger
  disturb(line: string): void
  refreshMembers(): void
}

/** The multihash prefix of an Ed25519 peer ID, up to the key bytes. */
const ID_PREFIX = [0, 36, 8, 1, 18, 32]
/**
 * The time that a peer needs to save a record of a damaged block after reading that block. If the peer or its IPFS node
 * goes down within this time, the peer may forget the damage.
 */
const RECORDING_MS = 1_000
const RESTART_MS = 3_000

/** One process of the cluster daemon, from its start to its exit. */
export interface Process {
  readonly endpoint: Endpoint & { readonly clock: ProcessClock }
  readonly ended: PromiseWithResolvers<void>
  readonly starting: AbortController
  connector?: Connector
  peer?: Peer
  /** The same peer, if it uses raft. */
  raftPeer?: RaftPeer
  phase: 'starting' | 'ready' | 'stopping'
}

/** A machine with a cluster peer and an IPFS node, and the disks of both. */
export class Host {
  readonly id: PeerId
  readonly name: string
  readonly domain: string
  readonly ipfs: IpfsNode
  process: Process | undefined
  /** The peer has been ready at some point. */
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
  readonly #world: HostEnvironment
  readonly #initialPeers: () => readonly Host[]
  readonly #raftFolder = new MemoryFolder()
  readonly #crdtDisk = emptyCrdtDisk()
  readonly #peerstore: { peers: readonly PeerId[] } = { peers: [] }
  readonly #stores = emptyStores()

  /** If `initialPeers` returns no peers, the new peer joins the existing cluster instead of bootstrapping one. */
  constructor(world: HostEnvironment, spec: IpfsSpec, domain: string, initialPeers: () => readonly Host[] = () => []) {
    this.#world = world
    this.#initialPeers = initialPeers
    this.id = peerFromBytes(Uint8Array.of(...ID_PREFIX, ...world.random.bytes(32)))
    this.name = `peer${world.hosts.length}`
    this.domain = domain
    this.ipfs = new IpfsNode(spec)
  }

  /** The peer's cluster API; undefined unless the peer is running and ready. */
  get api(): ClusterApi | undefined {
    return this.process?.phase === 'ready' ? this.process.peer?.cluster : undefined
  }

  get isServing(): boolean {
    return this.api !== undefined && this.ipfs.isUp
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
    const endpoint: Process['endpoint'] = {
      id: this.id,
      clock: new ProcessClock(world.scheduler, world.random.int(-500, 500)),
      latencyMs: world.random.pick([1, 2, 10, 40, 120]),
    }
    const process: Process = {
      endpoint,
      ended: Promise.withResolvers(),
      starting: new AbortController(),
      phase: 'starting',
    }
    this.process = process
    world.count('starts')
    world.disturb(`${this.name} starts`)
    const exit = () => void (this.process === process && this.kill())
    this.#run(process).then(exit, (err: unknown) => {
      const isExpected = process.phase === 'stopping' || isOneOf(err, ['REMOVED', 'JOIN_REFUSED', 'PEER_UNREACHABLE'])
      if (!isExpected) world.violate('failure', `${this.name} has failed: ${errorText(err)}`)
      const mayRetry = process.phase !== 'stopping' && isOneOf(err, ['JOIN_REFUSED', 'PEER_UNREACHABLE'])
      exit()
      // As a process supervisor would, restart a peer whose join has failed.
      if (mayRetry) world.clock.schedule(RESTART_MS, () => this.start())
    })
  }

  /** Kills the process, leaving the disks as they are. */
  kill(): void {
    const { process } = this
    if (process === undefined) return
    this.#crdtDisk.hasBeenSynced ||= process.peer?.session.status().ready === true
    this.process = undefined
    this.#endedAt = this.#world.now
    process.endpoint.clock.kill()
    this.#world.network.detach(process.endpoint)
    this.#forgetUnrecordedDamage()
    this.#world.disturb(`${this.name} ends`)
    process.ended.resolve()
  }

  /** Shuts the peer down gracefully, as the daemon does. */
  async stop(): Promise<void> {
    const { process } = this
    if (process === undefined) return
    this.#world.disturb(`${this.name} stops`)
    process.phase = 'stopping'
    process.starting.abort(new ClusterError('STOPPED', {}))
    void process.peer?.stop()
    await process.ended.promise
  }

  setIpfsUp(isUp: boolean): void {
    if (isUp === this.ipfs.isUp || (isUp && this.isDead)) return
    this.ipfs.isUp = isUp
    if (!isUp) {
      this.ipfs.outages++
      this.ipfs.downSince = this.#world.now
      this.#forgetUnrecordedDamage()
    }
    this.#world.disturb(`the IPFS of ${this.name} is ${isUp ? 'up' : 'down'}`)
  }

  #forgetUnrecordedDamage(): void {
    const { detectedAt } = this.ipfs
    const { clock, now } = this.#world
    for (const [cid, at] of detectedAt) {
      if (at <= now - RECORDING_MS) continue
      // The peer may or may not have saved its record of the damage before the outage. Both outcomes are valid, so look
      // in the peer's ledger to find out whether the peer still knows about the damage.
      clock.schedule(RECORDING_MS, async () => {
        if (!(await this.#stores.ledger.get(cid))?.endsWith('damaged')) detectedAt.delete(cid)
      })
    }
  }

  async #run(process: Process): Promise<void> {
    const world = this.#world
    const { endpoint } = process
    const ipfs = new Connector(world, this, endpoint.clock)
    process.connector = ipfs
    const options = {
      version: '1.1.6',
      clock: endpoint.clock,
      random: new SeededRandom(world.random.int(0, 2 ** 31)),
      logger: world.loggerOf(this),
      ...this.#stores,
      ...clusterNetwork(world.network, endpoint, world.isCrdt ? this.#peerstore : undefined),
      ipfs,
      freeBytes: () => ipfs.freeBytes(),
      settings: world.settingsOf(this),
      signal: process.starting.signal,
      waitUntilReady: false,
      keepAlive: false,
    }
    const peer = await (world.isCrdt ? this.#createCrdtPeer(process, options) : this.#createRaftPeer(process, options))
    process.peer = peer
    peer.session.pinset.onChange(() => world.note(undefined))
    world.moves.watch(this, peer)
    peer.session.onRemoved(() => {
      process.phase = 'stopping'
    })
    if (process.starting.signal.aborted) return peer.stop()
    // If `ready` rejects, so does `stopped`, except after a divergence.
    peer.ready.then(
      () => this.#becameReady(process),
      (err: unknown) =>
        isClusterError(err, 'PINSET_DIVERGED') && world.violate('failure', `${this.name}: ${errorText(err)}`),
    )
    await peer.stopped
  }

  async #createRaftPeer(process: Process, options: PeerOptions): Promise<Peer> {
    const world = this.#world
    const initPeerset = this.#initialPeers().map(({ id }) => id)
    const bootstrap = initPeerset.length > 0 || this.hasJoined ? [] : world.members.map(({ id }) => addressOf(id))
    // The operator invites each machine that it adds.
    const isInvited = async (peer: string) => world.hosts.some((host) => host.id === peer && !host.isRemovalRequested)
    const peer = await createPeer({ ...options, raftFolder: this.#raftFolder, initPeerset, bootstrap, isInvited })
    process.raftPeer = peer
    // That oracle has no model of buckets and objects.
    if (!world.hasClients) world.requests.watch(this, peer)
    peer.raft.onChange(() => world.refreshMembers())
    return peer
  }

  #createCrdtPeer({ endpoint }: Process, options: PeerOptions & { readonly pubsub: PubSub }): Promise<Peer> {
    const { network: links, members } = this.#world
    const memory = this.#crdtDisk
    const bootstrap = memory.hasBeenSynced ? [] : members.flatMap(({ id }) => (id === this.id ? [] : addressOf(id)))
    const consensus = simulatedCrdt({ links, endpoint, pubsub: options.pubsub, memory, bootstrap })
    return createPeer({ ...options, consensus })
  }

  #becameReady(process: Process): void {
    const world = this.#world
    if (process.phase === 'stopping') return
    process.phase = 'ready'
    this.hasJoined = true
    this.#downUntil = world.now
    world.disturb(`${this.name} is ready`)
  }
}

function emptyStores(): Pick<PeerAdapters, 'ledger' | 'sizes' | 'history' | 'files' | 'adoption'> {
  const files = new MemoryFiles()
  let stage: AdoptionStage | undefined
  return {
    ledger: new MemoryLedger(),
    sizes: new MemorySizeStore(),
    history: memoryHistoryStores(),
    // No run turns `auto_gc` off after it was on, so there is never anything to destroy.
    files: {
      read: (name, schema) => files.read(name, schema),
      // A simulated restart keeps only the admin records.
      write: async (name, text) => (name === 'upkeep.json' ? files.write(name, text) : undefined),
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
