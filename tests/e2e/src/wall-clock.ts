/**
 * Preloaded into a program. Its wall clock starts CLOCK_AHEAD_MS ahead, and each SIGUSR2 advances it by an hour. The
 * monotonic clock is unaffected.
 */
const HOUR_MS = 3_600_000
const now = Date.now
let aheadMs = Number(process.env.CLOCK_AHEAD_MS ?? 0)
Date.now = () => now() + aheadMs
process.on('SIGUSR2', () => {
  aheadMs += HOUR_MS
})
