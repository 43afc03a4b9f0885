export interface HistorySettings {
  readonly retentionMs: number
  readonly maxBytes: number
  /** How long the content of a bulk removal stays pinned in IPFS. 0 disables the grace period. */
  readonly gracePeriodMs: number
}

const DAY_MS = 86_400_000

export const defaultHistorySettings: HistorySettings = {
  retentionMs: 7 * DAY_MS,
  maxBytes: 2 ** 30,
  gracePeriodMs: DAY_MS,
}
