/** Lets commands take `s3://BUCKET/KEY` in place of a path (docs/reference/ctl.md#objects-in-buckets). */

import { type ContentEntry, isBucketName, type ListedObject, type ObjectName } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { ClientError, DownloadError } from './client-error.ts'
import { escapeForTerminal } from './format/escape.ts'
import { shellWord } from './format/shell.ts'
import { quoted } from './pin-names.ts'
import { requireBuckets } from './unknown-route.ts'

/** As in the AWS CLI, the key is taken literally. Undefined for any other path. Throws ClientError. */
export function objectArgument(text: string): ObjectName | undefined {
  const [, bucket, key = ''] = /^s3:\/\/([^/]*)\/?(.*)$/s.exec(text) ?? []
  if (bucket === undefined) return undefined
  if (isBucketName(bucket)) return { bucket, key }
  throw new ClientError('', `${quoted(text)} has no valid bucket name. Fix: "buckets ls" lists the buckets`)
}

const urlOf = ({ bucket, key }: ObjectName): string => `s3://${bucket}/${key}`
const folderPrefix = (key: string): string => (key === '' || key.endsWith('/') ? key : `${key}/`)

/** A key may end in anything, such as `..`, but a download must stay in its directory. */
export function fileNameOf({ key, cid }: ListedObject): string {
  const name = key.slice(key.lastIndexOf('/') + 1)
  return /^\.{0,2}$|\0/.test(name) ? cid : name
}

/** A key that ends with a slash is a folder, even if a client has stored an empty object for it. */
async function findObject(client: RestClient, { bucket, key }: ObjectName): Promise<ListedObject | undefined> {
  if (key === '') return undefined
  try {
    const object = await requireBuckets(client.object(bucket, key))
    return key.endsWith('/') && object.size === 0 ? undefined : object
  } catch (err) {
    if (err instanceof RestError && err.code === 'OBJECT_NOT_FOUND') return undefined
    throw err
  }
}

const notFound = (name: ObjectName): RestError =>
  new RestError(404, `the bucket has no object or folder ${quoted(name.key)}`, 'OBJECT_NOT_FOUND')

/** Throws ClientError for a folder, and DownloadError, so that no error is printed in place of the content. */
export async function requireObject(client: RestClient, name: ObjectName): Promise<ListedObject> {
  const { bucket, key } = name
  try {
    const object = await findObject(client, name)
    if (object !== undefined) return object
    const { items } = await requireBuckets(client.objects(bucket, { prefix: folderPrefix(key), limit: 1 }))
    if (key !== '' && items.length === 0) throw notFound(name)
  } catch (err) {
    throw new DownloadError(`reading ${escapeForTerminal(urlOf(name))}`, err)
  }
  const copy = escapeForTerminal(`rclone copy ${shellWord(`REMOTE:${bucket}/${key}`)} DIRECTORY`)
  throw new ClientError(
    '',
    `${quoted(urlOf(name))} is a folder, not an object. Fix: list it with "ls", or copy it with an S3 client: ${copy}`,
  )
}

const entryOf = ({ cid, size, modifiedAt }: ListedObject, name: string): ContentEntry => ({
  name,
  cid,
  size: BigInt(size),
  isFolder: false,
  mtime: { secs: Math.floor(modifiedAt / 1_000), nsecs: (modifiedAt % 1_000) * 1_000_000 },
})

/** Lists an object, a folder, or both if they have the same name. A folder has no CID and no size. */
export async function* objectEntries(
  client: RestClient,
  name: ObjectName,
  { recursive }: { readonly recursive: boolean },
): AsyncGenerator<ContentEntry> {
  const prefix = folderPrefix(name.key)
  const object = prefix === name.key ? undefined : await findObject(client, name)
  if (object !== undefined) yield entryOf(object, fileNameOf(object))
  const query = { prefix, delimiter: recursive ? undefined : '/' }
  let exists = object !== undefined || prefix === ''
  let after: string | undefined
  do {
    const { items, prefixes, next } = await requireBuckets(client.objects(name.bucket, { ...query, after }))
    exists ||= items.length + prefixes.length > 0
    const entries = [
      ...prefixes.map((each) => ({ name: each.slice(prefix.length), cid: '', size: 0n, isFolder: true })),
      // The empty object that stands for the folder itself is no entry of it.
      ...items.flatMap((each) =>
        each.key === prefix && each.size === 0 ? [] : entryOf(each, each.key.slice(prefix.length) || '.'),
      ),
    ]
    yield* entries.sort((a, b) => Buffer.compare(Buffer.from(a.name), Buffer.from(b.name)))
    after = next
  } while (after !== undefined)
  if (!exists) throw notFound(name)
}
