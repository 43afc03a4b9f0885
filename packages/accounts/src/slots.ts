/** Each current entry has a row under the name that clients know it by, its slot (README.md#entries). */

import { hash } from 'node:crypto'
import { KEYS } from './keys.ts'
import type { Entry, EntryOf, RequestRecord, StoredEntry, StoredRequest } from './records.ts'
import type { Slot, StoredBucket, Tables } from './tables.ts'
import type { Transaction } from './transaction.ts'

type Maybe = StoredRequest | undefined

/** The identity CID of no bytes. It is not pinned, but lets histories and plans treat every request alike. */
const NO_CONTENT = 'bafkqaaa'

/** The ID follows from the name, so two requests never compete for a bucket. */
export const bucketId = (bucket: string): string => hash('sha256', `bucket ${bucket}`).slice(0, 32)

/** The request of a bucket or a multipart upload. */
export const contentlessRecord = (account: string, id: string, entry: EntryOf<'bucket' | 'upload'>): RequestRecord => ({
  id,
  account,
  cid: NO_CONTENT,
  name: '',
  metadata: {},
  origins: [],
  mode: 'recursive',
  replicationFactorMin: 1,
  replicationFactorMax: 1,
  createdAt: entry.modifiedAt,
  size: 0,
  entry,
})

export const ENTRY_SCHEME = 's3://'

/** What the history and the plans of bulk changes call an entry. */
export const nameOfEntry = ({ bucket, key }: { readonly bucket: string; readonly key?: string }): string =>
  `${ENTRY_SCHEME}${bucket}${key === undefined ? '' : `/${key}`}`

export function slotKey({ account, id }: RequestRecord, entry: Entry): string {
  switch (entry.kind) {
    case 'bucket':
      return KEYS.bucket(account, entry.bucket)
    case 'object':
      return KEYS.object(account, entry.bucket, entry.key)
    case 'upload':
      return KEYS.upload(account, entry.bucket, entry.key, id)
    case 'part':
      return KEYS.part(account, entry.uploadId, entry.number)
  }
}

/** The other request that has the slot of an object or a part. */
export function occupantOf(tables: Tables, { account, id, entry }: RequestRecord): StoredEntry | undefined {
  const found =
    entry?.kind === 'object'
      ? tables.object(account, entry)
      : entry?.kind === 'part'
        ? tables.part(account, entry.uploadId, entry.number)
        : undefined
  return found?.id === id ? undefined : found
}

/** The occupant of a slot must have left it before another request is written. */
export function updateSlot(tx: Transaction, before: Maybe, after: Maybe): void {
  const [had, has] = [before, after].map((request) => (request?.state === undefined ? request?.entry : undefined))
  // A report changes nothing that a slot has.
  if (had === has) return
  if (before && had) occupy(tx, before, had, -1)
  if (after && has) occupy(tx, after, has, 1)
}

function occupy(tx: Transaction, request: StoredRequest, entry: Entry, sign: 1 | -1): void {
  const { account, createdAt, cid } = request
  if (entry.kind === 'bucket' || entry.kind === 'object') countInBucket(tx, account, entry, sign)
  if (entry.kind === 'bucket') return
  const slot: Slot = entry.kind === 'object' ? [createdAt, cid, entry.size, entry.etag, entry.modifiedAt] : [createdAt]
  tx.set(slotKey(request, entry), sign > 0 ? slot : undefined)
}

function countInBucket(tx: Transaction, account: string, entry: EntryOf<'bucket' | 'object'>, sign: 1 | -1): void {
  const { bucket: name, modifiedAt: createdAt } = entry
  const stored = tx.tables.bucket(account, name) ?? { name, createdAt, objects: 0, bytes: 0, hasRequest: false }
  const bucket: StoredBucket =
    entry.kind === 'bucket'
      ? { ...stored, createdAt, hasRequest: sign > 0 }
      : { ...stored, objects: stored.objects + sign, bytes: stored.bytes + sign * entry.size }
  tx.set(KEYS.bucket(account, name), bucket.hasRequest || bucket.objects > 0 ? bucket : undefined)
}
