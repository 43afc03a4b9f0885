import { scanHistory, targetOf } from '@cluster/accounts'
import type { AbortOptions, PinsetView } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { formerPin } from './entry.ts'
import type { History } from './history.ts'

/** Returns the CIDs whose absence from the pinset is explained by the history of pins or of requests. */
export async function removedCids(
  deps: { readonly history: History; readonly view: (options: AbortOptions) => Promise<PinsetView> },
  options: AbortOptions,
): Promise<CidSet> {
  const removed = new CidSet()
  for await (const chunk of deps.history.entries(options))
    for (const entry of chunk) if (entry.change === 'unpin') removed.add(formerPin(entry).cid)
  const view = await deps.view(options)
  try {
    for await (const chunk of view.accounts ? scanHistory(view.accounts.rows, {}, options) : [])
      for (const { former } of chunk) if (former.request !== undefined) removed.add(targetOf(former.request).cid)
  } finally {
    await view.close()
  }
  return removed
}
