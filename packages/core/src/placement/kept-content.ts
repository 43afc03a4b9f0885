/** Content that is kept for undo, and orphans. Neither is in the pinset, so no move takes them along. */

import {
  type AbortOptions,
  type BlockedPins,
  type CidText,
  errorText,
  type PeerId,
  type Pin,
  PinType,
  pinOf,
} from '@cluster/interface'
import { callOrDefault, HOLDINGS_MAX, ORPHANS_MAX } from '@cluster/peer-kit/rpc'
import { firstOrphans, sourcesOf } from '@cluster/replica'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import type { ObservedPin } from '../holdings/observed.ts'
import type { PlacementDeps } from './deps.ts'
import { PinTally } from './reconciler/blocked-pins.ts'

export interface KeptContent {
  readonly forUndo: BlockedPins
  readonly orphans: BlockedPins
  /** The number of pins whose other copies have not been read yet. */
  readonly reading: number
  /** Why the peer may have further orphans. */
  readonly doubt: string | undefined
}

interface KeptOptions extends AbortOptions {
  /** Counts only the copies that are intact. */
  readonly reads?: boolean
  /** How long to wait for the peer's scan for orphans, which cannot finish while its IPFS is down. */
  readonly scanTimeoutMs?: number
}

/** Finds the content that `peer` may keep, and that no other peer that stays has. */
export async function keptOnlyBy(
  deps: PlacementDeps,
  peer: PeerId,
  { reads = false, scanTimeoutMs = PEER_TIMEOUT_MS, ...options }: KeptOptions,
): Promise<KeptContent> {
  const { cids, doubt } = await orphansOf(deps, peer, scanTimeoutMs, options)
  const [forUndo, orphans] = [new PinTally(), new PinTally()]
  const onFailed = (pin: Pin) => {
    const period = deps.history.gracePeriods.getPinned(pin.cid)
    if (period !== undefined) {
      const until = period.until === 0 ? '' : ` until ${new Date(period.until).toISOString()}`
      forUndo.add(pin, `kept for the undo of ${period.operations.join(', ')}${until}`)
    } else if (cids.includes(pin.cid)) orphans.add(pin, 'an orphan: it may have been lost from the pinset')
  }
  async function* withOtherCopies(): AsyncGenerator<readonly ObservedPin[]> {
    for await (const pins of keptBy(deps, peer, cids, options)) {
      for (const pin of pins) if (pin.allocations.length === 0) onFailed(pin)
      yield pins
        .filter(({ allocations }) => allocations.length > 0)
        .map((pin) => ({ pin, replicas: new Map(pin.allocations.map((holder) => [holder, 'pinned'])) }))
    }
  }
  let reading = 0
  if (reads)
    reading = (await deps.replicas.keptContentReads.round(withOtherCopies(), { ...options, without: peer, onFailed }))
      .left
  else for await (const _ of withOtherCopies());
  return { forUndo: forUndo.result, orphans: orphans.result, reading, doubt }
}

async function orphansOf(
  { self, orphans, remote, isConnected, clock }: PlacementDeps,
  peer: PeerId,
  timeoutMs: number,
  options: AbortOptions,
): Promise<{ cids: readonly CidText[]; doubt?: string }> {
  if (peer !== self && !isConnected(peer)) return { cids: [] }
  try {
    const cids = await within(clock, timeoutMs, options, (to) =>
      peer === self ? firstOrphans(orphans, to) : callOrDefault(remote, 'orphans', peer, to),
    )
    const doubt = `it has ${ORPHANS_MAX} orphans or more, which is too many to check: \`pin import\` its orphans.txt, or remove them`
    return cids.length < ORPHANS_MAX ? { cids } : { cids, doubt }
  } catch (err) {
    options.signal?.throwIfAborted()
    return { cids: [], doubt: `it cannot list its orphans: ${errorText(err)}` }
  }
}

/** Yields what `peer` may keep, as pins that are allocated to the other peers that have them. */
async function* keptBy(
  deps: PlacementDeps,
  peer: PeerId,
  orphans: readonly CidText[],
  options: AbortOptions,
): AsyncGenerator<readonly Pin[]> {
  const { self, history, tracker, replicas } = deps
  const others = replicas.guard.staying(peer).filter((other) => !replicas.guard.sharesNode(other, peer))
  const sources = sourcesOf({ ...deps, members: () => others })
  const signal = options.signal ?? new AbortController().signal
  const silent = new Set<PeerId>()

  /** Returns undefined if the holder does not answer. */
  const heldBy = async (holder: PeerId, pins: readonly Pin[]): Promise<readonly Pin[] | undefined> => {
    if (pins.length === 0) return []
    if (silent.has(holder)) return undefined
    const cids = pins.map(({ cid }) => cid)
    try {
      const holdings = await (holder === self
        ? Promise.all(cids.map((cid) => tracker.holding(cid, options)))
        : sources.holdings(holder, cids, { signal }))
      return pins.filter(({ maxDepth }, i) => holdings[i] === 'pin' || (holdings[i] === 'root' && maxDepth === 0))
    } catch (err) {
      signal.throwIfAborted()
      deps.logger.debug('cannot find out what a peer keeps outside the pinset', { peer: holder, err })
      silent.add(holder)
      return undefined
    }
  }
  const located = async (pins: readonly Pin[]): Promise<readonly Pin[]> => {
    const held = await Promise.all(others.map((other) => heldBy(other, pins)))
    return pins.map((pin) => ({ ...pin, allocations: others.filter((_, i) => held[i]?.includes(pin)) }))
  }

  await history.flush()
  for await (const chunk of history.gracePeriods.listPinned(options)) {
    const pins = chunk.flatMap(([cid, { type, maxDepth }]) =>
      type === PinType.meta ? [] : { ...pinOf(cid), maxDepth },
    )
    for (const batch of batchesOf(pins)) yield await located((await heldBy(peer, batch)) ?? batch)
  }
  const rest = orphans.filter((cid) => history.gracePeriods.getPinned(cid) === undefined)
  for (const batch of batchesOf(rest.map((cid) => pinOf(cid)))) yield await located(batch)
}

function* batchesOf(pins: readonly Pin[]): Generator<readonly Pin[]> {
  for (let at = 0; at < pins.length; at += HOLDINGS_MAX) yield pins.slice(at, at + HOLDINGS_MAX)
}
