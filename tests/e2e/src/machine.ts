import { spawn } from 'node:child_process'
import { once } from 'node:events'

/** Start-to-exit time of a bare Node on the reference machine that time limits are calibrated for. */
const REFERENCE_MS = 30
const STARTS = 9

/**
 * Returns how much slower than the reference this machine currently is (at least 1). Shared hosts vary twofold from
 * minute to minute. The Node version is pinned, so starting it is the same work everywhere.
 */
export async function slowness(): Promise<number> {
  const times: number[] = []
  for (let i = 0; i < STARTS; i++) {
    const started = performance.now()
    await once(spawn(process.execPath, ['-e', '0'], { stdio: 'ignore' }), 'close')
    times.push(performance.now() - started)
  }
  times.sort((a, b) => a - b)
  return Math.max(1, (times[STARTS >> 1] ?? REFERENCE_MS) / REFERENCE_MS)
}
