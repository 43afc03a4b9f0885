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

const PINS_IN_A_TURN = 200

export interface AdoptDeps {
  readonly self: PeerId
  readonly state: Pick<StateReader, 'get'>
  readonly ledger: PinLedger
  readonly ipfs: Pick<IpfsConnector, 'ownerOf' | 'namedPins' | 'pinLs' | 'pinLsCid'>
}

export interface AdoptOptions {
  readonly former: FormerState | undefined
  /** Whether this cluster has continued from the former pinset. */
  readonly isSameHistory: boolean
  readonly signal: AbortSignal
}

/**
 * - `retained`: allocated to other peers. The tracker drops it when those confirm their replicas.
 * - `unpinned`: this cluster has unpinned it, and the tracker removes it.
 * - `orphan`: it may have been lost rather than unpinned. It gets no ledger entry, and stays.
 */
export type Fate = 'retained' | 'unpinned' | 'orphan'

interface Candidate {
  readonly cid: CidText
  readonly status: IpfsPinStatus
  /** `adopted` for a pin that may lack the cluster's name. */
  readonly mark: 'held' | 'adopted'
}

/** Finds the pins that a cluster has made in IPFS and the ledger lacks, and enters those that can be removed safely. */
export async function* adopt(deps: AdoptDeps, options: AdoptOptions): AsyncIterable<{ cid: CidText; fate: Fate }> {
  const { self, state, ledger } = deps
  const { former, isSameHistory } = options
  for await (const { cid, status, mark } of candidates(deps, options)) {
    const pin = await state.get(cid)
    if (pin !== undefined && pinnedHere(pin, self)) continue
    let fate: Fate = 'orphan'
    if (asksFor(pin, status)) fate = 'retained'
    else if (isSameHistory && asksFor(await former?.get(cid), status)) fate = 'unpinned'
    // Last, since the tracker may have begun with this CID meanwhile.
    if ((await ledger.get(cid)) !== undefined) continue
    if (fate !== 'orphan') await ledger.set(cid, fate === 'unpinned' && pin !== undefined ? UNCONFIRMED[mark] : mark)
    yield { cid, fate }
  }
}

/** Whether a pin of the pinset stands for such a pin in IPFS. A meta pin holds nothing, and a direct pin one block. */
const asksFor = (pin: Pin | undefined, status: IpfsPinStatus): boolean =>
  pin !== undefined && pin.type !== PinType.meta && (pin.maxDepth === 0) === (status === IpfsPinStatus.direct)

/** For a pin that the pinset has in another depth by now: it must not count as a replica of that. */
const UNCONFIRMED = { held: 'started', adopted: 'claimed' } as const

/** The pins of IPFS that are the cluster's by their name, or by the former ledger. Each comes once. */
async function* candidates(deps: AdoptDeps, { former, signal }: AdoptOptions): AsyncIterable<Candidate> {
  const { state, ledger, ipfs } = deps
  const named = new CidSet()
  let seen = 0
  try {
    // IPFS is asked nothing else meanwhile: Kubo locks its pins while it lists them.
    const list = ipfs.ownerOf === undefined ? ipfs.pinLs({ signal }) : (ipfs.namedPins?.({ signal }) ?? [])
    for await (const { cid, status } of list) {
      named.add(cid)
      yield { cid, status, mark: 'held' }
      if (++seen % PINS_IN_A_TURN === 0) await yieldToEventLoop()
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
