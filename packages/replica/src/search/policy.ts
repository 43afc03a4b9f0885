/** Decides whether IPFS may search the network for a pin or a path, which reveals its CIDs. */

import { type CidText, kindOf, PinKey, type ResolveNameOptions } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { editingAccountOf } from '@cluster/peer-kit'
import type { Refusal } from '../tracker/search-text.ts'
import { isMarked, type MarkDeps } from './mark.ts'

type SearchDeps = Pick<MarkDeps, 'state' | 'consensus'>

const RESTORE = 'start a peer that has the content, or add it again'

/** Returns why IPFS must not search for a pin, or undefined if it may. */
export async function searchRefusal(
  deps: SearchDeps & { readonly policy: Pick<ConsensusPolicy, 'mayWrite'> },
  cid: CidText,
): Promise<Refusal | undefined> {
  // The pin may have changed since the attempt began.
  const pin = await deps.state.get(cid)
  if (pin === undefined || kindOf(pin) !== 'content')
    return { cause: 'the content was created in this cluster', fix: RESTORE }
  if (await isMarked(deps, pin)) return undefined
  const account = editingAccountOf(pin)
  const flag = account === undefined ? '' : `--account ${account} `
  const where = deps.policy.mayWrite ? '' : ' on a peer that is not a follower'
  return {
    cause: `the content may be an upload, since the pin lacks ${PinKey.search}`,
    fix: RESTORE,
    override: `\`ipfs-cluster-ctl ${flag}pin edit ${cid} --metadata ${PinKey.search}=always\`${where}`,
  }
}

/** The options that let IPFS search for the directories of a path. Its root is a pin like any other, if it is pinned. */
export const pathSearch = (deps: SearchDeps): ResolveNameOptions => ({
  async maySearch(root) {
    const pin = await deps.state.get(root)
    return pin === undefined || isMarked(deps, pin)
  },
})
