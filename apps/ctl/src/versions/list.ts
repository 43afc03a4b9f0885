/** The versions of a name that have content to read. */

import { dateOf, type NameHolder } from '@cluster/accounts/versions'
import { type CidText, isIncompleteVersion, PinKey, type PinRequest, pinMarks } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { escapeForTerminal } from '../format/escape.ts'
import { shellWord } from '../format/shell.ts'
import { exactTime } from '../format/time.ts'

export type Version = Pick<PinRequest, 'cid' | 'createdAt' | 'metadata' | 'status'>
type Pins = { readonly pins: readonly NameHolder[] }

/** An administrator's pin that got its name without `--keep` counts as a version too. */
export const versionOf = ({ cid, addedAt, date, request }: NameHolder): Version =>
  request ?? { cid, createdAt: addedAt, metadata: { [PinKey.dates]: `${date}` }, status: 'pinned' }

/** Newest first. As in `pinToRead`, a version from a followed path counts once it is pinned. */
export const versionsOf = ({ pins }: Pins): readonly Version[] =>
  pins
    .map(versionOf)
    .filter((each) => (pinMarks(each).resolvedFrom ? each.status === 'pinned' : each.status !== 'failed'))

export const versionText = (version: Version): string =>
  `${escapeForTerminal(version.cid)} of ${exactTime(dateOf(version))}`

/** Names the last complete version before an incomplete one, or else the first after it. */
export function warnIfIncomplete(subject: string, version: Version, named: Pins): void {
  if (!isIncompleteVersion(version)) return
  const complete = versionsOf(named).filter((each) => each.status === 'pinned' && !isIncompleteVersion(each))
  const last = complete.find(({ createdAt }) => createdAt <= version.createdAt)
  const near = last ?? complete.at(-1)
  const other = near === undefined ? '' : `; the ${last ? 'last' : 'next'} complete one is ${versionText(near)}`
  process.stderr.write(`warning: ${subject} is incomplete${other}\n`)
}

/** Whether a path exists. Throws RestError if the peer cannot tell. Only a download has an error code for that. */
export async function hasPath(client: RestClient, cid: CidText, below: string): Promise<boolean> {
  try {
    for await (const _ of client.download(`/ipfs/${cid}${below}`, { format: 'raw' }));
    return true
  } catch (err) {
    if (err instanceof RestError && err.code === 'PATH_NOT_FOUND') return false
    throw err
  }
}

/** A command line for the user to paste. `account` is the value of `--account`. */
export const commandLine = (command: string, account: string | undefined, ...words: readonly string[]): string =>
  ['ipfs-cluster-ctl', command, ...(account === undefined ? [] : ['--account', account]), ...words]
    .map(shellWord)
    .join(' ')
