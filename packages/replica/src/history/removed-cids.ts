import { scanHistory, targetOf } from '@cluster/accounts'
import type { AbortOptions, CidText, PinsetView } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import type { Ledger } from '../tracker/ledger.ts'
import { formerPin } from './entry.ts'
import type { History } from './history.ts'

interface Deps {
  readonly history: History
  readonly ledger: Ledger
  readonly view: (options: AbortOptions) => Promise<PinsetView>
}

/**
 * Returns the CIDs whose absence from the pinset is explained by the history of pins or of requests. A removal does not
 * explain it if the CID was pinned again later.
 */
export async function removedCids(deps: Deps, options: AbortOptions): Promise<CidSet> {
  const removed = new CidSet()
  const add = (cid: CidText, index: number) => deps.ledger.isRequestedAfter(cid, index) || removed.add(cid)
  for await (const chunk of deps.history.entries(options))
    for (const entry of chunk) if (entry.change === 'unpin') add(formerPin(entry).cid, entry.index)
  const view = await deps.view(options)
  try {
    for await (const chunk of view.accounts ? scanHistory(view.accounts.rows, {}, options) : [])
      for (const { former, index } of chunk) if (former.request !== undefined) add(targetOf(former.request).cid, index)
  } finally {
    await view.close()
  }
  return removed
}
