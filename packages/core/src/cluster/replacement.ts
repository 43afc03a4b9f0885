import {
  type AbortOptions,
  type ChangeOptions,
  type CidText,
  type Pin,
  PinType,
  replicationStatusOf,
  successorOf,
  withSuccessor,
} from '@cluster/interface'
import { asOperation } from '../history/operation.ts'
import type { ClusterDeps } from './deps.ts'
import { tellUnpin } from './log-lines.ts'
import { catchUp, moreOf, pinCid, refuse, refuseFollower, storedPin, withFactors } from './pin.ts'
import { statusOfCid } from './status.ts'
import { unpinRoot } from './unpin.ts'

/**
 * Pins `request`, which replaces the pin of `from`. The old pin gets a mark in its metadata. `unpinReplaced` unpins it
 * when enough peers hold the new one, also after restarts.
 */
export async function replacePin(
  deps: ClusterDeps,
  from: CidText,
  request: Pin,
  options: ChangeOptions = {},
): Promise<Pin> {
  const { state, consensus } = deps
  refuseFollower(deps)
  // The new pin must not have fewer copies than the old one, so this peer has to know the newest state of that.
  await catchUp(deps, options)
  const old = await storedPin(deps, from, options)
  // Sharded content cannot be replaced: its root stands for pins of many shards.
  if (old.type !== PinType.data) throw refuse('this pin type cannot be updated')
  const asked = withFactors(deps, request)
  const existing = await state.get(request.cid)
  const more = { ...asked, ...moreOf({ ...old, maxDepth: asked.maxDepth, expireAt: asked.expireAt }, asked) }
  const least = existing === undefined ? more : { ...more, ...moreOf(existing, more) }
  // The peers of the old pin come first, since they have most of the new version already.
  const pin = await pinCid(deps, { ...least, allocations: [], userAllocations: old.allocations }, options)
  if (pin.cid === from) return pin
  await consensus.logPin(
    async (to) => {
      await catchUp(deps, to)
      const stored = await state.get(from)
      return stored && withSuccessor(stored, pin.cid)
    },
    asOperation(deps, 'replace', options),
  )
  return pin
}

/**
 * Unpins replaced pins if enough peers hold the new one. Every peer does this. If only the closest one did, pins whose
 * closest peer is a Go peer would stay.
 */
export async function unpinReplaced(deps: ClusterDeps, replaced: readonly Pin[], options: AbortOptions): Promise<void> {
  const { logger } = deps
  const order = oldestFirst(replaced)
  const mayGo = new Map<CidText, boolean>()
  try {
    for (const pin of order.toReversed()) {
      const by = successorOf(pin) ?? ''
      mayGo.set(pin.cid, mayGo.get(by) || (await isHeld(deps, by, options)))
    }
    // The oldest first. If the newer one went first, the older one would look as if its replacement had been given up.
    for (const pin of order) await settle(deps, pin, mayGo.get(pin.cid) === true, options)
  } catch (err) {
    options.signal?.throwIfAborted()
    logger.error('cannot unpin what was replaced', { pins: replaced.length, err })
  }
}

async function isHeld(deps: ClusterDeps, cid: CidText, options: AbortOptions): Promise<boolean> {
  const pin = await deps.state.get(cid)
  return pin !== undefined && replicationStatusOf(pin, await statusOfCid(deps, cid, options)).isHeld
}

/** Unpins a replaced pin if `mayGo`. If the pin that replaces it was unpinned, the old one loses its mark, and stays. */
async function settle(deps: ClusterDeps, pin: Pin, mayGo: boolean, options: AbortOptions): Promise<void> {
  const { state, consensus } = deps
  const { cid } = pin
  const by = successorOf(pin) ?? ''
  /** The old pin, if it still has its mark. If a user has pinned it again, the mark is gone, and it stays. */
  const marked = async (to: AbortOptions): Promise<Pin | undefined> => {
    await catchUp(deps, to)
    const stored = await state.get(cid)
    return stored !== undefined && successorOf(stored) === by ? stored : undefined
  }
  if (mayGo) {
    const isWanted = async (to: AbortOptions) => (await marked(to)) !== undefined
    await unpinRoot(deps, pin, { ...asOperation(deps, 'replace', options), isWanted })
    tellUnpin(deps, pin, { why: `replaced by ${by}` })
  } else if ((await state.get(by)) === undefined) {
    await consensus.logPin(async (to) => {
      const stored = await marked(to)
      return stored && (await state.get(by)) === undefined ? withSuccessor(stored, undefined) : undefined
    }, options)
  }
}

/** Sorts replaced pins so that each comes before the one that replaces it. */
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
      // Moves it behind everything that it has replaced.
      order.delete(pin)
      order.add(pin)
    }
  }
  return [...order]
}
