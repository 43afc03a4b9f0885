/**
 * How long to collect more pins after one batched request before sending the next. If the last batch had more than one
 * pin, the longer `GATHER_MANY_MS` applies. Larger batches pay off, since the overhead of a request equals the CPU time
 * of a few dozen pins.
 */
const GATHER_MS = 20
const GATHER_MANY_MS = 100
/** The size of a commit that shows a busy log. A bulk change reaches it only if its input outruns the log. */
const BUSY_LOG_CHANGES = 100
/**
 * The period in which bulk work gets one batch while the log is busy. A whole period without a large commit ends that
 * limit, so it is longer than a commit takes on a busy machine.
 */
const PERIOD_MS = 250

/** The deadlines that space out batched requests, in monotonic milliseconds. */
export interface Pace {
  /** Until then, pins are collected for the next batch. */
  readonly gatherUntil: number
  /** Until then, bulk changes count as keeping the log busy. This is always the end of a period. */
  readonly logBusyUntil: number
  /** Until then, bulk work gets no batch. Pins and the log share one thread, and a client waits only for the log. */
  readonly holdBulkUntil: number
}

const PAST = Number.NEGATIVE_INFINITY
export const FULL_PACE: Pace = { gatherUntil: PAST, logBusyUntil: PAST, holdBulkUntil: PAST }

/** The pace after this number of bulk changes were applied together. */
export function paceAfterCommit(pace: Pace, changes: number, now: number): Pace {
  if (changes < BUSY_LOG_CHANGES) return pace
  return { ...pace, logBusyUntil: (periodEnd(pace, now) ?? now + PERIOD_MS) + PERIOD_MS }
}

export const paceAfterBatch = (pace: Pace, batch: { size: number; isBulk: boolean }, now: number): Pace => ({
  gatherUntil: now + (batch.size === 1 ? GATHER_MS : GATHER_MANY_MS),
  logBusyUntil: pace.logBusyUntil,
  holdBulkUntil: batch.isBulk ? (periodEnd(pace, now) ?? PAST) : pace.holdBulkUntil,
})

/** The end of the current period, or undefined if the log is not busy. */
const periodEnd = ({ logBusyUntil }: Pace, now: number): number | undefined =>
  [logBusyUntil - PERIOD_MS, logBusyUntil].find((end) => end > now)
