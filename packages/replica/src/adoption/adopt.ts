import { type CidText, IpfsPinStatus, type PeerId, type Pin, PinType, type StateReader } from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { CidSet } from '@cluster/pinset'
import { yieldToEventLoop } from '@cluster/runtime'
import type { GracePeriods } from '../tracker/deps.ts'
import { type GoConfig, isGoPin } from '../tracker/go-pins.ts'
import { isPin, Ledger } from '../tracker/ledger.ts'
import type { AdoptionStage, FormerState } from './store.ts'

const PINS_PER_YIELD = 200

export interface AdoptDeps extends GoConfig {
  readonly self: PeerId
  readonly state: Pick<StateReader, 'get'>
  readonly ledger: Ledger
  readonly grace: Pick<GracePeriods, 'formerPin'>
  readonly ipfs: Pick<IpfsPort, 'mayHaveUnnamedPins' | 'ownerOf' | 'namedPins' | 'pinLs' | 'pinLsCid'>
}

export interface AdoptOptions {
  readonly former: FormerState | undefined
  /**
   * Whether the current cluster once had exactly the pinset that this peer had before it was removed or reset with
   * `state cleanup`. If so, a pin that has disappeared from the pinset since then was unpinned on purpose, not lost.
   */
  readonly isSameHistory: boolean
  readonly stage: AdoptionStage
  readonly signal: AbortSignal
}

/**
 * What happens to a pin that the cluster created in IPFS earlier, and that is no longer allocated to this peer.
 * - `retained`: it is allocated to other peers. The tracker unpins it once those peers confirm their replicas.
 * - `unpinned`: this cluster has removed it from the pinset, so the tracker unpins it in IPFS. If the CID is now
 * pinned in the other mode, the tracker first waits for the allocated peers.
 * - `orphan`: it is not in the pinset, but may have been lost rather than unpinned. It is not recorded, and stays
 * pinned.
 */
export type Disposition = 'retained' | 'unpinned' | 'orphan'

interface Candidate {
  readonly cid: CidText
  readonly status: IpfsPinStatus
  /** The pin may lack the name that the cluster gives to its pins in IPFS. */
  readonly isAdopted: boolean
}

/**
 * Finds the IPFS pins that the cluster created, but that are missing from this peer's ledger (its record of such pins).
 * A pin that is found is added to the ledger if the tracker can safely unpin it.
 */
export async function* adopt(
  deps: AdoptDeps,
  options: AdoptOptions,
): AsyncIterable<{ cid: CidText; disposition: Disposition }> {
  const { self, state, ledger } = deps
  const { former, isSameHistory, stage } = options
  // IPFS lists a snapshot, so the tracker may remove both a listed pin and its entry meanwhile.
  using forgotten = ledger.watchForgotten()
  for await (const { cid, status, isAdopted } of candidates(deps, options)) {
    const pin = await state.get(cid)
    if (pin !== undefined && pinnedHere(pin, self)) continue
    let disposition: Disposition = 'orphan'
    if (accountsFor(pin, status)) disposition = 'retained'
    else if (isSameHistory && accountsFor(await former?.get(cid), status)) disposition = 'unpinned'
    // If a complete ledger lacks a pin that the cluster still needs, it is that of another peer on the same daemon.
    if (stage === 'done' && (disposition !== 'orphan' || deps.grace.formerPin(cid) !== undefined)) continue
    // Skip CIDs that are already recorded. This is checked last, since the tracker may have recorded the CID meanwhile.
    if ((await ledger.get(cid)) !== undefined || forgotten.has(cid)) continue
    const isDirect = status === IpfsPinStatus.direct
    if (disposition !== 'orphan') await ledger.set(cid, { state: 'pinned', isAdopted, isDirect })
    yield { cid, disposition }
  }
}

/**
 * Whether the pinset entry `pin` would create an IPFS pin of the type `status` (direct or recursive). Always false for
 * a meta pin, which is never pinned in IPFS.
 */
const accountsFor = (pin: Pin | undefined, status: IpfsPinStatus): boolean =>
  pin !== undefined && pin.type !== PinType.meta && (pin.maxDepth === 0) === (status === IpfsPinStatus.direct)

/**
 * Yields each IPFS pin that the cluster created, without duplicates. Such a pin is recognized by its name in IPFS, or
 * by an entry in this peer's old ledger. That ledger lists the IPFS pins that the peer had created before it was
 * removed or reset with `state cleanup`.
 */
async function* candidates(deps: AdoptDeps, { former, stage, signal }: AdoptOptions): AsyncIterable<Candidate> {
  const { ipfs } = deps
  const named = new CidSet()
  let seen = 0
  try {
    // Make no other IPFS request inside this loop: Kubo locks its pins while it lists them.
    for await (const { cid, status } of ipfs.namedPins({ signal })) {
      named.add(cid)
      yield { cid, status, isAdopted: false }
      if (++seen % PINS_PER_YIELD === 0) await yieldToEventLoop()
    }
    if (former !== undefined && ipfs.mayHaveUnnamedPins()) yield* formerCandidates(deps, former, named, signal)
    if (stage === 'former' && deps.goStoppedAt !== undefined) yield* goCandidates(deps, named, signal)
  } finally {
    named.clear()
  }
}

/**
 * Yields the IPFS pins of CIDs from Go's pinset. Some may have been allocated to other peers when the Go peer was
 * removed, too late for it to unpin them. The tracker checks that a pin has no name before it removes it.
 */
async function* goCandidates(deps: AdoptDeps, named: CidSet, signal: AbortSignal): AsyncIterable<Candidate> {
  let seen = 0
  for await (const { cid, status } of deps.ipfs.pinLs({ signal })) {
    const pin = named.has(cid) ? undefined : await deps.state.get(cid)
    if (pin !== undefined && accountsFor(pin, status) && isGoPin(pin, deps)) yield { cid, status, isAdopted: true }
    if (++seen % PINS_PER_YIELD === 0) await yieldToEventLoop()
  }
}

/** Yields the pins in the old ledger that IPFS still has, except those that are `named` or in the current ledger. */
async function* formerCandidates(
  { state, ledger, ipfs }: AdoptDeps,
  former: FormerState,
  named: CidSet,
  signal: AbortSignal,
): AsyncIterable<Candidate> {
  const formerLedger = new Ledger(former.ledger)
  for await (const entries of formerLedger.list(isPin, { signal })) {
    for (const [cid, { isAdopted }] of entries) {
      if (named.has(cid) || (await ledger.get(cid)) !== undefined) continue
      const pin = (await former.get(cid)) ?? (await state.get(cid))
      if (!(await formerLedger.ownsPin(ipfs, cid, { signal }))) continue
      const status = await ipfs.pinLsCid({ cid, maxDepth: pin?.maxDepth === 0 ? 0 : -1 }, { signal })
      if (status === IpfsPinStatus.recursive || status === IpfsPinStatus.direct) yield { cid, status, isAdopted }
    }
  }
}
