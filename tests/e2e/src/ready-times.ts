import { expect } from 'vitest'
import { slowness } from './machine.ts'

/**
 * How many restarts and joins are measured. Each is timed until the peer is READY, which means that it is a reachable
 * member and has applied everything that was committed before it started.
 */
export const ROUNDS = Number(process.env.READY_ROUNDS ?? 4)
const LIMIT_MS = 2_000
const WRITES_PER_SECOND = 200

/**
 * The load that takes the same share of this machine as `WRITES_PER_SECOND` takes of the reference machine. A fixed rate
 * would saturate a slow machine, and the times would then grow much faster than the limit.
 */
export const rateFor = (slowdown: number): number => WRITES_PER_SECOND / slowdown

/**
 * Checks that all times are within the limit. The limit is multiplied by this machine's slowdown relative to a
 * reference machine that starts Node in 30 ms. The slowdown is measured before the test (`before`) and again now, and
 * the higher value is used.
 */
export async function expectReadyInTime(what: string, times: readonly number[], before: number): Promise<void> {
  const sorted = [...times].sort((a, b) => a - b).map(Math.round)
  const limit = LIMIT_MS * Math.max(before, await slowness())
  process.stdout.write(
    `${what}: ready after ${sorted[sorted.length >> 1]} ms in the median, ${sorted.at(-1)} ms at worst, of ${times.length}; ` +
      `limit on this machine: ${Math.round(limit)} ms\n`,
  )
  for (const time of times) expect(time).toBeLessThan(limit)
}
