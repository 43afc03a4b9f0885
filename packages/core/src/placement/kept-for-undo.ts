import { type AbortOptions, type BlockedPins, type PeerId, PinType, pinOf } from '@cluster/interface'
import type { GracePeriod } from '../history/grace-periods.ts'
import { sourcesOf } from '../peers/index.ts'
import { HOLDINGS_MAX } from '../tracker/holders.ts'
import type { PlacementDeps } from './deps.ts'
import { PinTally } from './reconciler/blocked-pins.ts'

type Held = readonly [cid: string, period: GracePeriod]

/**
 * Finds the unpinned content that `peer` may keep for undo, and that no other peer that stays has. It is not in the
 * pinset, so no move takes it along.
 */
export async function keptOnlyBy(deps: PlacementDeps, peer: PeerId, options: AbortOptions): Promise<BlockedPins> {
  const { self, history, tracker, replicas } = deps
  const others = replicas.guard.staying(peer).filter((other) => !replicas.guard.sharesNode(other, peer))
  const sources = sourcesOf({ ...deps, members: () => others })
  const signal = options.signal ?? new AbortController().signal
  const silent = new Set<PeerId>()

  /** Returns undefined if the holder does not answer. */
  const keptBy = async (holder: PeerId, held: readonly Held[]): Promise<readonly Held[] | undefined> => {
    if (held.length === 0) return []
    if (silent.has(holder)) return undefined
    const cids = held.map(([cid]) => cid)
    try {
      const holdings = await (holder === self
        ? Promise.all(cids.map((cid) => tracker.holding(cid, options)))
        : sources.holdings(holder, cids, { signal }))
      return held.filter(([, { maxDepth }], i) => holdings[i] === 'pin' || (holdings[i] === 'root' && maxDepth === 0))
    } catch (err) {
      signal.throwIfAborted()
      deps.logger.debug('cannot find out what a peer keeps for undo', { peer: holder, err })
      silent.add(holder)
      return undefined
    }
  }

  const found = new PinTally()
  await history.flush()
  for await (const chunk of history.gracePeriods.list(options)) {
    const stored = chunk.filter(([, { type }]) => type !== PinType.meta)
    for (let at = 0; at < stored.length; at += HOLDINGS_MAX) {
      const batch = stored.slice(at, at + HOLDINGS_MAX)
      let left = (await keptBy(peer, batch)) ?? batch
      for (const other of others) {
        const elsewhere = await keptBy(other, left)
        left = left.filter((held) => !elsewhere?.includes(held))
      }
      for (const [cid, period] of left) found.add(pinOf(cid), whyKept(period))
    }
  }
  return found.result
}

const whyKept = ({ operations, until }: GracePeriod): string =>
  `kept for the undo of ${operations.join(', ')}${until === 0 ? '' : ` until ${new Date(until).toISOString()}`}`
