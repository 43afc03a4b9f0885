/** Content that is published by its CID. */

import { type GatewayInfo, nanosOf, type Share } from '@cluster/interface'
import { shareArchiveUrl, stopSharing } from '@cluster/rest-api/client'
import { ClientError } from '../client-error.ts'
import type { Session } from '../commands/base-command.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { shellWord } from '../format/shell.ts'
import { utcTime } from '../format/time.ts'
import { quoted } from '../pin-names.ts'
import { isUnknownRoute } from '../unknown-route.ts'
import { note } from './sites.ts'

export const SERVES_ALL = 'the gateway of the contacted peer serves every pin to anyone who knows its CID'
export const SERVES_ALL_FIX = 'set api.gateway.serve to "published"'

/** A Go peer has none. */
export const sharesIfAny = ({ client }: Session, cid?: string): Promise<readonly Share[]> =>
  client.shares({ cid }).catch((err: unknown) => {
    if (isUnknownRoute(err)) return []
    throw err
  })

/** Says how a share ends, and where a folder's archive is. */
export async function noteShare(
  session: Session,
  gateway: GatewayInfo,
  share: Pick<Share, 'cid' | 'name'>,
  isFolder: boolean,
) {
  const archive = isFolder ? shareArchiveUrl(gateway, share) : undefined
  if (archive !== undefined) note(`As an archive: ${escapeForTerminal(archive)}`)
  if (!gateway.isPublishedOnly) return
  const ends = (await sharesIfAny(session, share.cid)).map(({ expiresAt = Infinity }) => expiresAt)
  if (ends.length === 0) return
  const end = Math.max(...ends)
  const until = end < Infinity ? `${utcTime(nanosOf(end))} UTC, or until ` : ''
  note(`The link works until ${until}you run "sites rm ${escapeForTerminal(share.cid)}".`)
}

/** The shares with this name, CID or URL. */
export function sharesAt(text: string, shares: readonly Share[]): readonly Share[] {
  const url = /^https?:\/\//i.test(text) ? URL.parse(text) : null
  const cid = url ? (/^\/ipfs\/([^/]+)/.exec(url.pathname) ?? /^([^.]+)\.ipfs\./.exec(url.hostname))?.[1] : text
  return shares.filter((share) => share.cid === cid || (text !== '' && share.name === text))
}

/** The caller's own among the shares that `text` has selected. Throws ClientError if there are none. */
export function ownShares(text: string, shares: readonly Share[], caller: string): readonly Share[] {
  const own = shares.filter(({ account }) => account === caller)
  if (own.length > 0) return own
  const account = shares[0]?.account ?? ''
  throw new ClientError('', `${quoted(text)} is shared by another account. Fix: add --account ${shellWord(account)}`)
}

export async function removeShare({ client }: Session, gateway: GatewayInfo, share: Share): Promise<void> {
  await stopSharing(client, share.cid)
  const known = await client.shares({ cid: share.cid })
  if (known.length === 0 && (await client.link(share.cid)).isServed)
    note('warning: the link still works, because the same content is shared by someone else, or under another CID')
  for (const { account } of known)
    if (account !== share.account)
      note(`warning: the link still works, because the account ${quoted(account)} shares the same content`)
  if (gateway.url !== undefined && !gateway.isPublishedOnly)
    note(`warning: the link still works, because ${SERVES_ALL}. Fix: ${SERVES_ALL_FIX}`)
}
