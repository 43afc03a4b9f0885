import type { AbortOptions } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import type { PlacementDeps } from './deps.ts'

const INTERVAL_MS = 1_000
/** Polling starts at this short interval, because moving a few small pins finishes almost immediately. */
const FIRST_INTERVAL_MS = 125

/**
 * Yields each time that a command should poll the reconciler for progress. The delay between two polls is at least as
 * long as the last poll took.
 */
export async function* polls({ clock }: Pick<PlacementDeps, 'clock'>, { signal }: AbortOptions): AsyncIterable<void> {
  for (let intervalMs = FIRST_INTERVAL_MS; ; intervalMs = Math.min(INTERVAL_MS, 2 * intervalMs)) {
    const startedAt = clock.monotonic()
    yield
    await pause(clock, Math.max(intervalMs, clock.monotonic() - startedAt), signal)
  }
}
