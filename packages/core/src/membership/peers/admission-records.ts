import type { BackupAdmissions, BackupTrailer, Logger, PeerId } from '@cluster/interface'
import { ADMISSIONS_MAX, type AdmissionCounts, admissionCounts } from '@cluster/peer-kit/rpc'
import { type JsonFiles, SavedState } from '@cluster/runtime'
import * as z from 'zod'

/** The counts of former secrets are kept, so that one start with a wrong secret loses none. */
const saved = z.strictObject({ format: z.literal(1), bySecret: z.record(z.string(), admissionCounts) })
type Saved = z.infer<typeof saved>

export interface AdmissionFile {
  readonly files: JsonFiles | undefined
  readonly name: string
}

export interface AdmissionRecordsDeps {
  readonly file: AdmissionFile
  readonly secretId: string
  readonly logger: Logger
}

const isRemoval = (count: number | undefined): boolean => count !== undefined && count % 2 === 1

/** Some readers look for the trailer of a backup in its last 4 KiB. */
const BACKED_UP_MAX = 56

export type AdmissionSource = Pick<BackupTrailer, 'time' | 'admissions'>

/** For a backup from someone who may not invite peers, and could have forged it. */
export function withRemovalsOnly({ time, admissions }: AdmissionSource): AdmissionSource {
  const removals = Object.entries(admissions?.counts ?? {}).filter(([, count]) => isRemoval(count))
  return { time, admissions: admissions && { ...admissions, counts: Object.fromEntries(removals) } }
}

/** This peer's copy of who has been admitted or removed under the current secret. Copies converge in any order. */
export class AdmissionRecords {
  readonly #deps: AdmissionRecordsDeps
  readonly #state: SavedState<Saved>
  readonly #counts = new Map<PeerId, number>()
  #bySecret: Saved['bySecret'] = {}

  constructor(deps: AdmissionRecordsDeps) {
    this.#deps = deps
    this.#state = new SavedState(deps.file.files, deps.file.name, saved)
  }

  async load(): Promise<void> {
    const { secretId, logger } = this.#deps
    try {
      this.#bySecret = (await this.#state.read(undefined))?.bySecret ?? {}
      this.merge(this.#bySecret[secretId] ?? {})
      // A peer that has left by itself may also return with a new secret.
      const all = Object.values(this.#bySecret).flatMap((counts) => Object.entries(counts))
      const removed = new Set(all.flatMap(([peer, count]) => (isRemoval(count) ? peer : [])))
      this.merge(Object.fromEntries(all.flatMap(([peer]) => (removed.has(peer) ? [] : [[peer, 0]]))))
    } catch (err) {
      logger.warn('cannot read which peers were removed; if no other member knows, repeat `peers rm` for each', { err })
    }
  }

  get counts(): AdmissionCounts {
    return Object.fromEntries(this.#counts)
  }

  get removed(): readonly PeerId[] {
    return [...this.#counts.keys()].filter((peer) => this.isRemoved(peer))
  }

  get hasEverRemoved(): boolean {
    return this.#counts.values().some((count) => count > 0)
  }

  isRemoved(peer: PeerId): boolean {
    return isRemoval(this.#counts.get(peer))
  }

  isAdmitted(peer: PeerId): boolean {
    return this.#counts.has(peer) && !this.isRemoved(peer)
  }

  admit(peer: PeerId): void {
    const count = this.#counts.get(peer) ?? 0
    this.merge({ [peer]: isRemoval(count) ? count + 1 : count })
  }

  remove(peer: PeerId): void {
    const count = this.#counts.get(peer) ?? 0
    this.merge({ [peer]: isRemoval(count) ? count : count + 1 })
  }

  /** After a restore, a peer that did not fit needs an invitation, like a new one. */
  forBackup(members: readonly PeerId[]): BackupAdmissions | undefined {
    if (!this.hasEverRemoved) return undefined
    const rank = (peer: PeerId) => (this.isRemoved(peer) ? 0 : members.includes(peer) ? 1 : 2)
    const latestFirst = [...this.#counts].reverse().sort(([a], [b]) => rank(a) - rank(b))
    return { secretId: this.#deps.secretId, counts: Object.fromEntries(latestFirst.slice(0, BACKED_UP_MAX)) }
  }

  /** The counts begin again when all records are lost, so a higher one in a file may be older. It ends no removal. */
  restore(backups: readonly AdmissionSource[]): void {
    for (const { admissions } of backups.toSorted((a, b) => Date.parse(b.time) - Date.parse(a.time))) {
      if (admissions?.secretId !== this.#deps.secretId) continue
      const counts = Object.entries(admissions.counts)
      this.merge(Object.fromEntries(counts.filter(([peer, count]) => isRemoval(count) || !this.isRemoved(peer))))
    }
  }

  /** What a merge of these counts would change. */
  newsIn(counts: AdmissionCounts): Record<'removals' | 'admissions', AdmissionCounts> {
    const later = this.#later(counts)
    return {
      removals: Object.fromEntries(later.filter(([, count]) => isRemoval(count))),
      admissions: Object.fromEntries(later.filter(([, count]) => !isRemoval(count))),
    }
  }

  merge(counts: AdmissionCounts): void {
    for (const [peer, count] of this.#later(counts)) this.#counts.set(peer, count)
    // Only a peer that was never removed can be forgotten. It then needs an invitation, like a new one.
    for (const [peer, count] of this.#counts) {
      if (this.#counts.size <= ADMISSIONS_MAX) break
      if (count === 0) this.#counts.delete(peer)
    }
  }

  /** Throws DISK_FAILED. */
  async save(): Promise<void> {
    if (this.#counts.size === 0) return
    await this.#state.write({ format: 1, bySecret: { ...this.#bySecret, [this.#deps.secretId]: this.counts } })
  }

  settled(): Promise<void> {
    return this.#state.settled()
  }

  #later(counts: AdmissionCounts): [PeerId, number][] {
    return Object.entries(counts).filter(([peer, count]) => count > (this.#counts.get(peer) ?? -1))
  }
}
