import type { AbortOptions } from '@cluster/interface'
import { pause, Stopwatch } from '@cluster/runtime'
import type { PlacementDeps } from './deps.ts'

const INTERVAL_MS = 1_000
/** Polling starts at this short interval, because moving a few small pins finishes almost immediately. */
const FIRST_INTERVAL_MS = 125

type Deps = Pick<PlacementDeps, 'clock' | 'holdings'>

/**
 * Times a check, so that its caller can pause for as long. Reading replicas does not count: that is the work being waited
 * for, and it has to outpace new pins.
 */
export function timeCheck({ clock, holdings }: Deps): Pick<Stopwatch, 'read'> & Disposable {
  const work = new Stopwatch(clock)
  const { spentMs } = holdings.departureReads
  return {
    read: () => work.read() - (holdings.departureReads.spentMs - spentMs),
    [Symbol.dispose]: () => work[Symbol.dispose](),
  }
}

/**
 * Yields each time that a command should poll the reconciler for progress. The delay between two polls is at least as
 * long as the last poll took.
 */
export async function* polls(deps: Deps, { signal }: AbortOptions): AsyncIterable<void> {
  for (let intervalMs = FIRST_INTERVAL_MS; ; intervalMs = Math.min(INTERVAL_MS, 2 * intervalMs)) {
    using check = timeCheck(deps)
    yield
    await pause(deps.clock, Math.max(intervalMs, check.read()), signal)
  }
}
