import type { AbortOptions, CidText, Clock, StateReader } from '@cluster/interface'
import { catchUp, type Reads } from './consensus.ts'

/** Whether the pinset of a peer without a leader says nothing yet about what is not pinned. */
export const isInFirstSync = ({ consensus }: { readonly consensus: Reads }): boolean =>
  consensus.sync?.isSynced === false && consensus.status().sync?.isFirstSync === true

/** For a request about one CID during the first sync. Throws NOT_SYNCED unless its pin, or the sync, arrives in time. */
export async function untilKnown(
  deps: { readonly consensus: Reads; readonly state: StateReader; readonly clock: Clock },
  cid: CidText,
  options: AbortOptions = {},
): Promise<void> {
  if ((await deps.state.get(cid)) === undefined) await catchUp(deps, options)
}
