import { openSync, readSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'

/**
 * Loaded into a daemon: at each SIGUSR2 it writes how long its event loop was held since the one before, in milliseconds:
 * by the clock, by the clock without the waits for a core, and in processor time. Linux only.
 */
const delays = monitorEventLoopDelay({ resolution: 1 })
delays.enable()

const SCHEDULER = openSync(`/proc/self/task/${process.pid}/schedstat`, 'r')
const line = Buffer.alloc(64)

const waitedMs = (): number =>
  Number(line.toString('latin1', 0, readSync(SCHEDULER, line, { position: 0 })).split(' ')[1]) / 1e6

/** `faults` counts the first uses of pages. In a virtual machine, new pages can take 3 ms for each megabyte. */
function times(): { processor: number; held: number; faults: number } {
  const waited = waitedMs()
  const { user, system } = process.threadCpuUsage()
  const faults = process.resourceUsage().minorPageFault
  const now = performance.now()
  // If the thread has waited for a core since the first reading, `now` includes a wait that `waited` lacks.
  return waitedMs() === waited ? { processor: (user + system) / 1e3, held: now - waited, faults } : times()
}

const longest = { processor: 0, held: 0, faults: 0 }
let last = times()
setInterval(() => {
  const now = times()
  if (now.held - last.held > longest.held) longest.faults = now.faults - last.faults
  for (const key of ['processor', 'held'] as const) longest[key] = Math.max(longest[key], now[key] - last[key])
  last = now
}, 1).unref()

process.on('SIGUSR2', () => {
  const [p99, max] = [delays.percentile(99), delays.max].map((ns) => ns / 1e6)
  const file = join(process.env.IPFS_CLUSTER_PATH ?? '.', 'loop-delays.json')
  writeFileSync(file, JSON.stringify({ p99, max, ...longest }))
  delays.reset()
  Object.assign(longest, { processor: 0, held: 0, faults: 0 })
  last = times()
})
