/** Publishes stored content by its CID, and checks it first. ctl and the dashboard both go by these rules. */

import {
  type CidText,
  type ContentEntry,
  type GatewayInfo,
  PinKey,
  pinMarks,
  publishedMark,
  type Share,
} from '@cluster/interface'
import type { CallOptions } from './exchange.ts'
import { cidUrl } from './gateway-urls.ts'
import type { RestClient } from './rest-client.ts'
import { RestError } from './rest-error.ts'

/** Some file systems ignore the case of names. */
const SECRET = /^\.(git|env|envrc|env\..*)$/i
/** A few blocks that link to each other can stand for billions of files. */
const ENTRIES_MAX = 1_000_000
/** Gateways recognize a cluster's backup under any name. Reading every file here would take a request for each. */
const BACKUP_NAME = /backup|\.(ndjson|jsonl)$/i
const BACKUPS_READ_MAX = 20
const TRAILER_BYTES = 1 << 10
const TRAILER = /(^|\n)\{"backup":\{"format":.*"sha256":.*\}\n?$/
const LISTED_MAX = 10

/**
 * A `secret` holds credentials or history, and is never published. A `hidden` entry is published only on request.
 * `path` is below the root, and ends with a slash for a directory.
 */
export function privacyOf(path: string): 'secret' | 'hidden' | undefined {
  const name = path.replace(/\/$/, '').split('/').at(-1) ?? ''
  if (SECRET.test(name)) return 'secret'
  // Browsers and other clients ask for this directory by name (RFC 8615).
  return name.startsWith('.') && path !== '.well-known/' ? 'hidden' : undefined
}

/** What publishing some stored content would reveal. */
export interface Review {
  /** The CID at the path. */
  readonly cid: CidText
  readonly isFolder: boolean
  /** The hidden entries, in words. The user must see them first. */
  readonly hidden: string | undefined
  /** Why the content must not be published, and what to do instead. It continues a sentence that names the content. */
  readonly refusal: string | undefined
}

const listed = (paths: readonly string[]): string =>
  paths
    .slice(0, LISTED_MAX)
    .map((path) => JSON.stringify(path))
    .join(', ') + (paths.length > LISTED_MAX ? ` and ${paths.length - LISTED_MAX} more` : '')

interface ReviewOptions extends CallOptions {
  /** Called with each entry below a directory. */
  readonly onEntry?: (entry: ContentEntry) => void
}

async function scan(client: RestClient, path: string, { onEntry, ...options }: ReviewOptions) {
  const found = {
    cid: '',
    isFolder: false,
    secret: [] as string[],
    hidden: [] as string[],
    suspects: [] as ContentEntry[],
  }
  let count = 0
  for await (const entry of client.folder(path, { ...options, isRecursive: true, includesSelf: true })) {
    const { name, isFolder } = entry
    if (count++ === 0) {
      // Without the entry for itself, this is a file, or the top level of a directory from a peer of 1.2.0 or earlier.
      if (name !== '.' && !(await isFile(client, path, options)))
        throw new RestError(501, 'the contacted peer cannot list a whole directory. Fix: upgrade it')
      Object.assign(found, { cid: entry.cid, isFolder })
      if (isFolder) continue
      return { ...found, suspects: [{ ...entry, name: '' }] }
    }
    if (count > ENTRIES_MAX)
      throw new RestError(413, `the directory has more than ${ENTRIES_MAX} entries. Fix: publish a part of it`)
    onEntry?.(entry)
    const own = isFolder ? `${name}/` : name
    const privacy = privacyOf(own)
    const above = privacy && found[privacy].at(-1)
    if (privacy && !(above?.endsWith('/') && own.startsWith(above))) found[privacy].push(own)
    if (!isFolder && BACKUP_NAME.test(name) && found.suspects.length < BACKUPS_READ_MAX) found.suspects.push(entry)
  }
  return found
}

const isFile = (client: RestClient, path: string, options: CallOptions): Promise<boolean> =>
  Array.fromAsync(client.cat(path, { ...options, length: 1 })).then(
    () => true,
    (err: unknown) => {
      if (err instanceof RestError && err.code === 'BAD_REQUEST') return false
      throw err
    },
  )

async function isClusterBackup(client: RestClient, { size }: ContentEntry, path: string, options: CallOptions) {
  const offset = Math.max(Number(size) - TRAILER_BYTES, 0)
  const chunks = await Array.fromAsync(client.cat(path, { ...options, offset }))
  return TRAILER.test(new TextDecoder().decode(Uint8Array.from(chunks.flatMap((chunk) => [...chunk]))))
}

/** The folder that `save` has stored as this CID, if any. */
async function savedFrom(client: RestClient, cid: CidText, options: CallOptions): Promise<string | undefined> {
  try {
    const { requests } = await client.requests({ cids: [cid], limit: 1_000 }, options)
    return requests.map((request) => pinMarks(request).savedFrom).find(Boolean)
  } catch (err) {
    // In crdt mode there are no versions.
    if (err instanceof RestError && err.code === 'ACCOUNTS_UNSUPPORTED') return undefined
    throw err
  }
}

/** Reads the content at an IPFS path, whose name is `name`. Throws if a part of it cannot be listed. */
export async function reviewContent(
  client: RestClient,
  { path, name }: { readonly path: string; readonly name: string },
  reviewOptions: ReviewOptions = {},
): Promise<Review> {
  const { onEntry, ...options } = reviewOptions
  const [, cid = '', ...below] = path.split('/').filter(Boolean)
  const refused = (refusal: string): Review => ({ cid, isFolder: false, hidden: undefined, refusal })
  if ([name, ...below].some((each) => privacyOf(each) === 'secret'))
    return refused('may hold secrets, and is never published')
  const { secret, hidden, suspects, ...root } = await scan(client, path, reviewOptions)
  // By the CID that the path leads to, since a path such as NAME/. leads to a root too.
  const origin = await savedFrom(client, root.cid, options)
  if (origin !== undefined)
    return refused(`is a backup of ${origin}. Fix: publish only a file or a folder of it, or upload a copy`)
  if (secret.length > 0)
    return refused(`contains ${listed(secret)}, which may hold secrets. Fix: upload the folder without that`)
  for (const file of suspects)
    if (await isClusterBackup(client, file, file.name === '' ? path : `${path}/${file.name}`, options))
      return refused(
        `${file.name === '' ? 'is' : `contains ${listed([file.name])},`} a backup of a cluster's pins, which no gateway serves`,
      )
  return { ...root, hidden: hidden.length > 0 ? listed(hidden) : undefined, refusal: undefined }
}

/** An edit leaves the pin itself as it is: its name, its replicas and its own expiry. */
async function setMark(client: RestClient, cid: CidText, mark: string | null): Promise<void> {
  const results = await Array.fromAsync(client.editPins({ cids: [cid] }, { metadata: { [PinKey.published]: mark } }))
  const failed = results.find(({ error }) => error !== '')
  if (failed !== undefined)
    throw new RestError(409, `cannot ${mark ? 'share' : 'stop sharing'} ${cid}: ${failed.error}`)
}

/** Publishes a CID that the caller has pinned, until `expiresAt` in Unix milliseconds. Call `reviewContent` first. */
export const startSharing = (client: RestClient, cid: CidText, expiresAt?: number): Promise<void> =>
  setMark(client, cid, publishedMark(cid, expiresAt))

/** Ends the caller's share of a CID, which stays pinned. Another account may share it too. */
export const stopSharing = (client: RestClient, cid: CidText): Promise<void> => setMark(client, cid, null)

/** A raw CID is always a file. Otherwise, reading the content of every share would make a list slow. */
const looksLikeFile = (cid: CidText, name: string): boolean => cid.startsWith('bafk') || /\.[a-z]\w{0,9}$/i.test(name)

/** The URL of a published CID. That of a file has its name, under which browsers save it. */
export function shareUrl(
  gateway: GatewayInfo,
  { cid, name }: Pick<Share, 'cid' | 'name'>,
  isFile = looksLikeFile(cid, name),
): string | undefined {
  const url = cidUrl(gateway, cid)
  return url !== undefined && isFile && name !== '' ? `${url}?${filenameQuery(name)}` : url
}

/** The URL of a published directory as an archive with its name. */
export function shareArchiveUrl(gateway: GatewayInfo, { cid, name }: Pick<Share, 'cid' | 'name'>): string | undefined {
  const url = cidUrl(gateway, cid)
  return url && `${url}?format=tar&${filenameQuery(`${name || cid}.tar`)}`
}

/** Chat programs end a link at some of the characters that `encodeURIComponent` leaves. */
const filenameQuery = (name: string): string =>
  `filename=${encodeURIComponent(name.toWellFormed()).replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16)}`)}`
