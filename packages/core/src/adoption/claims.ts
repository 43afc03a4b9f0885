import type { AbortOptions, IpfsConnector } from '@cluster/interface'
import { CidSet } from '../cid-set.ts'
import type { PinLedger } from '../tracker/ledger.ts'

const WITH_NAME = { claimed: 'started', adopted: 'held' } as const

/**
 * On its first start, the tracker marks every allocated CID as `claimed`: an IPFS pin of that CID then counts as the
 * cluster's even without the cluster's pin name, since a Go peer may have created it. This function withdraws the claim
 * for each CID that has no unnamed pin in IPFS. Otherwise a user's later `ipfs pin add` would be mistaken for a cluster
 * pin.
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
      const claims = entries.filter(([, mark]) => mark === 'claimed' || mark === 'adopted')
      if (claims.length > 0 && !isListed) {
        // List all pins before the named ones. In the reverse order, a named pin that the tracker creates between the
        // two listings would be mistaken for an unnamed pin.
        for await (const { cid } of ipfs.pinLs(options)) pinned.add(cid)
        for await (const { cid } of ipfs.namedPins(options)) named.add(cid)
        isListed = true
      }
      const withdrawn = claims.filter(([cid]) => named.has(cid) || !pinned.has(cid))
      await Promise.all(
        withdrawn.map(async ([cid]) => {
          const mark = await ledger.get(cid)
          if (mark === 'claimed' || mark === 'adopted') await ledger.set(cid, WITH_NAME[mark])
        }),
      )
    }
  } finally {
    pinned.clear()
    named.clear()
  }
}
