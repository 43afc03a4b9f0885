import { spawn } from 'node:child_process'
import { once } from 'node:events'

/**
 * How long Node takes to start and exit on the reference machine. The time limits in tests are calibrated for that
 * machine.
 */
const REFERENCE_MS = 30
const STARTS = 9

/**
 * Returns the factor by which this machine is currently slower than the reference machine (at least 1). The speed of a
 * shared host can vary twofold from minute to minute. The factor is measured by starting Node, which is the same work
 * everywhere because the Node version is fixed.
 */
export async function slowness(): Promise<number> {
  const times: number[] = []
  for (let i = 0; i < STARTS; i++) {
    const started = performance.now()
    // A preload in NODE_OPTIONS would count as slowness, and loosen every limit.
    await once(
      spawn(process.execPath, ['-e', '0'], { env: { ...process.env, NODE_OPTIONS: '' }, stdio: 'ignore' }),
      'close',
    )
    times.push(performance.now() - started)
  }
  times.sort((a, b) => a - b)
  return Math.max(1, (times[STARTS >> 1] ?? REFERENCE_MS) / REFERENCE_MS)
}
