import type { AbortOptions } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { CidSet } from '@cluster/pinset'
import type { Ledger } from '../tracker/ledger.ts'

/**
 * On its first start, the tracker presumes that it owns the CIDs of Go's pins. An IPFS pin of such a CID belongs to the
 * cluster even if it has no name, since a Go peer may have created it. This function withdraws the presumption of each CID
 * that has no unnamed pin in IPFS. Otherwise, if a user later ran `ipfs pin add` for that CID, the user's pin would be
 * mistaken for the cluster's.
 */
export async function withdrawPresumptions(
  { ledger, ipfs }: { ledger: Ledger; ipfs: Pick<IpfsPort, 'pinLs' | 'namedPins' | 'namesPins'> },
  options: AbortOptions,
): Promise<void> {
  if (!ipfs.namesPins()) return
  const [pinned, named] = [new CidSet(), new CidSet()]
  let isListed = false
  try {
    for await (const presumptions of ledger.list(({ isAdopted }) => isAdopted, options)) {
      if (presumptions.length > 0 && !isListed) {
        // First list all pins, and then the named pins. The tracker may create a named pin between the two listings. In
        // the reverse order, that pin would be mistaken for an unnamed one.
        for await (const { cid } of ipfs.pinLs(options)) pinned.add(cid)
        for await (const { cid } of ipfs.namedPins(options)) named.add(cid)
        isListed = true
      }
      const withdrawn = presumptions.filter(([cid]) => named.has(cid) || !pinned.has(cid))
      await Promise.all(withdrawn.map(([cid]) => ledger.withdrawPresumption(cid)))
    }
  } finally {
    pinned.clear()
    named.clear()
  }
}
