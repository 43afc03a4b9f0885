import type { AbortOptions, IpfsConnector } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { isUnnamedMark, type PinLedger } from '../tracker/ledger.ts'
import { OwnPins } from '../tracker/own-pins.ts'

/**
 * On its first start, the tracker marks the CIDs of Go's pins as `claimed`. An IPFS pin of such a CID belongs to the
 * cluster even if it has no name, since a Go peer may have created it. This function removes the mark from each CID
 * that has no unnamed pin in IPFS. Otherwise, if a user later ran `ipfs pin add` for that CID, the user's pin would be
 * mistaken for the cluster's.
 */
export async function withdrawClaims(
  { ledger, ipfs }: { ledger: PinLedger; ipfs: Pick<IpfsConnector, 'pinLs' | 'namedPins' | 'ownerOf'> },
  options: AbortOptions,
): Promise<void> {
  if (ipfs.namedPins === undefined) return
  const [pinned, named] = [new CidSet(), new CidSet()]
  const own = new OwnPins({ ledger, ipfs })
  let isListed = false
  try {
    for await (const entries of ledger.list(options)) {
      const claims = entries.filter(([, mark]) => isUnnamedMark(mark))
      if (claims.length > 0 && !isListed) {
        // First list all pins, and then the named pins. The tracker may create a named pin between the two listings. In
        // the reverse order, that pin would be mistaken for an unnamed one.
        for await (const { cid } of ipfs.pinLs(options)) pinned.add(cid)
        for await (const { cid } of ipfs.namedPins(options)) named.add(cid)
        isListed = true
      }
      const withdrawn = claims.filter(([cid]) => named.has(cid) || !pinned.has(cid))
      await Promise.all(withdrawn.map(([cid]) => own.withdrawClaim(cid)))
    }
  } finally {
    pinned.clear()
    named.clear()
  }
}
