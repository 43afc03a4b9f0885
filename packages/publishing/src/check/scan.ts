/** Finds what is private in a DAG. It reads the directories, but of the files only their roots and a few suspects. */

import { fileContent, type GetBlock, listingOf, readNode } from '@cluster/exporter'
import { type CidText, type ContentEntry, decodeLossy, LEVELS_MAX, privacyOf } from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import { mayBeBackup } from './backups.ts'

/** A few blocks that link to each other can stand for billions of files. */
const ENTRIES_MAX = 1_000_000
/** Gateways refuse a cluster's backup under any name. Finding it here would take a read of every file. */
const BACKUP_NAME = /backup|\.(ndjson|jsonl)$/i
const WEB_FILE = /\.(html?|css|[cm]?js|map|png|jpe?g|gif|webp|avif|svg|ico|woff2?|pdf|mp[34])$/i
/** Of the files named like a backup, and again of those that are no web files. */
const BACKUPS_READ_MAX = 50
const HEADERS_BYTES_MAX = 1 << 20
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

async function asksForPassword(get: GetBlock, { cid: text }: ContentEntry): Promise<boolean> {
  const cid = parseCid(text)
  const file = await readNode(get, { cid, bytes: await get(cid) })
  const chunks = await Array.fromAsync(fileContent(get, file, { start: 0, end: HEADERS_BYTES_MAX }))
  return /^[ \t]*["']?basic[-_]auth\b/im.test(decodeLossy(Buffer.concat(chunks)))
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
    const suspects = BACKUP_NAME.test(name) ? named : WEB_FILE.test(name) ? undefined : others
    if (!isFolder && suspects && suspects.length < BACKUPS_READ_MAX) suspects.push(entry)
  }
  for await (const chunk of listingOf({ cid: parseCid(root), name: '', blocks: [], get }, { isRecursive: true }))
    chunk.forEach(see)
  return { ...found, suspects: [...named, ...others], headers }
}

/** Throws if a part cannot be read. */
export async function scan(get: GetBlock, root: CidText): Promise<Findings> {
  const { secret, hidden, suspects, headers } = await entriesOf(get, root)
  if (secret.length > 0)
    return { refusal: `contains ${listed(secret)}, which may hold secrets. Fix: upload the folder without that` }
  // A root that is a file lists itself, without a name.
  for (const { cid, name } of suspects)
    if (await mayBeBackup(cid, async (part) => get(parseCid(part))))
      return {
        refusal: `${name === '' ? 'is' : `contains ${listed([name])},`} a backup of a cluster's pins, which no gateway serves`,
      }
  if (headers !== undefined && (await asksForPassword(get, headers)))
    return {
      refusal:
        'has Basic-Auth in _headers, but the gateway would serve it without a password. Fix: remove that line, and the private files',
    }
  return { hidden: hidden.length > 0 ? listed(hidden) : undefined }
}
