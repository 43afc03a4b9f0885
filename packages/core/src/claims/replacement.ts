import {
  type AbortOptions,
  type ChangeOptions,
  type CidText,
  type Pin,
  successorOf,
  withSuccessor,
} from '@cluster/interface'
import { asOperation, assertWritable, logUnpinned, ownPin, readModifyWrite } from '@cluster/peer-kit'
import type { ExpiryDeps, WriteDeps } from './deps.ts'
import { pinCid, pinToUpdate, strongerOptionsOf, withFactors } from './pin.ts'
import { automaticUnpin, unpinRoot } from './unpin.ts'

/**
 * Pins `request` as the replacement of the old pin `from`. The new CID is stored in the old pin's metadata, so the
 * replacement survives a restart. `unpinReplaced` removes the old pin once enough peers have the new content.
 */
export async function replacePin(
  deps: WriteDeps,
  from: CidText,
  request: Pin,
  options: ChangeOptions = {},
): Promise<Pin> {
  const { state } = deps
  assertWritable(deps)
  // The new pin must have at least as many replicas as the old one, so read the old pin's latest version.
  await deps.policy.catchUp(options)
  const old = await pinToUpdate(deps, from)
  const requested = withFactors(deps, request)
  const existing = await ownPin(state, request.cid)
  const more = {
    ...requested,
    ...strongerOptionsOf({ ...old, maxDepth: requested.maxDepth, expireAt: requested.expireAt }, requested),
  }
  const least = existing === undefined ? more : { ...more, ...strongerOptionsOf(existing, more) }
  // Prefer the old pin's peers, which already have most of the new version's blocks.
  const pin = await pinCid(deps, { ...least, allocations: [], userAllocations: old.allocations }, options)
  if (pin.cid === from) return pin
  await readModifyWrite(
    deps,
    'logPin',
    async (to) => {
      await deps.policy.catchUp(to)
      const stored = await state.get(from)
      return stored && withSuccessor(stored, pin.cid)
    },
    asOperation(deps, 'replace', options),
  )
  return pin
}

/**
 * Removes each replaced pin once enough peers have pinned its replacement. Every peer runs this check. It is not left
 * to the peer closest to the CID, as pin expiry is, because that may be a Go peer, which would never remove the old
 * pin.
 */
export async function unpinReplaced(deps: ExpiryDeps, replaced: readonly Pin[], options: AbortOptions): Promise<void> {
  const { logger } = deps
  const order = oldestFirst(replaced)
  const canUnpin = new Map<CidText, boolean>()
  try {
    for (const pin of order.toReversed()) {
      const by = successorOf(pin) ?? ''
      canUnpin.set(pin.cid, canUnpin.get(by) || (await isReplicated(deps, by, options)))
    }
    // Unpin the oldest version first. A replaced pin is kept if its replacement is gone, so unpinning a newer version
    // first would leave the older version pinned.
    for (const pin of order) await settle(deps, pin, canUnpin.get(pin.cid) === true, options)
  } catch (err) {
    options.signal?.throwIfAborted()
    logger.error('cannot unpin replaced pins', { pins: replaced.length, err })
  }
}

async function isReplicated(deps: ExpiryDeps, cid: CidText, options: AbortOptions): Promise<boolean> {
  const pin = await ownPin(deps.state, cid)
  return pin !== undefined && deps.status.isReplicated(pin, options)
}

/**
 * Unpins a replaced pin if `canUnpin`. If its replacement has been unpinned, the old pin is kept and no longer counts
 * as replaced.
 */
async function settle(deps: WriteDeps, pin: Pin, canUnpin: boolean, options: AbortOptions): Promise<void> {
  const { state } = deps
  const { cid } = pin
  const by = successorOf(pin) ?? ''
  /**
   * Returns the old pin if its metadata still says that it is replaced by the CID `by`. If a user pins the old CID
   * again, that metadata is removed, and the CID stays pinned.
   */
  const marked = async (to: AbortOptions): Promise<Pin | undefined> => {
    await deps.policy.catchUp(to)
    const stored = await state.get(cid)
    return stored !== undefined && successorOf(stored) === by ? stored : undefined
  }
  if (canUnpin) {
    const isWanted = async (to: AbortOptions) => (await marked(to)) !== undefined
    await unpinRoot(deps, pin, automaticUnpin(deps, 'replace', { ...options, isWanted }))
    logUnpinned(deps, pin, { why: `replaced by ${by}` })
  } else if ((await ownPin(state, by)) === undefined) {
    await readModifyWrite(
      deps,
      'logPin',
      async (to) => {
        const stored = await marked(to)
        return stored && (await ownPin(state, by)) === undefined ? withSuccessor(stored, undefined) : undefined
      },
      options,
    )
  }
}

/** Sorts replaced pins so that each comes before its replacement. */
function oldestFirst(replaced: readonly Pin[]): readonly Pin[] {
  const pins = new Map(replaced.map((pin) => [pin.cid, pin]))
  const successors = new Set(replaced.map(successorOf))
  const order = new Set<Pin>()
  for (const first of replaced.filter(({ cid }) => !successors.has(cid))) {
    const seen = new Set<Pin>()
    for (
      let pin: Pin | undefined = first;
      pin !== undefined && !seen.has(pin);
      pin = pins.get(successorOf(pin) ?? '')
    ) {
      seen.add(pin)
      // Move the pin to the end, after every pin it replaced.
      order.delete(pin)
      order.add(pin)
    }
  }
  return [...order]
}
