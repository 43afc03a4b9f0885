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
import { ORPHANS_MAX } from '@cluster/peer-kit/rpc'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import type { ObservedPin } from '../holdings/observed.ts'
import type { PlacementDeps } from './deps.ts'
import { PinTally } from './reconciler/blocked-pins.ts'

export interface KeptContent {
  readonly forUndo: BlockedPins
  readonly orphans: BlockedPins
  /** The number of pins whose other copies have not been read yet. */
  readonly reading: number
  /** Why each of these peers may have further orphans. */
  readonly doubts: ReadonlyMap<PeerId, string>
}

interface KeptOptions extends AbortOptions {
  /** Counts only the copies that are intact. */
  readonly reads?: boolean
  /** How long to wait for the peer's scan for orphans, which cannot finish while its IPFS is down. */
  readonly scanTimeoutMs?: number
}

/** Finds the content that the departing `peers` may keep, and that no other peer that stays has. */
export async function keptOnlyBy(
  deps: PlacementDeps,
  peers: readonly [PeerId, ...PeerId[]],
  { reads = false, scanTimeoutMs = PEER_TIMEOUT_MS, ...options }: KeptOptions,
): Promise<KeptContent> {
  const scans = await Promise.all(
    peers.map(async (peer) => ({ peer, ...(await orphansOf(deps, peer, scanTimeoutMs, options)) })),
  )
  const cids = new Set(scans.flatMap((scan) => scan.cids))
  const doubts = new Map(scans.flatMap(({ peer, doubt }) => (doubt === undefined ? [] : [[peer, doubt]])))
  const [forUndo, orphans] = [new PinTally(), new PinTally()]
  const onFailed = (pin: Pin) => {
    const period = deps.history.gracePeriods.getPinned(pin.cid)
    if (period !== undefined) {
      const until = period.until === 0 ? '' : ` until ${new Date(period.until).toISOString()}`
      forUndo.add(pin, `kept for the undo of ${period.operations.join(', ')}${until}`)
    } else if (cids.has(pin.cid)) orphans.add(pin, 'an orphan: it may have been lost from the pinset')
  }
  async function* withOtherCopies(): AsyncGenerator<readonly ObservedPin[]> {
    for await (const pins of keptBy(deps, peers, [...cids], options)) {
      for (const pin of pins) if (pin.allocations.length === 0) onFailed(pin)
      yield pins
        .filter(({ allocations }) => allocations.length > 0)
        .map((pin) => ({ pin, replicas: new Map(pin.allocations.map((holder) => [holder, 'pinned'])) }))
    }
  }
  const [without, ...dropping] = peers
  let reading = 0
  if (reads)
    reading = (
      await deps.holdings.keptContentReads.round(withOtherCopies(), { ...options, without, dropping, onFailed })
    ).left
  else for await (const _ of withOtherCopies());
  return { forUndo: forUndo.result, orphans: orphans.result, reading, doubts }
}

async function orphansOf(
  { self, holdings, isConnected, clock }: PlacementDeps,
  peer: PeerId,
  timeoutMs: number,
  options: AbortOptions,
): Promise<{ cids: readonly CidText[]; doubt?: string }> {
  if (peer !== self && !isConnected(peer)) return { cids: [] }
  try {
    const cids = await within(clock, timeoutMs, options, (to) => holdings.probe.orphans(peer, to))
    const doubt = `it has ${ORPHANS_MAX} orphans or more, which is too many to check: \`pin import\` its orphans.txt, or remove them`
    return cids.length < ORPHANS_MAX ? { cids } : { cids, doubt }
  } catch (err) {
    options.signal?.throwIfAborted()
    return { cids: [], doubt: `it cannot list its orphans: ${errorText(err)}` }
  }
}

/** Yields what `peers` may keep, as pins that are allocated to the other peers that have them. */
async function* keptBy(
  deps: PlacementDeps,
  peers: readonly PeerId[],
  orphans: readonly CidText[],
  options: AbortOptions,
): AsyncGenerator<readonly Pin[]> {
  const { history, holdings } = deps
  const { guard } = holdings
  const others = guard
    .staying()
    .filter((other) =>
      peers.every((peer) => other !== peer && guard.standsIn(other, peer) && !guard.sharesNode(other, peer)),
    )
  const inquiry = holdings.ask(options)
  const has = ({ maxDepth }: Pin, answer: string | undefined) =>
    answer === 'pin' || (answer === 'root' && maxDepth === 0)
  const located = async (pins: readonly Pin[]): Promise<readonly Pin[]> => {
    const answers = await inquiry.stored(pins, others)
    return pins.map((pin, i) => ({ ...pin, allocations: others.filter((other) => has(pin, answers[i]?.get(other))) }))
  }

  await history.flush()
  for await (const chunk of history.gracePeriods.listPinned(options)) {
    const pins = chunk.flatMap(([cid, { type, maxDepth }]) =>
      type === PinType.meta ? [] : { ...pinOf(cid), maxDepth },
    )
    const answers = await inquiry.stored(pins, peers)
    const mayKeep = (pin: Pin, answer: string | undefined) => answer === 'silent' || has(pin, answer)
    yield await located(pins.filter((pin, i) => peers.some((peer) => mayKeep(pin, answers[i]?.get(peer)))))
  }
  const rest = orphans.filter((cid) => history.gracePeriods.getPinned(cid) === undefined)
  yield await located(rest.map((cid) => pinOf(cid)))
}
