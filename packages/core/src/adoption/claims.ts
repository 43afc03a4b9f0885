import type { AbortOptions, IpfsConnector, PeerId, StateReader } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import type { LedgerMark, PinLedger } from '../tracker/ledger.ts'
import { pinnedHere } from '../tracker/pinned-here.ts'

const WITH_NAME = new Map<LedgerMark, LedgerMark>([
  ['claimed', 'started'],
  ['adopted', 'held'],
  ['adopted-direct', 'held-direct'],
])
const WITHOUT_NAME = new Map([...WITH_NAME].map(([unnamed, named]) => [named, unnamed]))

/**
 * Without a leader, the tracker can start before the pinset has arrived, and then has nothing to claim. This function
 * makes up for that once the peer is synced. Call `withdrawClaims` afterwards.
 */
export async function claimLate(
  { self, state, ledger }: { self: PeerId; state: Pick<StateReader, 'list'>; ledger: PinLedger },
  options: AbortOptions,
): Promise<void> {
  for await (const pins of state.list(options)) {
    const wanted = pins.filter((pin) => pinnedHere(pin, self))
    await Promise.all(
      wanted.map(async ({ cid }) => {
        const claimed = WITHOUT_NAME.get((await ledger.get(cid)) ?? 'started')
        if (claimed !== undefined) await ledger.set(cid, claimed)
      }),
    )
  }
}

/**
 * On its first start, the tracker marks every allocated CID as `claimed`. An IPFS pin of such a CID belongs to the
 * cluster even if it has no name, since a Go peer may have created it. This function removes the mark from each CID
 * that has no unnamed pin in IPFS. Otherwise, if a user later ran `ipfs pin add` for that CID, the user's pin would be
 * mistaken for the cluster's.
 */
export async function withdrawClaims(
  { ledger, ipfs }: { ledger: PinLedger; ipfs: Pick<IpfsConnector, 'pinLs' | 'namedPins'> },
  options: AbortOptions,
): Promise<void> {
  if (ipfs.namedPins === undefined) return
  const [pinned, named] = [new CidSet(), new CidSet()]
  let isListed = false
  try {
    for await (const entries of ledger.list(options)) {
      const claims = entries.filter(([, mark]) => WITH_NAME.has(mark))
      if (claims.length > 0 && !isListed) {
        // First list all pins, and then the named pins. The tracker may create a named pin between the two listings. In
        // the reverse order, that pin would be mistaken for an unnamed one.
        for await (const { cid } of ipfs.pinLs(options)) pinned.add(cid)
        for await (const { cid } of ipfs.namedPins(options)) named.add(cid)
        isListed = true
      }
      const withdrawn = claims.filter(([cid]) => named.has(cid) || !pinned.has(cid))
      await Promise.all(
        withdrawn.map(async ([cid]) => {
          const mark = await ledger.get(cid)
          const unclaimed = mark && WITH_NAME.get(mark)
          if (unclaimed !== undefined) await ledger.set(cid, unclaimed)
        }),
      )
    }
  } finally {
    pinned.clear()
    named.clear()
  }
}
