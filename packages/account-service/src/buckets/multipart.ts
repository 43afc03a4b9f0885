/** Multipart uploads (docs/internals/s3.md#multipart-uploads). The caller has checked the scopes. */

import { contentlessRecord, type EntryOf, listParts, type StoredEntry } from '@cluster/accounts'
import {
  type AbortOptions,
  badRequest,
  type ChangeOptions,
  type ChooseParts,
  ClusterError,
  type DagLink,
  type MultipartUpload,
  PARTS_MAX,
  type UploadedPart,
  type UploadName,
} from '@cluster/interface'
import { freshId } from '../plan.ts'
import { choosePeers, storeJoined } from './content.ts'
import type { Condition, Entries } from './entries.ts'
import { publicPart, publicUpload, type Written } from './shapes.ts'

const LIFETIME_MS = 7 * 86_400_000

export const dagOf = ({ cid, size = 0 }: StoredEntry): DagLink => ({ cid, size })

export async function beginUpload(
  entries: Entries,
  wanted: Pick<MultipartUpload, 'bucket' | 'key' | 'headers' | 'checksum'>,
  options: ChangeOptions,
): Promise<MultipartUpload> {
  const { deps, account } = entries
  const peers = await choosePeers(entries, options)
  const modifiedAt = entries.now()
  const id = modifiedAt.toString(16).padStart(12, '0') + freshId(deps).slice(12)
  const entry: EntryOf<'upload'> = { kind: 'upload', ...wanted, modifiedAt, peers }
  const request = { ...contentlessRecord(account, id, entry), expiresAt: modifiedAt + LIFETIME_MS }
  await entries.commitContentless(request, options)
  return publicUpload({ ...request, entry })
}

/** The peer must have caught up, since a part may have come through any other. */
export async function completeUpload(
  entries: Entries,
  name: UploadName,
  { choose, condition }: { readonly choose: ChooseParts; readonly condition: Condition },
  options: ChangeOptions,
): Promise<Written<'object'>> {
  const object = await joinParts(entries, name, choose, condition, options).catch(async (err: unknown) => {
    await entries.catchUp(options)
    // An earlier or a concurrent call has made the object, or this one has, and has failed afterwards.
    const made = entries.object(name)
    if (made?.entry.uploadId === name.uploadId) return storeJoined(entries, [dagOf(made)], async () => made, options)
    // An abort takes the parts away, which fails a completion in any of its steps.
    entries.upload(name)
    throw err
  })
  // The object is stored whether or not this succeeds, and the parts expire.
  await removeParts(entries, name.uploadId, options).catch((err: unknown) =>
    entries.deps.logger.warn('cannot remove the parts of a completed upload', { uploadId: name.uploadId, err }),
  )
  return object
}

async function joinParts(
  entries: Entries,
  name: UploadName,
  choose: ChooseParts,
  condition: Condition,
  options: ChangeOptions,
): Promise<Written<'object'>> {
  const upload = entries.upload(name)
  const all = await allParts(entries, name.uploadId, options)
  const { parts: chosen, etag, checksum } = choose(publicUpload(upload), all.map(publicPart))
  const parts = entriesOf(chosen, all)
  entries.assertWritable(name, condition)
  const entry = {
    kind: 'object',
    bucket: name.bucket,
    key: name.key,
    uploadId: name.uploadId,
    headers: upload.entry.headers,
    etag,
    checksum,
    size: parts.reduce((sum, { entry }) => sum + entry.size, 0),
    parts: parts.map(({ entry: { size, checksum } }) =>
      checksum ? ([size, checksum.value] as const) : ([size] as const),
    ),
  } as const
  return storeJoined(
    entries,
    parts.map(dagOf),
    (stored) => entries.commit(stored, { ...entry, modifiedAt: entries.now() }, condition, options),
    options,
  )
}

/** The quota has admitted each part once, so the object may have it only once. */
function entriesOf(chosen: readonly UploadedPart[], all: readonly StoredEntry<'part'>[]): StoredEntry<'part'>[] {
  const numbers = new Set(chosen.map(({ number }) => number))
  const parts = all.filter(({ entry }) => numbers.has(entry.number))
  if (chosen.length === 0 || chosen.some(({ number }, i) => parts[i]?.entry.number !== number))
    throw badRequest('an object needs at least one uploaded part, and its parts in ascending order')
  return parts
}

/** The log decides between an abort and a completion, since each removes the upload's request. */
export async function abortUpload(entries: Entries, upload: StoredEntry<'upload'>, options: ChangeOptions) {
  await entries.removeAll([upload], options)
  await entries.catchUp(options)
  if (entries.deps.store.tables.object(entries.account, upload.entry)?.entry.uploadId === upload.id)
    throw new ClusterError('UPLOAD_NOT_FOUND', { id: upload.id })
  await removeParts(entries, upload.id, options)
}

/** It goes on if the client leaves, since no later call would find the upload. */
async function removeParts(entries: Entries, uploadId: string, { by }: ChangeOptions): Promise<void> {
  await entries.removeAll(await allParts(entries, uploadId, {}), by ? { by } : {})
}

const allParts = ({ deps, account }: Entries, uploadId: string, options: AbortOptions) =>
  listParts(deps.store.rows, account, uploadId, { after: 0, limit: PARTS_MAX }, options)
