import { type Clock, errorText, type Logger, type PeerId, type PeerUpkeep } from '@cluster/interface'
import * as z from 'zod'

/** A member gets no new pins, or may be silent for a while. */
const WHATS = ['drain', 'maintenance'] as const
export type UpkeepKind = (typeof WHATS)[number]

/** The `until` of a note that never expires. */
export const FOR_GOOD = Number.MAX_SAFE_INTEGER
/** All notes have to fit into a ping. The newest ones go first. */
const TOLD_MAX = 400

const time = z.number().int().nonnegative()
export const upkeepNote = z.object({
  peer: z.string().min(1).max(128),
  what: z.enum(WHATS),
  /** When the note expires, in unix milliseconds. 0 if an operator has revoked it. */
  until: time,
  /** When the note was made, in unix milliseconds. Of two notes the later one counts. */
  saidAt: time,
})
/** A note that a peer is drained or in maintenance. */
export type UpkeepNote = z.infer<typeof upkeepNote>

/** Keeps the notes over restarts. */
export interface UpkeepStore {
  /** Throws DATA_DAMAGED. */
  read(): Promise<readonly UpkeepNote[]>
  /** Throws DISK_FAILED. */
  write(notes: readonly UpkeepNote[]): Promise<void>
}

export interface UpkeepParts {
  readonly store: UpkeepStore | undefined
  readonly members: () => readonly PeerId[]
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * The notes about drained peers and peers in maintenance. Each peer keeps all notes on its disk, and sends them in its
 * pings. So the notes survive restarts and changes of the leader. They need no log entries, which Go peers could not
 * read.
 */
export class Upkeep {
  readonly #parts: UpkeepParts
  readonly #notes = new Map<string, UpkeepNote>()
  readonly #listeners: ((note: UpkeepNote) => void)[] = []
  #writing: Promise<void> = Promise.resolve()

  constructor(parts: UpkeepParts) {
    this.#parts = parts
  }

  /** Reads the notes from the disk. If the file is damaged, the pings of other peers bring the notes back. */
  async load(): Promise<void> {
    const { store, logger } = this.#parts
    try {
      for (const note of (await store?.read()) ?? []) this.#notes.set(keyOf(note), note)
    } catch (err) {
      logger.warn('what was said about drained peers and maintenance is lost here: the others tell it', { err })
    }
  }

  /** The notes about members, to be sent in pings. */
  get notes(): readonly UpkeepNote[] {
    if (this.#notes.size === 0) return []
    const members = new Set(this.#parts.members())
    const notes = [...this.#notes.values()].filter(({ peer }) => members.has(peer))
    return notes.sort((a, b) => b.saidAt - a.saidAt).slice(0, TOLD_MAX)
  }

  /** The peers of which this counts now. */
  peers(what: UpkeepKind): readonly PeerId[] {
    if (this.#notes.size === 0) return []
    const now = this.#parts.clock.now()
    return [...this.#notes.values()].filter((note) => note.what === what && note.until > now).map(({ peer }) => peer)
  }

  /** Whether a peer may lack metrics: a drained peer publishes only pings. */
  isExcused(peer: PeerId): boolean {
    return this.peers('maintenance').includes(peer) || this.peers('drain').includes(peer)
  }

  /** All members of which something counts now. */
  list(): readonly PeerUpkeep[] {
    const drained = new Set(this.peers('drain'))
    const maintained = new Set(this.peers('maintenance'))
    return this.#parts
      .members()
      .filter((peer) => drained.has(peer) || maintained.has(peer))
      .map((peer) => ({
        peer,
        isDrained: drained.has(peer),
        maintenanceUntil: maintained.has(peer)
          ? this.#notes.get(keyOf({ peer, what: 'maintenance' }))?.until
          : undefined,
      }))
  }

  /** Makes a note, and resolves when the note is on disk. Throws DISK_FAILED. */
  async say(what: UpkeepKind, peer: PeerId, until: number): Promise<void> {
    const before = this.#notes.get(keyOf({ peer, what }))
    // The clock of the peer that made the previous note may be ahead of this peer's clock.
    const saidAt = Math.max(this.#parts.clock.now(), (before?.saidAt ?? 0) + 1)
    this.#take({ peer, what, until, saidAt })
    await this.#write()
  }

  /** Merges the notes from the ping of another member. Invalid notes are ignored. */
  hear(told: readonly unknown[]): void {
    const members = new Set(this.#parts.members())
    const news = told.flatMap((item) => {
      const { success, data } = upkeepNote.safeParse(item)
      if (!success || !members.has(data.peer)) return []
      return data.saidAt > (this.#notes.get(keyOf(data))?.saidAt ?? -1) ? [data] : []
    })
    if (news.length === 0) return
    for (const note of news) this.#take(note)
    this.#write().catch((err: unknown) => this.#parts.logger.error(errorText(err)))
  }

  onNews(listener: (note: UpkeepNote) => void): void {
    this.#listeners.push(listener)
  }

  /** Resolves when nothing is being written any more. */
  async stop(): Promise<void> {
    // `say` and `hear`, which write, handle the error.
    await this.#writing.catch(() => undefined)
  }

  #take(note: UpkeepNote): void {
    this.#notes.set(keyOf(note), note)
    for (const listener of this.#listeners) listener(note)
  }

  #write(): Promise<void> {
    const write = async () => this.#parts.store?.write(this.notes)
    this.#writing = this.#writing.then(write, write)
    return this.#writing
  }
}

const keyOf = ({ what, peer }: Pick<UpkeepNote, 'what' | 'peer'>): string => `${what} ${peer}`
