import type { AbortOptions, Clock, Logger, PeerId, PeerNetwork, PeerSet } from '@cluster/interface'
import { callAll, unlessAborted, within } from '@cluster/runtime'
import { lru } from '@cluster/runtime/lru'
import { isBefore, oldestOf, type Release } from './release.ts'
import type { RemotePeers } from './remote-peers.ts'

const QUERY_TIMEOUT_MS = 3_000
/** How long an answer holds if the network does not report new connections. */
const UNWATCHED_TTL_MS = 60_000
const RECORDS_MAX = 10_000

export type ReleaseRecords = Readonly<Record<PeerId, Release>>

export interface ReleaseStore {
  read(): Promise<ReleaseRecords>
  write(records: ReleaseRecords): Promise<void>
}

export interface MemberReleasesDeps {
  readonly self: PeerId
  readonly remote: Pick<RemotePeers, 'releaseOf' | 'recordedRelease'>
  readonly isConnected: (peer: PeerId) => boolean
  readonly connections: Pick<PeerNetwork['connections'], 'onConnect'> | undefined
  readonly clock: Clock
  readonly logger: Logger
}

type Members = Pick<PeerSet, 'storagePeers' | 'isTrusted'>

/** Records what each member runs. A member is asked once per connection (docs/internals/architecture.md#mixed-releases). */
export class MemberReleases {
  readonly #deps: MemberReleasesDeps
  /** `askedAt` is set if the peer itself has answered, and has not connected again since. */
  readonly #records = lru<{ readonly release: Release; askedAt?: number | undefined }>(RECORDS_MAX)
  readonly #queries = new Map<PeerId, Promise<Release>>()
  readonly #stopping = new AbortController()
  readonly #unsubscribe: (() => void) | undefined
  #members: Members | undefined
  #store: ReleaseStore | undefined
  #saved: ReleaseRecords = {}
  #saving = Promise.resolve()

  /** Create this before anything else listens for connections, so that no listener reads an outdated record. */
  constructor(deps: MemberReleasesDeps) {
    this.#deps = deps
    this.#unsubscribe = deps.connections?.onConnect((peer) => this.#onConnect(peer))
  }

  async open(members: Members, store: ReleaseStore | undefined): Promise<void> {
    try {
      this.#saved = (await store?.read()) ?? {}
    } catch (err) {
      this.#deps.logger.warn('cannot read which releases the members run, so they are asked again', { err })
    }
    for (const [peer, release] of Object.entries(this.#saved))
      if (!this.#records.has(peer)) this.#records.set(peer, { release })
    this.#members = members
    this.#store = store
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    this.#unsubscribe?.()
    await this.#saving
  }

  /** What a peer ran when this one last heard of it. Makes no call. */
  recorded(peer: PeerId): Release | undefined {
    return this.#records.get(peer)?.release
  }

  /** Whether a peer is recorded as running Go or a release before `release`. */
  isBefore(peer: PeerId, release: Release): boolean {
    return isBefore(this.recorded(peer) ?? release, release)
  }

  /** What a connected peer runs, if it has been asked since it connected. Makes no call. */
  current(peer: PeerId): Release | undefined {
    const { isConnected, connections, clock } = this.#deps
    const { release, askedAt } = this.#records.get(peer) ?? {}
    if (askedAt === undefined || !isConnected(peer)) return undefined
    return connections !== undefined || clock.monotonic() - askedAt < UNWATCHED_TTL_MS ? release : undefined
  }

  /**
   * What a peer runs or, if it does not respond, what it ran last. If neither this peer nor a connected member has a
   * record, throws the error of the call.
   */
  async of(peer: PeerId, options: AbortOptions = {}): Promise<Release> {
    const { signal } = options
    const known = this.#deps.isConnected(peer) ? this.current(peer) : this.recorded(peer)
    if (known !== undefined) return known
    try {
      return await unlessAborted(this.#query(peer), signal)
    } catch (err) {
      signal?.throwIfAborted()
      const last = this.recorded(peer) ?? (await this.#askMembers(peer, options))
      if (last === undefined) throw err
      return last
    }
  }

  /** In the background, completes and saves the records of connected peers. By default, those are the members. */
  refresh(peers: readonly PeerId[] = this.#members?.storagePeers() ?? []): void {
    const { self, isConnected, logger } = this.#deps
    for (const peer of peers) {
      if (peer === self || this.#stopping.signal.aborted) continue
      // A peer may have been asked before it was a member, and a write may have failed.
      if (this.current(peer) !== undefined) this.#save(peer)
      else if (isConnected(peer))
        this.#query(peer).catch((err: unknown) => logger.debug('cannot ask a peer for its release', { peer, err }))
    }
  }

  #onConnect(connected: PeerId | undefined): void {
    const peers = connected === undefined ? [...this.#records.keys(), ...this.#queries.keys()] : [connected]
    for (const peer of peers) {
      const record = this.#records.peek(peer)
      if (record !== undefined) record.askedAt = undefined
      this.#queries.delete(peer)
    }
    // A program's libp2p node also connects to peers that belong to no cluster.
    this.refresh(this.#members?.storagePeers().filter((peer) => peer === (connected ?? peer)))
  }

  #query(peer: PeerId): Promise<Release> {
    const { remote, clock } = this.#deps
    const running = this.#queries.get(peer)
    if (running !== undefined) return running
    const isLatest = () => this.#queries.get(peer) === query
    const query: Promise<Release> = within(clock, QUERY_TIMEOUT_MS, this.#stopping, (to) => remote.releaseOf(peer, to))
      .then((release) => {
        // After a new connection, this answer may be that of the peer's former process.
        if (isLatest()) this.#record(peer, release, clock.monotonic())
        return release
      })
      .finally(() => isLatest() && this.#queries.delete(peer))
    this.#queries.set(peer, query)
    return query
  }

  /** For a peer that has been down since this one joined or lost its disk. The oldest release is the safe one to assume. */
  async #askMembers(peer: PeerId, options: AbortOptions): Promise<Release | undefined> {
    const { self, remote, isConnected, clock } = this.#deps
    const members = this.#members
    const isAsked = (other: PeerId) => other !== self && other !== peer && isConnected(other)
    const others = members?.storagePeers().filter((other) => isAsked(other) && members.isTrusted(other)) ?? []
    const ask = (other: PeerId, to: AbortOptions) => remote.recordedRelease(other, peer, to)
    const replies = await Array.fromAsync(callAll(others, ask, { ...options, clock, limitMs: QUERY_TIMEOUT_MS }))
    const release = oldestOf(replies.map((reply) => ('value' in reply ? reply.value : undefined)))
    if (release !== undefined && !this.#records.has(peer)) this.#record(peer, release)
    return this.recorded(peer)
  }

  #record(peer: PeerId, release: Release, askedAt?: number): void {
    this.#records.set(peer, { release, askedAt })
    this.#save(peer)
  }

  /** Only trusted peers are saved, since strangers come and go. With raft, they are the members. */
  #save(peer: PeerId): void {
    const [members, store] = [this.#members, this.#store]
    const isSaved = () => this.#saved[peer] === this.recorded(peer)
    if (store === undefined || this.#stopping.signal.aborted || isSaved() || !members?.isTrusted(peer)) return
    const write = async () => {
      if (isSaved()) return
      const trusted = [...this.#records.entries()].filter(([id]) => members.isTrusted(id))
      const records = Object.fromEntries(trusted.map(([id, { release }]) => [id, release]))
      await store.write(records)
      this.#saved = records
    }
    // A failing disk is reported by the stores that matter more.
    this.#saving = this.#saving
      .then(write)
      .catch((err: unknown) => this.#deps.logger.debug('cannot save which releases the members run', { err }))
  }
}
