import { type Clock, errorText, type Logger, type PeerAdminState, type PeerId } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { type JsonFiles, SavedState } from '@cluster/runtime'
import * as z from 'zod'

/**
 * - `drain`: the member gets no new pins, and its pins move to other peers.
 * - `maintenance`: the member may go offline without losing its allocations.
 * - `leave`: the drained member is removed once other peers hold its pins.
 * - `evict`: the offline or removed peer is replaced without a grace period.
 * - `rebalance`: pins move to underloaded members. Its `peer` is `WHOLE_CLUSTER`, as in the next two kinds.
 * - `pause`: no background copies start.
 * - `limit`: background copies start at a limited rate.
 */
const KINDS = ['drain', 'maintenance', 'leave', 'evict', 'rebalance', 'pause', 'limit'] as const
export type AdminStateKind = (typeof KINDS)[number]

/** The `until` value of a record that never expires. */
export const NEVER_EXPIRES = Number.MAX_SAFE_INTEGER
/** Used instead of a peer ID in records that apply to the whole cluster. */
export const WHOLE_CLUSTER = 'cluster'
/**
 * How long the admin records (drain, maintenance and so on) of a removed member are kept. A peer that missed the
 * removal still has outdated records for that member. The newer records must be kept so that they can override the
 * outdated ones.
 */
const FORMER_MEMBER_MS = 7 * 24 * 3_600_000
/** Maximum number of records sent to other peers: those of the whole cluster, then the newest. They must fit into a ping. */
const SHARED_MAX = 400

const time = z.number().int().nonnegative()
const adminRecord = z.object({
  peer: z.string().min(1).max(128),
  what: z.enum(KINDS),
  /** When the record expires, in Unix milliseconds. It is 0 if an operator has ended the state early. */
  until: time,
  /** When the record was created, in Unix milliseconds. The last write wins. */
  saidAt: time,
  /** For `leave`: allows the removal even if fewer peers remain than a pin's minimum replication factor. */
  isLenient: z.boolean().optional(),
  /** For `evict` without a membership: the peer is gone for good, so it is no longer dialed. */
  isRetired: z.boolean().optional(),
  /** For `rebalance`: maximum pins moved per second. */
  perSecond: z.number().positive().optional(),
  /** For `limit`. */
  bytesPerSecond: z.number().positive().optional(),
  /** For a `rebalance` that has ended: true if an operator cancelled it before it finished. */
  isCancelled: z.boolean().optional(),
  /** The record is not shared yet: see `AdminStates.settle`. */
  isProvisional: z.boolean().optional(),
})
/** Desired state that lives outside the pinset, such as "this peer is draining". */
export type AdminRecord = z.infer<typeof adminRecord>

const savedRecords = z.strictObject({ format: z.literal(1), notes: z.array(adminRecord) })
const NO_RECORDS: z.output<typeof savedRecords> = { format: 1, notes: [] }
const savedIn = (files: JsonFiles | undefined, name = 'upkeep.json') => new SavedState(files, name, savedRecords)

/** Adds the records of another file to those that a peer loads. Throws DATA_DAMAGED, DISK_FAILED. */
export async function mergeAdminRecords(files: JsonFiles, name: string): Promise<void> {
  const state = savedIn(files)
  const [own, other] = [await state.read(NO_RECORDS), await savedIn(files, name).read(NO_RECORDS)]
  await state.write({ format: 1, notes: [...own.notes, ...other.notes] })
}

/** The records in memory. `AdminStates` writes them, and the consensus provider, which exists before it, reads them. */
export class AdminRecords {
  readonly byKey = new Map<string, AdminRecord>()
  readonly #clock: Clock

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The record that puts `peer` in the state `what`, unless that state has expired or was ended early. */
  get(what: AdminStateKind, peer: PeerId): AdminRecord | undefined {
    const record = this.byKey.size === 0 ? undefined : this.byKey.get(keyOf({ what, peer }))
    return record !== undefined && record.until > this.#clock.now() ? record : undefined
  }

  isRetired(peer: PeerId): boolean {
    return this.get('evict', peer)?.isRetired === true
  }
}

/** A program's own store for the records, in place of their file. */
export interface AdminStateStore {
  read(): Promise<readonly AdminRecord[]>
  write(records: readonly AdminRecord[]): Promise<void>
}

const asFile = (store: AdminStateStore): JsonFiles => ({
  read: async (_, schema) => {
    const result = schema.safeParse({ format: 1, notes: await store.read() })
    if (!result.success)
      throw new TypeError(`adminStates.read returned an invalid record: ${result.error.issues[0]?.message}`)
    return result.data
  },
  write: (_, text) => store.write(savedRecords.parse(JSON.parse(text)).notes),
})

export interface AdminStatesDeps {
  readonly store?: AdminStateStore | undefined
  readonly records: AdminRecords
  readonly files: JsonFiles | undefined
  readonly members: () => readonly PeerId[]
  readonly policy: Pick<ConsensusPolicy, 'membershipOf'>
  /** Whether this peer serves anonymous clients, but has not caught up, so that the cluster may have accounts. */
  readonly isProvisional?: () => boolean
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * The desired state of each peer (such as drained or in maintenance), stored as last-write-wins records. Every peer
 * saves all records to disk and gossips them in its pings, so the records survive restarts and leader changes. They are
 * not written to the raft log, because Go peers could not read such entries.
 */
export class AdminStates {
  readonly #deps: AdminStatesDeps
  readonly #records: AdminRecords['byKey']
  readonly #listeners: ((record: AdminRecord) => void)[] = []
  readonly #state: ReturnType<typeof savedIn>

  constructor(deps: AdminStatesDeps) {
    this.#deps = deps
    this.#records = deps.records.byKey
    this.#state = savedIn(deps.store ? asFile(deps.store) : deps.files)
  }

  /** Loads the records from disk. If the file is corrupt, they are recovered from other peers' pings. */
  async load(): Promise<void> {
    const { logger } = this.#deps
    try {
      for (const record of (await this.#state.read(NO_RECORDS)).notes) this.#records.set(keyOf(record), record)
    } catch (err) {
      logger.warn('cannot read the drain and maintenance state; it will be recovered from other peers', { err })
    }
  }

  /** The records to send to other peers. */
  get records(): readonly AdminRecord[] {
    if (this.#records.size === 0) return []
    const members = new Set(this.#deps.members())
    const records = [...this.#records.values()].filter((record) => this.#isShared(record, members))
    const rank = ({ peer, saidAt }: AdminRecord) => (peer === WHOLE_CLUSTER ? NEVER_EXPIRES : saidAt)
    return records.sort((a, b) => rank(b) - rank(a)).slice(0, SHARED_MAX)
  }

  get(what: AdminStateKind, peer: PeerId): AdminRecord | undefined {
    return this.#deps.records.get(what, peer)
  }

  has(what: AdminStateKind, peer: PeerId): boolean {
    return this.get(what, peer) !== undefined
  }

  /** Returns the peers that are currently in the given state. */
  peers(what: AdminStateKind): readonly PeerId[] {
    if (this.#records.size === 0) return []
    const now = this.#deps.clock.now()
    return [...this.#records.values()]
      .filter((record) => record.what === what && record.until > now)
      .map(({ peer }) => peer)
  }

  /** Whether a peer is expected to lack metrics: it is in maintenance, or drained and publishing only pings. */
  isExcused(peer: PeerId): boolean {
    return this.peers('maintenance').includes(peer) || this.peers('drain').includes(peer)
  }

  /** Returns the members that are currently drained or in maintenance. */
  list(): readonly PeerAdminState[] {
    const drained = new Set(this.peers('drain'))
    const maintained = new Set(this.peers('maintenance'))
    return [...new Set([...drained, ...maintained])]
      .sort()
      .filter((peer) => this.#mayBeMember(peer))
      .map((peer) => ({
        peer,
        isDrained: drained.has(peer),
        ...(this.has('leave', peer) && { isLeaving: true }),
        maintenanceUntil: maintained.has(peer)
          ? this.#records.get(keyOf({ peer, what: 'maintenance' }))?.until
          : undefined,
      }))
  }

  /** Sets a record and resolves when it is on disk. Throws DISK_FAILED. */
  async set(
    what: AdminStateKind,
    peer: PeerId,
    until: number,
    details: Pick<AdminRecord, 'isLenient' | 'isRetired' | 'perSecond' | 'isCancelled' | 'bytesPerSecond'> = {},
  ): Promise<void> {
    const before = this.#records.get(keyOf({ peer, what }))
    // Make the new record newer than the previous record, which may come from a peer whose clock is ahead of ours.
    const saidAt = Math.max(this.#deps.clock.now(), (before?.saidAt ?? 0) + 1)
    this.#apply({ peer, what, until, saidAt, ...details, ...(this.#deps.isProvisional?.() && { isProvisional: true }) })
    await this.#write()
  }

  /**
   * Call this once the peer has caught up. Setting a record needs no leader, so an anonymous client can do it on a peer
   * that has not heard of the cluster's accounts. Such records are dropped, and the pings bring back what they replaced.
   */
  settle({ requiresCredentials }: { readonly requiresCredentials: boolean }): void {
    const provisional = [...this.#records.values()].filter((record) => record.isProvisional)
    if (provisional.length === 0) return
    for (const { isProvisional: _, ...record } of provisional) {
      if (requiresCredentials) {
        this.#records.delete(keyOf(record))
        this.#deps.logger.warn('discarding a change that was made before this peer knew of accounts', record)
      } else this.#apply(record)
    }
    this.#save()
  }

  /** Merges records received from another member. Invalid records are ignored. */
  merge(received: readonly unknown[]): void {
    if (received.length === 0) return
    const members = new Set(this.#deps.members())
    const newer = received.flatMap((item) => {
      const { success, data } = adminRecord.safeParse(item)
      if (!success || !this.#isShared(data, members)) return []
      return data.saidAt > (this.#records.get(keyOf(data))?.saidAt ?? -1) ? [data] : []
    })
    this.#applyAll(newer)
  }

  /**
   * Ends the admin states (drain, maintenance and so on) of former members, so that a peer that rejoins starts out
   * active. Every peer computes the same records for this. Any record that an operator sets later overrides them.
   */
  revokeRecordsOf(isGone: (peer: PeerId) => boolean): void {
    const open = [...this.#records.values()].filter(
      ({ what, peer, until }) => until > 0 && what !== 'evict' && peer !== WHOLE_CLUSTER && isGone(peer),
    )
    this.#applyAll(open.map(({ peer, what, saidAt }) => ({ peer, what, until: 0, saidAt: saidAt + 1 })))
  }

  onChange(listener: (record: AdminRecord) => void): void {
    this.#listeners.push(listener)
  }

  /** Resolves when pending writes have finished. */
  stop(): Promise<void> {
    return this.#state.settled()
  }

  /** A peer that is merely offline keeps its state. */
  #mayBeMember(peer: PeerId): boolean {
    return this.#deps.policy.membershipOf(peer) !== 'non-member'
  }

  #isShared(record: AdminRecord, members: ReadonlySet<PeerId>): boolean {
    if (record.isProvisional) return false
    const outlastsMembership =
      this.#mayBeMember(record.peer) || record.what === 'evict' || record.peer === WHOLE_CLUSTER
    return members.has(record.peer) || (outlastsMembership && !this.#isStale(record))
  }

  #isStale({ peer, what, until, saidAt }: AdminRecord): boolean {
    const { clock } = this.#deps
    if (peer === WHOLE_CLUSTER) return false
    // A peer that has just started has heard from nobody, which must not end a drain.
    if (this.#mayBeMember(peer) && what !== 'evict' && until > clock.now()) return false
    return saidAt + FORMER_MEMBER_MS < clock.now()
  }

  #applyAll(records: readonly AdminRecord[]): void {
    if (records.length === 0) return
    this.#apply(...records)
    this.#save()
  }

  #save(): void {
    this.#write().catch((err: unknown) => this.#deps.logger.error(errorText(err)))
  }

  #apply(...records: readonly AdminRecord[]): void {
    for (const record of records) this.#records.set(keyOf(record), record)
    for (const record of records) for (const listener of this.#listeners) listener(record)
  }

  #write(): Promise<void> {
    const members = new Set(this.#deps.members())
    for (const [key, record] of this.#records)
      if (!members.has(record.peer) && this.#isStale(record)) this.#records.delete(key)
    return this.#state.write({ format: 1, notes: [...this.#records.values()] })
  }
}

const keyOf = ({ what, peer }: Pick<AdminRecord, 'what' | 'peer'>): string => `${what} ${peer}`
