/** Decides whether IPFS may search the network for a pin, which reveals its CIDs. */

import { type CidText, kindOf, PinKey } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { editingAccountOf, isMarked, type MarkDeps } from '@cluster/peer-kit'
import type { Refusal } from './search-text.ts'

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
