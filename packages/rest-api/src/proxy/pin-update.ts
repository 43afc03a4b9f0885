import {
  type AbortOptions,
  type Clock,
  type ClusterApi,
  ClusterError,
  defaultPinOptions,
  type Pin,
  type Requester,
  replicationStatusOf,
} from '@cluster/interface'
import { pause } from '@cluster/runtime'

/** Milliseconds between two checks of the new pin. Each pause is twice as long as the one before, up to a limit. */
const FIRST_LOOK_MS = 50
const LAST_LOOK_MS = 1_000
/**
 * For this time, a peer may still report the status from before the update: it receives the change a moment after the
 * leader.
 */
const SETTLED_AFTER_MS = 3_000

interface Deps {
  readonly api: ClusterApi
  readonly clock: Clock
  readonly by?: Requester
}

/**
 * Pins the content of `path` with the options of the pin of `from`. Removes the old pin when enough peers hold the new
 * one. If that fails, or if the signal fires, it throws, and both stay pinned.
 */
export async function replacePin(
  { api, clock, by }: Deps,
  from: string,
  path: string,
  signal: AbortSignal,
): Promise<Pin> {
  const asked = by && { by }
  const pin = await api.pinPath(path, { ...defaultPinOptions(), pinUpdate: from }, asked)
  // An update to the same CID changes nothing. In Go it would unpin the CID.
  if (pin.cid === from) return pin
  await untilHeld({ api, clock }, pin, { signal })
  await api.unpin(from, asked)
  return pin
}

async function untilHeld({ api, clock }: Deps, pin: Pin, options: AbortOptions): Promise<void> {
  const settledAt = clock.monotonic() + SETTLED_AFTER_MS
  for (let pauseMs = FIRST_LOOK_MS; ; pauseMs = Math.min(2 * pauseMs, LAST_LOOK_MS)) {
    options.signal?.throwIfAborted()
    const { isHeld, fault } = replicationStatusOf(pin, await api.status(pin.cid, options))
    if (isHeld) return
    if (fault !== undefined && clock.monotonic() >= settledAt) {
      const why = `${pin.cid} could not be pinned, and ${pin.pinUpdate} stays pinned: ${fault}`
      throw new ClusterError('IPFS_FAILED', { why })
    }
    await pause(clock, pauseMs)
  }
}
