import type { AbortOptions } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import type { ClusterDeps } from './deps.ts'

const INTERVAL_MS = 1_000
/** A command looks more often at first: small moves are done at once. */
const FIRST_INTERVAL_MS = 125

/** Paces a command that watches the reconciler. A pause is at least as long as the look before it. */
export async function* looks({ clock }: ClusterDeps, { signal }: AbortOptions): AsyncIterable<void> {
  for (let intervalMs = FIRST_INTERVAL_MS; ; intervalMs = Math.min(INTERVAL_MS, 2 * intervalMs)) {
    const startedAt = clock.monotonic()
    yield
    await pause(clock, Math.max(intervalMs, clock.monotonic() - startedAt), signal)
  }
}
