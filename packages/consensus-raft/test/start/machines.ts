import { ClusterError, isClusterError, type PeerId, type PeerNetwork, pinOf } from '@cluster/interface'
import { MemoryNetwork } from '@cluster/raft'
import { MemoryLogger, SeededRandom, VirtualClock } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { defaultConsensusSettings } from '../../src/config/section.ts'
import { RaftProvider } from '../../src/provider.ts'
import type { RaftRemote } from '../../src/remote.ts'
import type { RaftSession } from '../../src/session/session.ts'
import { MemoryFolder } from '../../src/storage/memory-folder.ts'
import { infoOf } from './peer-info.ts'

export const addressOf = (peer: PeerId): string => `/ip4/127.0.0.1/tcp/9096/p2p/${peer}`
const cidOf = (name: string) => CID.createV1(0x55, identity.digest(new TextEncoder().encode(name))).toString()
const nothing = async () => {}

/** The longest backoff between two dials of a member. */
export const REDIAL_MS = 5_000

export interface Flags {
  readonly bootstrap?: readonly string[]
  readonly initPeerset?: readonly string[]
  readonly namedPeers?: readonly PeerId[]
}

/** Runs the real `RaftProvider` of several peers in virtual time. Two peers are connected if either dials the other. */
export class Machines {
  readonly clock = new VirtualClock()
  readonly raftNetwork = new MemoryNetwork()
  readonly all = new Map<PeerId, Machine>()
  /** How long a peer that has just started stays unnoticed by those that keep dialling it. */
  redialMs = 0
  seed = 1
  /** Two peers that cannot dial each other. */
  brokenLink: readonly PeerId[] = []
  /** Whether a peer can dial only those that it has met, or whose address it was told. */
  needsAddresses = false
  readonly #links = new Set<string>()

  add(id: PeerId, folder = new MemoryFolder()): Machine {
    const machine = new Machine(this, id, folder)
    for (const other of this.all.keys()) this.#cut(id, other)
    this.all.set(id, machine)
    return machine
  }

  isLinked = (a: PeerId, b: PeerId): boolean => this.#links.has(`${a} ${b}`)

  dial(from: PeerId, to: PeerId): void {
    const [caller, callee] = [this.all.get(from), this.all.get(to)]
    if (from === to || !caller?.isUp || !callee?.isUp || this.isLinked(from, to)) return
    if (this.brokenLink.includes(from) && this.brokenLink.includes(to)) return
    if (!caller.knows(to)) return
    caller.learn([addressOf(to)])
    callee.learn([addressOf(from)])
    this.#links.add(`${from} ${to}`).add(`${to} ${from}`)
    this.#applyLinks()
    for (const listener of [...caller.onConnect]) listener(to)
    for (const listener of [...callee.onConnect]) listener(from)
  }

  disconnect(id: PeerId): void {
    for (const other of this.all.keys()) this.#cut(id, other)
  }

  async until(check: () => boolean, limitMs = 60_000): Promise<boolean> {
    for (let ms = 0; ms < limitMs && !check(); ms += 100) await this.clock.advance(100)
    return check()
  }

  async outcome<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    const mark = () => {
      isSettled = true
    }
    promise.then(mark, mark)
    if (!(await this.until(() => isSettled))) throw new Error('not settled within a minute of virtual time')
    return promise
  }

  async stop(): Promise<void> {
    await this.outcome(Promise.all([...this.all.values()].map((machine) => machine.stop())))
  }

  #cut(a: PeerId, b: PeerId): void {
    this.#links.delete(`${a} ${b}`)
    this.#links.delete(`${b} ${a}`)
    this.raftNetwork.cut(a, b)
    this.raftNetwork.cut(b, a)
  }

  #applyLinks(): void {
    this.raftNetwork.heal()
    for (const a of this.all.keys()) for (const b of this.all.keys()) if (!this.isLinked(a, b)) this.#cut(a, b)
  }
}

/** One peer. As under a supervisor, it is started again after an error, but only twice. */
export class Machine {
  readonly logger = new MemoryLogger()
  readonly onConnect = new Set<(peer: PeerId) => void>()
  readonly id: PeerId
  readonly folder: MemoryFolder
  peerstore: readonly PeerId[] = []
  /** The addresses that this process has. */
  learned = new Set<string>()
  /** The addresses in the peerstore file. Like `AddressBook`, it keeps only those of the members. */
  stored: readonly string[] = []
  /** Wraps this peer's requests to be added, to delay them or lose their replies. */
  aroundPeerAdd = (call: () => Promise<void>): Promise<void> => call()
  isUp = false
  /** The error that ended the last run. */
  error: unknown
  provider: RaftProvider | undefined
  session: RaftSession | undefined
  readonly #world: Machines
  #kept: readonly PeerId[] = []
  #stop = new AbortController()
  #running = Promise.resolve()

  constructor(world: Machines, id: PeerId, folder: MemoryFolder) {
    this.#world = world
    this.id = id
    this.folder = folder
  }

  get isReady(): boolean {
    return this.session?.status().ready ?? false
  }

  get logged(): string {
    return this.logger.lines.map(({ text }) => text).join('\n')
  }

  start(flags: Flags = {}): void {
    this.#stop = new AbortController()
    const { signal } = this.#stop
    this.#running = (async () => {
      for (let runs = 0; runs < 3 && !signal.aborted; runs++) {
        this.error = undefined
        await this.#run(flags, signal).catch((err: unknown) => {
          if (!signal.aborted) this.error = err
        })
      }
    })()
  }

  stop(): Promise<void> {
    this.#stop.abort(new ClusterError('STOPPED', {}))
    return this.#running
  }

  /** Stops without a word to the others. */
  kill(): Promise<void> {
    this.isUp = false
    this.#world.disconnect(this.id)
    return this.#world.outcome(this.stop())
  }

  knows(peer: PeerId): boolean {
    return !this.#world.needsAddresses || this.learned.has(addressOf(peer))
  }

  learn(addresses: readonly string[]): void {
    for (const address of addresses) this.learned.add(address)
    this.stored = [...this.learned].filter((address) => this.peerstore.map(addressOf).includes(address))
  }

  async pin(name: string): Promise<void> {
    await this.#world.outcome(this.#serving().logPin(pinOf(cidOf(name), { name })))
  }

  /** Those of `names` that are in this peer's pinset. */
  async pinsAmong(names: readonly string[]): Promise<readonly string[]> {
    const pins = await Promise.all(names.map((name) => this.#serving().pinset.get(cidOf(name))))
    return pins.flatMap((pin) => pin?.name ?? [])
  }

  async #run({ bootstrap = [], initPeerset = [], namedPeers }: Flags, stopped: AbortSignal): Promise<void> {
    const world = this.#world
    const { id: self, folder, logger } = this
    const { clock } = world
    this.learned = new Set(this.stored)
    const provider = new RaftProvider({
      self,
      folder,
      logger,
      clock,
      bootstrap,
      initPeerset,
      namedPeers,
      random: new SeededRandom(world.seed++),
      network: this.#network(),
      remote: this.#remote(),
      raftTransport: world.raftNetwork.transport(self),
      handshake: async (peer, message) => (await this.#reach(peer)).provider?.handshake(self, message) ?? '',
      bootstrapTimeoutMs: defaultConsensusSettings.waitForLeaderMs,
      settings: { ...defaultConsensusSettings, peerWatchIntervalMs: 5_000 },
    })
    this.provider = provider
    this.isUp = true
    const redial = clock.schedule(world.redialMs, () => {
      for (const other of world.all.values()) if (other.#kept.includes(self)) world.dial(other.id, self)
    })
    const failed = new AbortController()
    const signal = AbortSignal.any([stopped, failed.signal])
    let session: RaftSession | undefined
    try {
      await provider.prepare({ signal })
      const journal = { opened: () => {}, record: () => {}, skipped: () => {}, flush: nothing }
      session = await provider.open({ journal, stopWork: nothing })
      await session.start()
      this.session = session
      session.onFatal((err) => failed.abort(err))
      session.onRemoved(() => failed.abort(new ClusterError('REMOVED', {})))
      session.whenReady({ signal }).catch((err) => isClusterError(err, 'PINSET_DIVERGED') || failed.abort(err))
      if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve))
      throw signal.reason
    } finally {
      redial.cancel()
      this.session = undefined
      await session?.stop()
      await session?.close()
      await provider.stop()
      this.isUp = false
      this.#kept = []
      world.disconnect(self)
    }
  }

  #network(): PeerNetwork {
    const world = this.#world
    const setMembers = async (members: readonly PeerId[]) => {
      this.peerstore = members.filter((peer) => peer !== this.id)
      this.learn([])
    }
    const learn = async (addresses: readonly string[]) => {
      this.learn(addresses)
      if (world.needsAddresses) for (const peer of this.#kept) world.dial(this.id, peer)
    }
    return {
      knownPeers: this.peerstore,
      book: { addressesOf: (peer) => (this.knows(peer) ? [addressOf(peer)] : []), learn, forget: nothing, setMembers },
      connections: {
        keep: (peers) => {
          this.#kept = peers
          queueMicrotask(() => {
            for (const peer of peers) world.dial(this.id, peer)
          })
        },
        isConnected: (peer) => world.isLinked(this.id, peer),
        onConnect: (listener) => {
          this.onConnect.add(listener)
          return () => void this.onConnect.delete(listener)
        },
        lastFailure: () => [],
        probe: async (peer) => addressOf((await this.#reach(peer)).id),
      },
    }
  }

  async #reach(peer: PeerId): Promise<Machine> {
    await undefined
    this.#world.dial(this.id, peer)
    const callee = peer === this.id || this.#world.isLinked(this.id, peer) ? this.#world.all.get(peer) : undefined
    if (callee === undefined) throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
    return callee
  }

  #serving(): RaftSession {
    if (this.session === undefined) throw new ClusterError('STARTING', {})
    return this.session
  }

  #remote(): RaftRemote {
    const at = async (peer: PeerId) => (await this.#reach(peer)).#serving()
    const leader = async (peer: PeerId) => (await at(peer)).consensus.asLeader
    return {
      id: async (peer) => {
        const callee = await this.#reach(peer)
        const members = callee.#serving().membership.peers()
        const clusterPeersAddresses = members.filter((id) => callee.knows(id)).map(addressOf)
        return { ...infoOf(peer, members), clusterPeersAddresses }
      },
      clusterId: async (peer) => (await at(peer)).status().cluster,
      peerAdd: (peer, added, call) => this.aroundPeerAdd(async () => (await at(peer)).consensus.addPeer(added, call)),
      comparePinset: async (peer, ours) =>
        (await (await at(peer)).service?.comparePinset?.(ours, { from: this.id })) ?? { index: 0, digest: '' },
      write: async (peer, write, call) => (await leader(peer)).write(write, call),
      logPin: async (peer, pin, call) => (await leader(peer)).logPin(pin, call),
      logUnpin: async (peer, pin, call) => (await leader(peer)).logUnpin(pin, call),
      logEntries: async (peer, entries, call) => (await leader(peer)).logEntries(entries, call),
      addPeer: async (peer, added, call) => (await leader(peer)).addPeer(added, call),
      rmPeer: async (peer, removed, call) => (await leader(peer)).rmPeer(removed, call),
      readIndex: async (peer, call) => (await leader(peer)).readIndex(call),
    }
  }
}

/** Copies the folder of a stopped peer. */
export async function copyOf(folder: MemoryFolder): Promise<MemoryFolder> {
  const copy = new MemoryFolder()
  const { image, snapshots } = folder.disk
  copy.disk.snapshots = snapshots
  copy.disk.image.hardState = image.hardState
  copy.disk.image.reset(image.lastIndex - image.entries.length)
  for (const entry of image.entries) copy.disk.image.append(entry)
  const [from, to] = [await folder.stateStores.open(), await copy.stateStores.open()]
  for await (const [key, value] of from.iterator()) await to.put(key, value)
  const [name, joined, note] = [await folder.clusterId(), await folder.joinedThrough(), await folder.startNote()]
  if (name !== undefined) await copy.keepName(name)
  if (joined !== undefined) await copy.markJoined(joined)
  if (note !== undefined) await copy.writeStartNote(note)
  await copy.keepOrigin(await folder.origin())
  return copy
}
