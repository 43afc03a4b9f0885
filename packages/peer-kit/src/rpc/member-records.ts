import type { AbortOptions, Clock, Logger, PeerId, PeerNetwork, PeerSet } from '@cluster/interface'
import { callAll, type JsonFiles, SavedState, unlessAborted, within } from '@cluster/runtime'
import { lru } from '@cluster/runtime/lru'
import * as z from 'zod'

const QUERY_TIMEOUT_MS = 3_000
/** How long an answer holds if the network does not report new connections. */
const UNWATCHED_TTL_MS = 60_000
const RECORDS_MAX = 10_000

/** A file with an answer for each peer. Other releases may know other answers, so any text is valid. */
export const savedAnswers = (files: JsonFiles | undefined, name: string) =>
  new SavedState(files, name, z.object({ peers: z.record(z.string(), z.string()) }))

/** A question whose answer changes only when a peer restarts. */
interface Question<T> {
  /** For the log. */
  readonly subject: string
  readonly file: string
  /** If members disagree, the first of these is the safe one to assume. */
  readonly answers: readonly T[]
  ask(peer: PeerId, options: AbortOptions): Promise<T>
  /** Whether an answer can change without a restart, so that the peer must be asked again. */
  isProvisional?(answer: T): boolean
  /** Asks `other` for its record of `peer`. */
  askAbout(other: PeerId, peer: PeerId, options: AbortOptions): Promise<string | undefined>
}

export interface MemberRecordsDeps {
  readonly self: PeerId
  /** If this returns true, members are asked only when their answer is needed. */
  readonly isLazy?: () => boolean
  readonly isConnected: (peer: PeerId) => boolean
  readonly connections: Pick<PeerNetwork['connections'], 'onConnect'> | undefined
  readonly clock: Clock
  readonly logger: Logger
}

type Members = Pick<PeerSet, 'storagePeers' | 'isTrusted'>

/** Asks each member a question once per connection, and keeps the answers for the time when it is down. */
export class MemberRecords<T extends string> {
  readonly #question: Question<T>
  readonly #deps: MemberRecordsDeps
  /** `askedAt` is set if the peer itself has answered, and has not connected again since. */
  readonly #records = lru<{ readonly answer: T; askedAt?: number | undefined }>(RECORDS_MAX)
  readonly #queries = new Map<PeerId, Promise<T>>()
  readonly #stopping = new AbortController()
  readonly #unsubscribe: (() => void) | undefined
  #members: Members | undefined
  #state: ReturnType<typeof savedAnswers> | undefined
  #saved: Readonly<Record<PeerId, string>> = {}

  /** Create this before anything else listens for connections, so that no listener reads an outdated record. */
  constructor(deps: MemberRecordsDeps, question: Question<T>) {
    this.#question = question
    this.#deps = deps
    this.#unsubscribe = deps.connections?.onConnect((peer) => this.#onConnect(peer))
  }

  async open(members: Members, files: JsonFiles | undefined): Promise<void> {
    const state = files && savedAnswers(files, this.#question.file)
    try {
      this.#saved = (await state?.read(undefined))?.peers ?? {}
    } catch (err) {
      this.#deps.logger.warn(`cannot read the ${this.#question.subject} of each member, so they are asked again`, {
        err,
      })
    }
    for (const [peer, saved] of Object.entries(this.#saved)) {
      const answer = this.#question.answers.find((known) => known === saved)
      if (answer !== undefined && !this.#records.has(peer)) this.#records.set(peer, { answer })
    }
    this.#members = members
    this.#state = state
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    this.#unsubscribe?.()
    await this.#state?.settled()
  }

  /** What a peer answered when this one last heard of it. Makes no call. */
  recorded(peer: PeerId): T | undefined {
    return this.#records.get(peer)?.answer
  }

  /** The answer of a connected peer, if it has been asked since it connected. Makes no call. */
  current(peer: PeerId): T | undefined {
    const { isConnected, connections, clock } = this.#deps
    const { answer, askedAt } = this.#records.get(peer) ?? {}
    if (askedAt === undefined || !isConnected(peer)) return undefined
    return connections !== undefined || clock.monotonic() - askedAt < UNWATCHED_TTL_MS ? answer : undefined
  }

  /** The answer of the peer itself. Throws the error of the call. */
  async ask(peer: PeerId, { signal }: AbortOptions = {}): Promise<T> {
    return this.current(peer) ?? unlessAborted(this.#query(peer), signal)
  }

  /**
   * A peer's answer or, if it does not respond, its last one. If neither this peer nor a connected member has a
   * record, throws the error of the call.
   */
  async of(peer: PeerId, options: AbortOptions = {}): Promise<T> {
    const { signal } = options
    const known = this.#deps.isConnected(peer) ? undefined : this.recorded(peer)
    if (known !== undefined) return known
    try {
      return await this.ask(peer, options)
    } catch (err) {
      signal?.throwIfAborted()
      const last = this.recorded(peer) ?? (await this.#askMembers(peer, options))
      if (last === undefined) throw err
      return last
    }
  }

  /** The safest of the records that the connected members have of a peer. */
  async recordedByOthers(peer: PeerId, options: AbortOptions): Promise<T | undefined> {
    const { self, isConnected, clock } = this.#deps
    const members = this.#members
    const isAsked = (other: PeerId) => other !== self && other !== peer && isConnected(other)
    const others = members?.storagePeers().filter((other) => isAsked(other) && members.isTrusted(other)) ?? []
    const ask = (other: PeerId, to: AbortOptions) => this.#question.askAbout(other, peer, to)
    const replies = await Array.fromAsync(callAll(others, ask, { ...options, clock, limitMs: QUERY_TIMEOUT_MS }))
    return this.#question.answers.find((answer) => replies.some((reply) => 'value' in reply && reply.value === answer))
  }

  /** In the background, completes and saves the records of connected peers. By default, those are the members. */
  refresh(peers: readonly PeerId[] = this.#members?.storagePeers() ?? []): void {
    const { self, isConnected, isLazy, logger } = this.#deps
    for (const peer of peers) {
      if (peer === self || this.#stopping.signal.aborted) continue
      // A peer may have been asked before it was a member, and a write may have failed.
      if (this.current(peer) !== undefined) this.#save(peer)
      else if (isConnected(peer) && !isLazy?.())
        this.#query(peer).catch((err: unknown) =>
          logger.debug(`cannot ask a peer for its ${this.#question.subject}`, { peer, err }),
        )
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

  #query(peer: PeerId): Promise<T> {
    const { clock } = this.#deps
    const running = this.#queries.get(peer)
    if (running !== undefined) return running
    const isLatest = () => this.#queries.get(peer) === query
    const query: Promise<T> = within(clock, QUERY_TIMEOUT_MS, this.#stopping, (to) => this.#question.ask(peer, to))
      .then((answer) => {
        // After a new connection, this answer may be that of the peer's former process.
        if (isLatest())
          this.#record(peer, answer, this.#question.isProvisional?.(answer) ? undefined : clock.monotonic())
        return answer
      })
      .finally(() => isLatest() && this.#queries.delete(peer))
    this.#queries.set(peer, query)
    return query
  }

  /** For a peer that has been down since this one joined or lost its disk. */
  async #askMembers(peer: PeerId, options: AbortOptions): Promise<T | undefined> {
    const answer = await this.recordedByOthers(peer, options)
    if (answer !== undefined && !this.#records.has(peer)) this.#record(peer, answer)
    return this.recorded(peer)
  }

  #record(peer: PeerId, answer: T, askedAt?: number): void {
    this.#records.set(peer, { answer, askedAt })
    this.#save(peer)
  }

  /** Only trusted peers are saved, since strangers come and go. With raft, they are the members. */
  #save(peer: PeerId): void {
    const [members, state] = [this.#members, this.#state]
    const isSaved = this.#saved[peer] === this.recorded(peer)
    if (state === undefined || this.#stopping.signal.aborted || isSaved || !members?.isTrusted(peer)) return
    const trusted = [...this.#records.entries()].filter(([id]) => members.isTrusted(id))
    this.#saved = Object.fromEntries(trusted.map(([id, { answer }]) => [id, answer]))
    state.write({ peers: this.#saved }).catch((err: unknown) => {
      this.#saved = {}
      // A failing disk is reported by the stores that matter more.
      this.#deps.logger.debug(`cannot save the ${this.#question.subject} of each member`, { err })
    })
  }
}
