/** Preloaded into a daemon. Each SIGUSR2 advances its wall clock by an hour; the monotonic clock is unaffected. */
const HOUR_MS = 3_600_000
const now = Date.now
let aheadMs = 0
Date.now = () => now() + aheadMs
process.on('SIGUSR2', () => {
  aheadMs += HOUR_MS
})
