import { openSync, readSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'

/**
 * This module is preloaded into a daemon. On each SIGUSR2, it writes the longest event-loop stall since the previous
 * signal. The stall is given in milliseconds in three ways: wall-clock time, wall-clock time without the time spent
 * waiting for a core, and CPU time. Linux only.
 */
const delays = monitorEventLoopDelay({ resolution: 1 })
delays.enable()

const SCHEDULER = openSync(`/proc/self/task/${process.pid}/schedstat`, 'r')
const line = Buffer.alloc(64)

const waitedMs = (): number =>
  Number(line.toString('latin1', 0, readSync(SCHEDULER, line, { position: 0 })).split(' ')[1]) / 1e6

/** `faults` counts minor page faults. In a virtual machine, touching new pages can take 3 ms per megabyte. */
function times(): { cpu: number; stall: number; faults: number } {
  const waited = waitedMs()
  const { user, system } = process.threadCpuUsage()
  const faults = process.resourceUsage().minorPageFault
  const now = performance.now()
  // Retry if the thread had to wait for a core between reading `waited` and reading `now`. That wait would be counted
  // in `now` but not in `waited`.
  return waitedMs() === waited ? { cpu: (user + system) / 1e3, stall: now - waited, faults } : times()
}

const longest = { cpu: 0, stall: 0, faults: 0 }
let last = times()
setInterval(() => {
  const now = times()
  if (now.stall - last.stall > longest.stall) longest.faults = now.faults - last.faults
  for (const key of ['cpu', 'stall'] as const) longest[key] = Math.max(longest[key], now[key] - last[key])
  last = now
}, 1).unref()

process.on('SIGUSR2', () => {
  const [p99, max] = [delays.percentile(99), delays.max].map((ns) => ns / 1e6)
  const file = join(process.env.IPFS_CLUSTER_PATH ?? '.', 'loop-delays.json')
  writeFileSync(file, JSON.stringify({ p99, max, ...longest }))
  delays.reset()
  Object.assign(longest, { cpu: 0, stall: 0, faults: 0 })
  last = times()
})
