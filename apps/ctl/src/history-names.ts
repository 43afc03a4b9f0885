/** Finds the entries of the history that a CID or a name stands for, whether or not the pin still exists. */

import type { HistoryEntry } from '@cluster/interface'
import { isCompleteCid } from '@cluster/interface'
import { ClientError } from './client-error.ts'
import type { Session } from './commands/base-command.ts'
import { resolveCid } from './pin-names.ts'

async function entriesNamed({ client }: Session, name: string, operation?: string): Promise<readonly HistoryEntry[]> {
  const found = await Array.fromAsync(client.history({ name, operation }))
  return found.filter(({ pin }) => pin.name === name)
}

/**
 * Returns the entries of the pins that had the name and, since that one may have been renamed, of the pin that has it
 * now. The newest comes first. Throws ClientError if the text is neither a CID nor a known name.
 */
export async function entriesOf(session: Session, text: string, operation?: string): Promise<readonly HistoryEntry[]> {
  const named = text === '' || isCompleteCid(text) ? [] : await entriesNamed(session, text, operation)
  const cid = await resolveCid(session, text, 'parsing cid (for an operation, use --operation)').catch(
    (err: unknown): undefined => {
      if (named.length === 0 || !(err instanceof ClientError)) throw err
    },
  )
  const ofCid = cid === undefined ? [] : await Array.fromAsync(session.client.history({ cid, operation }))
  if (named.length === 0) return ofCid
  const renamed = ofCid.filter(({ pin }) => pin.name !== text)
  return renamed.length === 0 ? named : [...named, ...renamed].sort((a, b) => b.time - a.time)
}
