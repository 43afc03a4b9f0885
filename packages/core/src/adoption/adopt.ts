import {
  type CidText,
  type IpfsConnector,
  IpfsPinStatus,
  type PeerId,
  type Pin,
  PinType,
  type StateReader,
} from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { CidSet } from '../cid-set.ts'
import { isPinMark, type PinLedger } from '../tracker/ledger.ts'
import { OwnPins } from '../tracker/own-pins.ts'
import { pinnedHere } from '../tracker/pinned-here.ts'
import type { FormerState } from './store.ts'

const PINS_PER_YIELD = 200

export interface AdoptDeps {
  readonly self: PeerId
  readonly state: Pick<StateReader, 'get'>
  readonly ledger: PinLedger
  readonly ipfs: Pick<IpfsConnector, 'ownerOf' | 'namedPins' | 'pinLs' | 'pinLsCid'>
}

export interface AdoptOptions {
  readonly former: FormerState | undefined
  /** Whether this cluster's log continues the history of the former pinset. */
  readonly isSameHistory: boolean
  readonly signal: AbortSignal
}

/**
 * - `retained`: allocated to other peers. The tracker unpins it once they confirm their replicas.
 * - `unpinned`: this cluster has unpinned it, and the tracker removes it.
 * - `orphan`: it may have been lost rather than unpinned. It gets no ledger entry, and stays pinned.
 */
export type Disposition = 'retained' | 'unpinned' | 'orphan'

interface Candidate {
  readonly cid: CidText
  readonly status: IpfsPinStatus
  /** `adopted` for a pin that may lack the cluster's name. */
  readonly mark: 'held' | 'adopted'
}

/** Finds cluster-created pins in IPFS that the ledger lacks, and records those that are safe to remove. */
export async function* adopt(
  deps: AdoptDeps,
  options: AdoptOptions,
): AsyncIterable<{ cid: CidText; disposition: Disposition }> {
  const { self, state, ledger } = deps
  const { former, isSameHistory } = options
  for await (const { cid, status, mark } of candidates(deps, options)) {
    const pin = await state.get(cid)
    if (pin !== undefined && pinnedHere(pin, self)) continue
    let disposition: Disposition = 'orphan'
    if (accountsFor(pin, status)) disposition = 'retained'
    else if (isSameHistory && accountsFor(await former?.get(cid), status)) disposition = 'unpinned'
    // Checked last, since the tracker may have started on this CID meanwhile.
    if ((await ledger.get(cid)) !== undefined) continue
    if (disposition !== 'orphan')
      await ledger.set(cid, disposition === 'unpinned' && pin !== undefined ? UNCONFIRMED[mark] : mark)
    yield { cid, disposition }
  }
}

/**
 * Whether a cluster pin accounts for an IPFS pin with this status. A meta pin holds nothing, a direct pin one block.
 */
const accountsFor = (pin: Pin | undefined, status: IpfsPinStatus): boolean =>
  pin !== undefined && pin.type !== PinType.meta && (pin.maxDepth === 0) === (status === IpfsPinStatus.direct)

/** Marks for a pin whose depth has since changed in the pinset: the old IPFS pin must not count as a replica. */
const UNCONFIRMED = { held: 'started', adopted: 'claimed' } as const

/** Yields, once each, the IPFS pins that belong to the cluster according to their name or to the former ledger. */
async function* candidates(deps: AdoptDeps, { former, signal }: AdoptOptions): AsyncIterable<Candidate> {
  const { state, ledger, ipfs } = deps
  const named = new CidSet()
  let seen = 0
  try {
    // Make no other IPFS request inside this loop: Kubo locks its pins while it lists them.
    const list = ipfs.ownerOf === undefined ? ipfs.pinLs({ signal }) : (ipfs.namedPins?.({ signal }) ?? [])
    for await (const { cid, status } of list) {
      named.add(cid)
      yield { cid, status, mark: 'held' }
      if (++seen % PINS_PER_YIELD === 0) await yieldToEventLoop()
    }
    if (former === undefined || ipfs.ownerOf === undefined) return
    const own = new OwnPins({ ledger: former.ledger, ipfs })
    for await (const entries of former.ledger.list({ signal })) {
      for (const [cid, mark] of entries) {
        if (!isPinMark(mark) || named.has(cid) || (await ledger.get(cid)) !== undefined) continue
        const pin = (await former.get(cid)) ?? (await state.get(cid))
        if (!(await own.has(cid, { signal }))) continue
        const status = await ipfs.pinLsCid({ cid, maxDepth: pin?.maxDepth === 0 ? 0 : -1 }, { signal })
        if (status === IpfsPinStatus.recursive || status === IpfsPinStatus.direct)
          yield { cid, status, mark: mark === 'claimed' || mark === 'adopted' ? 'adopted' : 'held' }
      }
    }
  } finally {
    named.clear()
  }
}
