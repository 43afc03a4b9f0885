import type { AbortOptions, CidText, StateReader } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'

/** For a request about one CID during the first sync. Throws NOT_SYNCED unless its pin, or the sync, arrives in time. */
export async function untilKnown(
  deps: { readonly policy: ConsensusPolicy; readonly state: StateReader },
  cid: CidText,
  options: AbortOptions = {},
): Promise<void> {
  if ((await deps.state.get(cid)) === undefined) await deps.policy.catchUp(options)
}
