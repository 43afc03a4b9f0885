import type { AbortOptions, IpfsConnector } from '@cluster/interface'
import { CidSet } from '../cid-set.ts'
import type { PinLedger } from '../tracker/ledger.ts'

const WITH_NAME = { claimed: 'started', adopted: 'held' } as const

/**
 * On its first start the tracker claims every allocated CID, in case a Go peer has pinned it without a name. This
 * withdraws the claims for which IPFS has no unnamed pin. Otherwise a user's later `ipfs pin add` would be mistaken for
 * the cluster's.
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
        // List in this order, so that a pin the tracker creates in between is not mistaken for an unnamed one.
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
