import { parseBackupLine } from '@cluster/accounts'
import { UsageError } from '@cluster/cli'
import { accountLineOf, decodePinRecord, encodePinRecord } from '@cluster/core'
import { nanosOf, type Pin, PinType } from '@cluster/interface'

/** Replication factors that override those in a backup. */
export interface Factors {
  readonly min: number | undefined
  readonly max: number | undefined
}

/**
 * Validates the flags that override the replication factors. Returns undefined if neither flag is given. Throws
 * UsageError.
 */
export function parseFactors(min: number | undefined, max: number | undefined): Factors | undefined {
  for (const [flag, value] of Object.entries({ 'replication-min': min, 'replication-max': max }))
    if (value !== undefined && value < 1) throw new UsageError(`--${flag} is ${value}. Fix: use 1 or more`)
  if (min !== undefined && max !== undefined && min > max)
    throw new UsageError(`--replication-min ${min} is above --replication-max ${max}. Fix: lower it`)
  return min === undefined && max === undefined ? undefined : { min, max }
}

/**
 * Overrides a pin's replication factors. If only `min` or only `max` is given, the other factor changes only as far as
 * needed to keep min <= max. A pin that is replicated to all peers is left unchanged, because that setting works for
 * any cluster size.
 */
export function withFactors<T extends Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax'>>(
  pin: T,
  { min, max }: Factors,
): T {
  if (pin.replicationFactorMin <= 0) return pin
  const replicationFactorMin = min ?? Math.min(pin.replicationFactorMin, max ?? Number.POSITIVE_INFINITY)
  const replicationFactorMax = max ?? Math.max(pin.replicationFactorMax, replicationFactorMin)
  return { ...pin, replicationFactorMin, replicationFactorMax }
}

/**
 * An expired pin may have been extended after the backup, so restoring it would have the cluster unpin content that is
 * still wanted.
 */
export const isSkipped = ({ type, expireAt }: Pin, nowMs: number): boolean =>
  type === PinType.data && expireAt !== undefined && expireAt < nanosOf(nowMs)

/**
 * Returns the record to restore, or none if it `isSkipped`. An expired request or sharded pin loses its expiry instead,
 * since importing orphans would bring back neither its owner nor its root.
 */
export function withoutExpired(record: Uint8Array, nowMs: number): readonly Uint8Array[] {
  const value = accountLineOf(record)
  if (value !== undefined) {
    const line = parseBackupLine(value)
    if (!('request' in line) || (line.request.expiresAt ?? nowMs) >= nowMs) return [record]
    return [Buffer.from(JSON.stringify({ ...line, request: { ...line.request, expiresAt: undefined } }))]
  }
  const pin = decodePinRecord(record)
  if (pin.expireAt === undefined || pin.expireAt >= nanosOf(nowMs)) return [record]
  return isSkipped(pin, nowMs) ? [] : [encodePinRecord({ ...pin, expireAt: undefined })]
}

/**
 * Counts the pins in a backup that the operator should be warned about: expired pins, and pins that need more than one
 * replica. The latter will be under-replicated at first, because a restored cluster starts with a single peer.
 */
export class RestoreNotes {
  readonly #nowMs: number
  #expired = 0
  #needingOthers = 0
  #peersNeeded = 1

  constructor(nowMs: number) {
    this.#nowMs = nowMs
  }

  count(pins: readonly Pin[]): void {
    const now = nanosOf(this.#nowMs)
    for (const { type, expireAt, replicationFactorMin: min } of pins) {
      const hasExpired = expireAt !== undefined && expireAt < now
      // Sharded content has one pin per shard and a meta pin for its root CID. They all expire together, so count only
      // the meta pin as expired. A meta pin has no replicas of its own, so it never counts as needing more peers.
      if (hasExpired && (type === PinType.data || type === PinType.meta)) this.#expired++
      if (hasExpired || type === PinType.meta || min <= 1) continue
      this.#needingOthers++
      this.#peersNeeded = Math.max(this.#peersNeeded, min)
    }
  }

  lines(): readonly string[] {
    const expired = `expired pins: ${this.#expired}. They are skipped, and content that IPFS still has is kept as orphans. Sharded ones are restored without their expiry`
    const needing =
      `pins that need more than one peer: ${this.#needingOthers}. They are under-replicated until enough peers have ` +
      `joined (${this.#peersNeeded} in total). For a smaller cluster, add --replication-max`
    return [...(this.#expired > 0 ? [expired] : []), ...(this.#needingOthers > 0 ? [needing] : [])]
  }
}
