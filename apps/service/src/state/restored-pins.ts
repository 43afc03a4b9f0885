import { UsageError } from '@cluster/cli'
import { nanosOf, type Pin, PinType } from '@cluster/interface'

/** Replication factors that replace those of a backup. */
export interface Factors {
  readonly min: number | undefined
  readonly max: number | undefined
}

/** Undefined if neither flag is given. Throws UsageError. */
export function parseFactors(min: number | undefined, max: number | undefined): Factors | undefined {
  for (const [flag, value] of Object.entries({ 'replication-min': min, 'replication-max': max }))
    if (value !== undefined && value < 1) throw new UsageError(`--${flag} is ${value}. Fix: use 1 or more`)
  if (min !== undefined && max !== undefined && min > max)
    throw new UsageError(`--replication-min ${min} is above --replication-max ${max}. Fix: lower it`)
  return min === undefined && max === undefined ? undefined : { min, max }
}

/** A factor that is not given follows the other one as far as it must. A pin for every peer fits any cluster, and stays. */
export function withFactors(pin: Pin, { min, max }: Factors): Pin {
  if (pin.replicationFactorMin <= 0) return pin
  const replicationFactorMin = min ?? Math.min(pin.replicationFactorMin, max ?? Number.POSITIVE_INFINITY)
  const replicationFactorMax = max ?? Math.max(pin.replicationFactorMax, replicationFactorMin)
  return { ...pin, replicationFactorMin, replicationFactorMax }
}

/** Counts the pins of a backup that the restored peer alone will not keep as they are. */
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
      // Shards expire with their root, and a sharded root has no replicas of its own.
      if (hasExpired && (type === PinType.data || type === PinType.meta)) this.#expired++
      if (hasExpired || type === PinType.meta || min <= 1) continue
      this.#needingOthers++
      this.#peersNeeded = Math.max(this.#peersNeeded, min)
    }
  }

  lines(): readonly string[] {
    const expired = `expired pins: ${this.#expired}. They are restored, and unpinned once the cluster runs`
    const needing =
      `pins that need more than one peer: ${this.#needingOthers}. They are under-replicated until enough peers have ` +
      `joined, ${this.#peersNeeded} for all of them. For a smaller cluster, add --replication-max`
    return [...(this.#expired > 0 ? [expired] : []), ...(this.#needingOthers > 0 ? [needing] : [])]
  }
}
