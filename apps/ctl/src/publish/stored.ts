/** Checks stored content before it becomes public. */

import { posix } from 'node:path'
import { asksForPassword, HEADERS_BYTES_MAX } from '@cluster/gateway/headers'
import { type CidText, errorText } from '@cluster/interface'
import { RestError, type Review, reviewContent } from '@cluster/rest-api/client'
import { ClientError } from '../client-error.ts'
import type { Session } from '../commands/base-command.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { quoted, requestsIfAny, resolveContent } from '../pin-names.ts'
import { unlessGone } from '../unless-gone.ts'
import { note, sitesOf } from './sites.ts'

/** A version may not have been fetched yet, and the search for it can take minutes. */
const REVIEW_MS = 30_000

export interface StoredContent {
  readonly cid: CidText
  /** The name of the file or folder. Empty if it has none. */
  readonly name: string
  readonly isFolder: boolean
  /** False if the content is inside a pin. */
  readonly isPin: boolean
}

function refuseIfNeeded(what: string, { refusal }: Review): void {
  if (refusal !== undefined)
    throw new ClientError('', `nothing was published: ${quoted(what)} ${escapeForTerminal(refusal)}`)
}

/** Throws ClientError if a directory asks for a password that its site would not ask for. */
async function refusePassword({ client }: Session, name: string, path: string): Promise<void> {
  const chunks = await Array.fromAsync(client.cat(`${path}/_headers`, { length: HEADERS_BYTES_MAX + 1 })).catch(
    (err: unknown) => {
      if (err instanceof RestError && (err.code === 'PATH_NOT_FOUND' || err.code === 'BAD_REQUEST')) return []
      throw err
    },
  )
  if (asksForPassword(Buffer.concat(chunks)))
    throw new ClientError(
      '',
      `nothing was published: _headers in ${quoted(name)} has Basic-Auth, but the gateway would serve it without a password. Fix: publish a copy without that line and without the private files`,
    )
}

/** Finds and checks the content of a name, a CID or a path below one. Throws ClientError. */
export async function storedContent(session: Session, text: string, allowsHidden: boolean): Promise<StoredContent> {
  const { client } = session
  const missing = (why: string) => new ClientError(`reading ${quoted(text)}`, `no such file or directory, and ${why}`)
  const { path, named } = await resolveContent(session, text).catch((err: unknown) => {
    throw err instanceof ClientError ? missing(err.message) : err
  })
  const [namespace, root = '', ...below] = path.split('/').filter(Boolean)
  const pin = namespace === 'ipfs' ? await client.allocation(root).catch(unlessGone) : undefined
  if (pin === undefined) throw missing('no pin has that CID')
  if (pin.mode === 'direct')
    throw new ClientError('', `only the root block of ${quoted(text)} is pinned. Fix: pin all of it with "pin add"`)
  const name = below.length > 0 ? posix.basename(path) : (named?.name ?? pin.name)
  const review = await reviewContent(client, { path, name })
  refuseIfNeeded(text, review)
  if (review.hidden !== undefined && !allowsHidden)
    throw new ClientError(
      '',
      `nothing was published: ${quoted(text)} has hidden entries: ${escapeForTerminal(review.hidden)}. Fix: publish them too with --hidden, or publish the folder from the disk, which leaves them out`,
    )
  const { isFolder } = review
  if (isFolder) await refusePassword(session, text, path)
  return below.length === 0
    ? { cid: root, name, isFolder, isPin: true }
    : { cid: review.cid, name, isFolder, isPin: false }
}

/** For content that is about to be served as the site `name`: refuses secrets, and names what is hidden or unchecked. */
export async function reviewVersion(session: Session, name: string, path: string): Promise<void> {
  const signal = AbortSignal.timeout(REVIEW_MS)
  let review: Review
  try {
    review = await reviewContent(session.client, { path, name: '' }, { signal })
  } catch (err) {
    if (!(err instanceof RestError) && !signal.aborted) throw err
    return note(`warning: ${quoted(name)} was not checked for hidden files: ${escapeForTerminal(errorText(err))}`)
  }
  refuseIfNeeded(name, review)
  if (review.isFolder) await refusePassword(session, name, path)
  if (review.hidden !== undefined)
    note(`warning: the site serves the hidden entries of ${quoted(name)}: ${escapeForTerminal(review.hidden)}`)
}

/** Like `reviewVersion`, if the named pin has a site. The token may lack the scope to tell. */
export async function reviewIfSite(session: Session, name: string, path: string): Promise<void> {
  const sites = await requestsIfAny(session, name)
    .then((found) => (found ? sitesOf(session, { account: found.account, name }) : []))
    .catch((err: unknown) => {
      if (err instanceof RestError) return []
      throw err
    })
  if (sites.length > 0) await reviewVersion(session, name, path)
}
