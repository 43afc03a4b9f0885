import type { AbortOptions, RestoredPin } from '@cluster/interface'
import { type Answers, type Content, isFound } from '../../holdings/inquiry.ts'
import type { BulkDeps } from '../deps.ts'

type Finding = Pick<RestoredPin, 'content' | 'contentNote'>
/** Returns one finding for each item. It is empty if a peer has the content. */
export type ContentCheck = (contents: readonly Content[]) => Promise<readonly Finding[]>

const NAMED_PEERS_MAX = 3

/** Finds out whether the peers still have the content that one undo restores. */
export function contentCheckOf(
  { self, holdings, peerNames }: Pick<BulkDeps, 'self' | 'holdings' | 'peerNames'>,
  options: { readonly namesPeers: boolean; readonly isDryRun?: boolean } & AbortOptions,
): ContentCheck {
  const inquiry = holdings.ask(options)
  const findingOf = (answers: Answers): Finding => {
    if (isFound(answers)) return {}
    const { unsupported, silent, root } = Object.groupBy(answers, ([, answer]) => answer)
    if (unsupported)
      return {
        content: 'unchecked',
        contentNote: 'the content was not checked: a peer that may have it does not support the check',
      }
    // The history does not record whether the content was ever fetched, so the note must not claim a loss.
    if (!silent)
      return { content: 'gone', contentNote: root ? 'no peer has all of the content' : 'no peer has the content' }
    const names = silent.map(([peer]) => peerNames.nameOf(peer) || peer)
    const who = options.namesPeers && names.length <= NAMED_PEERS_MAX ? names.join(', ') : 'some peers'
    return {
      content: 'unknown',
      contentNote: `the content may be gone: ${who} cannot be asked, and no other peer has it`,
    }
  }
  return async (contents) => {
    const others = holdings.verdicts.knownPeers().filter((peer) => peer !== self)
    return (await inquiry.read(contents, others, options.isDryRun ?? false)).map(findingOf)
  }
}
