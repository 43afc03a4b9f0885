/** Checks stored content before it becomes public. */

import { posix } from 'node:path'
import { type AbortOptions, type CidText, type ContentEntry, errorText } from '@cluster/interface'
import { RestError, type Review, reviewContent } from '@cluster/rest-api/client'
import { ClientError } from '../client-error.ts'
import type { Session } from '../commands/base-command.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { quoted, requestsIfAny, resolveContent } from '../pin-names.ts'
import { unlessGone } from '../unless-gone.ts'
import {
  checkRuleFiles,
  type Directory,
  HEADERS,
  problemsText,
  REDIRECTS,
  RULE_BYTES_MAX,
  type RuleCheck,
} from './rule-files.ts'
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
  readonly rules: RuleCheck
}

type Checked = Review & { readonly rules: RuleCheck }

/** Throws ClientError if the content must not be published. `text` is what the user called it. */
async function check(
  { client }: Session,
  text: string,
  content: { readonly path: string; readonly name: string },
  options: AbortOptions = {},
): Promise<Checked> {
  const entries: Directory['entries'][number][] = []
  const onEntry = ({ name, isFolder, target }: ContentEntry) =>
    void entries.push({ path: name, kind: isFolder ? 'directory' : target === undefined ? 'file' : 'symbolic link' })
  const review = await reviewContent(client, content, { ...options, onEntry })
  if (review.refusal !== undefined)
    throw new ClientError('', `nothing was published: ${quoted(text)} ${escapeForTerminal(review.refusal)}`)
  const read = async (name: string) =>
    entries.some(({ path, kind }) => path === name && kind === 'file')
      ? Buffer.concat(
          await Array.fromAsync(client.cat(`${content.path}/${name}`, { ...options, length: RULE_BYTES_MAX })),
        )
      : undefined
  const rules = checkRuleFiles({ entries, redirects: await read(REDIRECTS), headers: await read(HEADERS) })
  return { ...review, rules }
}

/** Finds and checks the content of a name, a CID or a path below one. Throws ClientError. */
export async function storedContent(session: Session, text: string, allowsHidden: boolean): Promise<StoredContent> {
  const { client } = session
  const missing = (why: string) => new ClientError(`reading ${quoted(text)}`, `no such file or directory, and ${why}`)
  const { path: given, named } = await resolveContent(session, text).catch((err: unknown) => {
    throw err instanceof ClientError ? missing(err.message) : err
  })
  const path = posix.normalize(given)
  const [namespace, root = '', ...below] = path.split('/').filter(Boolean)
  const pin = namespace === 'ipfs' ? await client.allocation(root).catch(unlessGone) : undefined
  if (pin === undefined) throw missing('no pin has that CID')
  if (pin.mode === 'direct')
    throw new ClientError('', `only the root block of ${quoted(text)} is pinned. Fix: pin all of it with "pin add"`)
  const name = below.length > 0 ? posix.basename(path) : (named?.name ?? pin.name)
  const { rules, ...review } = await check(session, text, { path, name })
  if (rules.problems.size > 0)
    throw new ClientError(
      '',
      `nothing was published: ${problemsText(rules.problems)}. Fix: correct that in a copy from "get", and publish the copy`,
    )
  if (review.hidden !== undefined && !allowsHidden)
    throw new ClientError(
      '',
      `nothing was published: ${quoted(text)} has hidden entries: ${escapeForTerminal(review.hidden)}. Fix: publish them too with --hidden, or publish the folder from the disk, which leaves them out`,
    )
  const isPin = below.length === 0
  return { cid: isPin ? root : review.cid, name, isFolder: review.isFolder, isPin, rules }
}

/** For content that is about to be served as the site `name`: refuses secrets, and names what is hidden or unchecked. */
export async function reviewVersion(session: Session, name: string, path: string): Promise<void> {
  const signal = AbortSignal.timeout(REVIEW_MS)
  let review: Checked
  try {
    review = await check(session, name, { path, name: '' }, { signal })
  } catch (err) {
    if (!(err instanceof RestError) && !signal.aborted) throw err
    return note(`warning: ${quoted(name)} was not checked for hidden files: ${escapeForTerminal(errorText(err))}`)
  }
  const { problems, notes } = review.rules
  for (const text of notes) note(text)
  if (problems.size > 0) note(`warning: ${problemsText(problems)}`)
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
