import type { AbortOptions, PeerId, Pin } from '@cluster/interface'
import { pause, within } from '@cluster/runtime'
import { CidSet } from '../cid-set.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import { explainHere } from './explain.ts'
import { handoverOf } from './handover.ts'
import type { ClusterParts } from './parts.ts'
import { vacate } from './repinning.ts'

const ANSWER_LIMIT_MS = 10_000
/** Pause between two checks of whether the others have the pins. It is longer if a check takes longer. */
const LOOK_MS = 1_000
/** The status of so many pins is asked for at the same time. */
const AT_ONCE = 32

/** Counts of pins. `moved` have got another peer, `pending` are moved but not copied yet, and no peer can take `short`. */
export interface GivenAway {
  moved: number
  pending: number
  short: number
}

/** Gives the pins of a peer to others. With `waits` it ends only when the new peers hold the pins. */
export async function* givePinsAway(
  parts: ClusterParts,
  leaving: PeerId,
  { waits, ...options }: { waits: boolean } & AbortOptions,
): AsyncIterable<GivenAway> {
  const given = new CidSet()
  const progress: GivenAway = { moved: 0, pending: 0, short: 0 }
  for await (const { moved, short } of vacate(parts, leaving, options)) {
    for (const cid of moved) given.add(cid)
    progress.moved += moved.length
    progress.short += short
    progress.pending = progress.moved
    yield { ...progress }
  }
  if (!waits) return
  for await (const pending of copiesPending(parts, leaving, given, options)) yield { ...progress, pending }
  yield { ...progress, pending: 0 }
}

/**
 * Gives, again and again, how many pins the leaving peer still has to keep because others do not hold them yet. Ends at
 * none.
 */
async function* copiesPending(
  parts: ClusterParts,
  leaving: PeerId,
  given: CidSet,
  options: AbortOptions,
): AsyncIterable<number> {
  const { state, clock } = parts
  for (let left = given; left.size > 0; ) {
    const begunAt = clock.monotonic()
    const pending = new CidSet()
    for await (const chunk of state.list(options)) {
      const pins = chunk.filter(({ cid }) => left.has(cid))
      for (let i = 0; i < pins.length; i += AT_ONCE) {
        const look = async (pin: Pin) => {
          if (await isNeeded(parts, leaving, pin, options)) pending.add(pin.cid)
        }
        await Promise.all(pins.slice(i, i + AT_ONCE).map(look))
      }
    }
    if (pending.size === 0) return
    yield pending.size
    left = pending
    // Pause at least as long as the last pass took: reading a large pinset takes seconds.
    await pause(clock, Math.max(LOOK_MS, clock.monotonic() - begunAt), options.signal)
  }
}

/** Whether the leaving peer holds a pin that too few others hold. */
async function isNeeded(parts: ClusterParts, leaving: PeerId, pin: Pin, options: AbortOptions): Promise<boolean> {
  const { self, tracker, remote, clock } = parts
  const status: RemotePeers['status'] = (peer, cid, to) =>
    peer === self ? tracker.status(cid, to) : remote.status(peer, cid, to)
  const { held, needed } = await handoverOf({ status }, clock)(pin, options)
  if (held >= needed) return false
  const explain = (to: AbortOptions) =>
    leaving === self ? explainHere(parts, pin.cid, to) : remote.explain(leaving, pin.cid, to)
  // A Go peer does not answer this, and counts as holding the pin.
  const word = await within(clock, ANSWER_LIMIT_MS, options, explain).catch(() => undefined)
  options.signal?.throwIfAborted()
  return word?.ipfs !== 'unpinned'
}
