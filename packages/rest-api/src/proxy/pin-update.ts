import type { Operations } from '@cluster/interface'
import {
  type AbortOptions,
  type ChangeOptions,
  type Clock,
  ClusterError,
  defaultPinOptions,
  type Pin,
} from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { replicationStatusOf } from './replication-status.ts'

/** Initial and maximum interval for polling the new pin, with exponential backoff. */
const POLL_MIN_MS = 50
const POLL_MAX_MS = 1_000
/**
 * For this long after the update, an error status of the new pin is ignored. Followers apply the update slightly later
 * than the leader. Until they do, they may report the status of an earlier pin with the same CID.
 */
const SETTLED_AFTER_MS = 3_000

interface Deps {
  readonly api: Pick<Operations, 'pinPath' | 'unpin' | 'status'>
  readonly clock: Clock
}

/**
 * Pins `path` with the options of the pin `from`, and unpins `from` once enough peers have pinned the new CID. If
 * pinning fails or the signal aborts, throws and leaves both CIDs in the pinset.
 */
export async function replacePin(
  { api, clock, limit }: Deps & { readonly limit: ChangeOptions },
  from: string,
  path: string,
  signal: AbortSignal,
): Promise<Pin> {
  const pin = await api.pinPath(path, { ...defaultPinOptions(), pinUpdate: from }, limit)
  // Updating a pin to its own CID changes nothing. A Go peer would unpin the CID in this case.
  if (pin.cid === from) return pin
  await untilHeld({ api, clock }, pin, { signal })
  await api.unpin(from, limit.by && { by: limit.by })
  return pin
}

async function untilHeld({ api, clock }: Deps, pin: Pin, options: AbortOptions): Promise<void> {
  const settledAt = clock.monotonic() + SETTLED_AFTER_MS
  for (let delayMs = POLL_MIN_MS; ; delayMs = Math.min(2 * delayMs, POLL_MAX_MS)) {
    options.signal?.throwIfAborted()
    const { isHeld, fault } = replicationStatusOf(pin, await api.status(pin.cid, options))
    if (isHeld) return
    if (fault !== undefined && clock.monotonic() >= settledAt) {
      const why = `${pin.cid} could not be pinned, and ${pin.pinUpdate} stays pinned: ${fault}`
      throw new ClusterError('IPFS_FAILED', { why })
    }
    await pause(clock, delayMs)
  }
}
