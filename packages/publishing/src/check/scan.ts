/** Finds what is private in a DAG. It reads the directories, but of the files only their roots and a few suspects. */

import { fileContent, type GetBlock, listingOf, readNode } from '@cluster/exporter'
import { filesDespite, filesHiddenBy, parseRedirects, REDIRECTS_BYTES_MAX, tooLarge } from '@cluster/exporter/site'
import { type CidText, type ContentEntry, LEVELS_MAX, privacyOf } from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'
import { decodeLossy } from '@cluster/runtime/text'
import { mayBeBackup } from './backups.ts'

/** A few blocks that link to each other can stand for billions of files. */
const ENTRIES_MAX = 1_000_000
/** Gateways refuse a cluster's backup under any name. Finding it here would take a read of every file. */
const BACKUP_NAME = /backup|\.(ndjson|jsonl)$/i
const WEB_FILE = /\.(html?|css|[cm]?js|map|png|jpe?g|gif|webp|avif|svg|ico|woff2?|pdf|mp[34])$/i
/** Of the files named like a backup, and again of those that are no web files. */
const BACKUPS_READ_MAX = 50
/** Of `_headers` and `_redirects`. */
const RULE_BYTES_MAX = 1 << 20
const RULE_FILES = ['_headers', '_redirects']
const LISTED_MAX = 10

export interface Findings {
  /** Why the content is never published, and what to do instead. It continues a sentence that names the content. */
  readonly refusal?: string | undefined
  /** The hidden entries, in words. */
  readonly hidden?: string | undefined
}

const listed = (paths: readonly string[]): string =>
  paths
    .slice(0, LISTED_MAX)
    .map((path) => JSON.stringify(path))
    .join(', ') + (paths.length > LISTED_MAX ? ` and ${paths.length - LISTED_MAX} more` : '')

async function readRules(get: GetBlock, { cid: text }: ContentEntry): Promise<Uint8Array> {
  const cid = parseCid(text)
  const file = await readNode(get, { cid, bytes: await get(cid) })
  return Buffer.concat(await Array.fromAsync(fileContent(get, file, { start: 0, end: RULE_BYTES_MAX })))
}

const asksForPassword = (headers: Uint8Array): boolean => /^[ \t]*["']?basic[-_]auth\b/im.test(decodeLossy(headers))

const isFile = ({ isFolder, target }: ContentEntry): boolean => !isFolder && target === undefined

const listAll = (get: GetBlock, root: CidText) =>
  listingOf({ cid: parseCid(root), name: '', blocks: [], get }, { isRecursive: true })

/** Finds the files that `_redirects` fails to hide. At the URL of a CID, no rule takes the place of a file. */
async function whyExposed(get: GetBlock, root: CidText, redirects: Uint8Array, isLink: boolean) {
  const { site } = REDIRECTS_BYTES_MAX
  const { rules, problem } = redirects.length > site ? tooLarge(site) : parseRedirects(redirects)
  if (rules === undefined) return `has an invalid _redirects: ${problem}. Fix: correct that file, or leave it out`
  const [despite, hidden]: [string[], string[]] = [[], []]
  for await (const chunk of listAll(get, root)) {
    const paths = chunk.flatMap((entry) => (isFile(entry) && !RULE_FILES.includes(entry.name) ? entry.name : []))
    for (const [path] of filesDespite(rules, paths)) despite.push(path)
    for (const path of isLink ? filesHiddenBy(rules, paths) : []) hidden.push(path)
  }
  if (despite.length > 0)
    return `has a _redirects that is meant to hide ${listed(despite)} with a rule that is not supported. Fix: leave out those files`
  if (hidden.length === 0) return undefined
  return `has a _redirects that is meant to hide ${listed(hidden)}, but the URL of a CID serves every file. Fix: publish a site, or leave out those files`
}

/** Adds a path, unless the directory that was added last contains it. */
function addPath(paths: string[], path: string): void {
  const above = paths.at(-1)
  if (!(above?.endsWith('/') && path.startsWith(above))) paths.push(path)
}

async function entriesOf(get: GetBlock, root: CidText) {
  const found = { secret: [] as string[], hidden: [] as string[] }
  const [named, others]: [ContentEntry[], ContentEntry[]] = [[], []]
  let headers: ContentEntry | undefined
  let redirects: ContentEntry | undefined
  let count = 0
  const see = (entry: ContentEntry) => {
    if (++count > ENTRIES_MAX) throw new Error(`it has more than ${ENTRIES_MAX} entries`)
    const { name, isFolder } = entry
    if (name.length > LEVELS_MAX && name.split('/').length > LEVELS_MAX)
      throw new Error(`it has more than ${LEVELS_MAX} levels`)
    const path = isFolder ? `${name}/` : name
    const privacy = privacyOf(path)
    if (privacy) addPath(found[privacy], path)
    if (path === '_headers') headers = entry
    if (path === '_redirects' && isFile(entry)) redirects = entry
    const suspects = BACKUP_NAME.test(name) ? named : WEB_FILE.test(name) ? undefined : others
    if (!isFolder && suspects && suspects.length < BACKUPS_READ_MAX) suspects.push(entry)
  }
  for await (const chunk of listAll(get, root)) chunk.forEach(see)
  return { ...found, suspects: [...named, ...others], headers, redirects }
}

/** `isLink` is set if the content is published by its CID. Throws if a part cannot be read. */
export async function scan(get: GetBlock, root: CidText, isLink: boolean): Promise<Findings> {
  const { secret, hidden, suspects, headers, redirects } = await entriesOf(get, root)
  if (secret.length > 0)
    return { refusal: `contains ${listed(secret)}, which may hold secrets. Fix: upload the folder without that` }
  // A root that is a file lists itself, without a name.
  for (const { cid, name } of suspects)
    if (await mayBeBackup(cid, async (part) => get(parseCid(part))))
      return {
        refusal: `${name === '' ? 'is' : `contains ${listed([name])},`} a backup of a cluster's pins, which no gateway serves`,
      }
  if (headers !== undefined && asksForPassword(await readRules(get, headers)))
    return {
      refusal:
        'has Basic-Auth in _headers, but the gateway would serve it without a password. Fix: remove that line, and the private files',
    }
  const refusal = redirects && (await whyExposed(get, root, await readRules(get, redirects), isLink))
  return { refusal, hidden: hidden.length > 0 ? listed(hidden) : undefined }
}
