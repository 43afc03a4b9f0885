import { type Clock, errorText, type Logger, type PeerAdminState, type PeerId } from '@cluster/interface'
import * as z from 'zod'

/**
 * - `drain`: a member gets no new pins, and its pins move to others.
 * - `maintenance`: a member may be offline, and keeps its pins.
 * - `leave`: a drained member is removed when others hold its pins.
 * - `evict`: a peer that is offline or removed is replaced without a grace period.
 * - `rebalance`: pins move to members that have few. It is about `WHOLE_CLUSTER`.
 *
 * Earlier releases know the first two, and ignore the others in a ping.
 */
const WHATS = ['drain', 'maintenance', 'leave', 'evict', 'rebalance'] as const
export type AdminStateKind = (typeof WHATS)[number]

/** The `until` of a note that never expires. */
export const FOR_GOOD = Number.MAX_SAFE_INTEGER
/** In place of a peer ID. */
export const WHOLE_CLUSTER = 'cluster'
/** Notes about a former member are kept this long, to outvote peers that were offline when it was removed. */
const FORMER_MEMBER_MS = 7 * 24 * 3_600_000
/** All notes have to fit into a ping. The newest ones go first. */
const TOLD_MAX = 400

const time = z.number().int().nonnegative()
export const adminRecord = z.object({
  peer: z.string().min(1).max(128),
  what: z.enum(WHATS),
  /** When the note expires, in unix milliseconds. 0 if an operator has revoked it. */
  until: time,
  /** When the note was made, in unix milliseconds. Of two notes the later one counts. */
  saidAt: time,
  /** For `leave`: fewer peers may remain than the minimum of a pin. */
  isLenient: z.boolean().optional(),
  /** For `rebalance`. */
  perSecond: z.number().positive().optional(),
  /** For a revoked `rebalance`: an operator has stopped it before its end. */
  isCancelled: z.boolean().optional(),
})
/** A part of the desired state that is not in the pinset. */
export type AdminRecord = z.infer<typeof adminRecord>

/** Keeps the notes over restarts. */
export interface AdminStateStore {
  /** Throws DATA_DAMAGED. */
  read(): Promise<readonly AdminRecord[]>
  /** Throws DISK_FAILED. */
  write(notes: readonly AdminRecord[]): Promise<void>
}

export interface AdminStatesDeps {
  readonly store: AdminStateStore | undefined
  readonly members: () => readonly PeerId[]
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * The desired state of the peers, as notes. Each peer keeps all notes on its disk, and sends them in its
 * pings. So the notes survive restarts and changes of the leader. They need no log entries, which Go peers could not
 * read.
 */
export class AdminStates {
  readonly #deps: AdminStatesDeps
  readonly #notes = new Map<string, AdminRecord>()
  readonly #listeners: ((note: AdminRecord) => void)[] = []
  #writing: Promise<void> = Promise.resolve()

  constructor(deps: AdminStatesDeps) {
    this.#deps = deps
  }

  /** Reads the notes from the disk. If the file is damaged, the pings of other peers bring the notes back. */
  async load(): Promise<void> {
    const { store, logger } = this.#deps
    try {
      for (const note of (await store?.read()) ?? []) this.#notes.set(keyOf(note), note)
    } catch (err) {
      logger.warn('what was said about drained peers and maintenance is lost here: the others tell it', { err })
    }
  }

  /** The notes to be sent to other peers. */
  get notes(): readonly AdminRecord[] {
    if (this.#notes.size === 0) return []
    const members = new Set(this.#deps.members())
    const notes = [...this.#notes.values()].filter((note) => this.#isShared(note, members))
    return notes.sort((a, b) => b.saidAt - a.saidAt).slice(0, TOLD_MAX)
  }

  /** The note, if it is in force. */
  get(what: AdminStateKind, peer: PeerId): AdminRecord | undefined {
    const note = this.#notes.size === 0 ? undefined : this.#notes.get(keyOf({ what, peer }))
    return note !== undefined && note.until > this.#deps.clock.now() ? note : undefined
  }

  has(what: AdminStateKind, peer: PeerId): boolean {
    return this.get(what, peer) !== undefined
  }

  /** The peers of which this counts now. */
  peers(what: AdminStateKind): readonly PeerId[] {
    if (this.#notes.size === 0) return []
    const now = this.#deps.clock.now()
    return [...this.#notes.values()].filter((note) => note.what === what && note.until > now).map(({ peer }) => peer)
  }

  /** Whether a peer may lack metrics: a drained peer publishes only pings. */
  isExcused(peer: PeerId): boolean {
    return this.peers('maintenance').includes(peer) || this.peers('drain').includes(peer)
  }

  /** All members of which something counts now. */
  list(): readonly PeerAdminState[] {
    const drained = new Set(this.peers('drain'))
    const maintained = new Set(this.peers('maintenance'))
    return this.#deps
      .members()
      .filter((peer) => drained.has(peer) || maintained.has(peer))
      .map((peer) => ({
        peer,
        isDrained: drained.has(peer),
        ...(this.has('leave', peer) && { isLeaving: true }),
        maintenanceUntil: maintained.has(peer)
          ? this.#notes.get(keyOf({ peer, what: 'maintenance' }))?.until
          : undefined,
      }))
  }

  /** Makes a note, and resolves when the note is on disk. Throws DISK_FAILED. */
  async say(
    what: AdminStateKind,
    peer: PeerId,
    until: number,
    details: Pick<AdminRecord, 'isLenient' | 'perSecond' | 'isCancelled'> = {},
  ): Promise<void> {
    const before = this.#notes.get(keyOf({ peer, what }))
    // The clock of the peer that made the previous note may be ahead of this peer's clock.
    const saidAt = Math.max(this.#deps.clock.now(), (before?.saidAt ?? 0) + 1)
    this.#take({ peer, what, until, saidAt, ...details })
    await this.#write()
  }

  /** Merges the notes from the ping of another member. Invalid notes are ignored. */
  hear(told: readonly unknown[]): void {
    const members = new Set(this.#deps.members())
    const news = told.flatMap((item) => {
      const { success, data } = adminRecord.safeParse(item)
      if (!success || !this.#isShared(data, members)) return []
      return data.saidAt > (this.#notes.get(keyOf(data))?.saidAt ?? -1) ? [data] : []
    })
    this.#takeAll(news)
  }

  /**
   * Revokes the notes about former members, so that each is active if it joins again. Every peer derives the same
   * revocation, which any later note of an operator outvotes.
   */
  closeNotesOf(isGone: (peer: PeerId) => boolean): void {
    const open = [...this.#notes.values()].filter(
      ({ what, peer, until }) => until > 0 && what !== 'evict' && what !== 'rebalance' && isGone(peer),
    )
    this.#takeAll(open.map(({ peer, what, saidAt }) => ({ peer, what, until: 0, saidAt: saidAt + 1 })))
  }

  onNews(listener: (note: AdminRecord) => void): void {
    this.#listeners.push(listener)
  }

  /** Resolves when nothing is being written any more. */
  async stop(): Promise<void> {
    // `say` and `hear`, which write, handle the error.
    await this.#writing.catch(() => undefined)
  }

  #isShared(note: AdminRecord, members: ReadonlySet<PeerId>): boolean {
    return members.has(note.peer) || ((note.what === 'evict' || note.what === 'rebalance') && !this.#isStale(note))
  }

  #isStale({ saidAt }: AdminRecord): boolean {
    return saidAt + FORMER_MEMBER_MS < this.#deps.clock.now()
  }

  #takeAll(notes: readonly AdminRecord[]): void {
    if (notes.length === 0) return
    this.#take(...notes)
    this.#write().catch((err: unknown) => this.#deps.logger.error(errorText(err)))
  }

  #take(...notes: readonly AdminRecord[]): void {
    for (const note of notes) this.#notes.set(keyOf(note), note)
    for (const note of notes) for (const listener of this.#listeners) listener(note)
  }

  #write(): Promise<void> {
    const members = new Set(this.#deps.members())
    for (const [key, note] of this.#notes) if (!members.has(note.peer) && this.#isStale(note)) this.#notes.delete(key)
    const write = async () => this.#deps.store?.write([...this.#notes.values()])
    this.#writing = this.#writing.then(write, write)
    return this.#writing
  }
}

const keyOf = ({ what, peer }: Pick<AdminRecord, 'what' | 'peer'>): string => `${what} ${peer}`
