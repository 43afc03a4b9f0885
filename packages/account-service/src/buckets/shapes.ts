/** Entries as `BucketApi` shows them. */

import type { Entry, EntryOf, RequestRecord } from '@cluster/accounts'
import type { MultipartUpload, StoredObject, UploadedPart } from '@cluster/interface'

export type Written<Kind extends Entry['kind']> = RequestRecord & { readonly entry: EntryOf<Kind> }

export function publicObject({ cid, entry }: Written<'object'>): StoredObject {
  const { kind, uploadId, ...object } = entry
  return { ...object, cid }
}

export function publicUpload({ id, expiresAt = 0, entry }: Written<'upload'>): MultipartUpload {
  const { bucket, key, modifiedAt, headers, checksum } = entry
  return { bucket, key, uploadId: id, createdAt: modifiedAt, expiresAt, headers, checksum }
}

export function publicPart({ entry }: Written<'part'>): UploadedPart {
  const { number, size, modifiedAt, etag, checksum } = entry
  return { number, size, modifiedAt, etag, checksum }
}
