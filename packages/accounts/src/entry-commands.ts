/** The rules for buckets, objects, multipart uploads and parts (README.md#entries). */

import type { CidText, ObjectName, WriteCondition } from '@cluster/interface'
import type { CommandOf, Outcome, Refusal } from './commands.ts'
import { replacedBy } from './displaced.ts'
import { checkQuota } from './quota.ts'
import { type Entry, hasContent, type RequestRecord, type StoredRequest } from './records.ts'
import {
  createdAtOf,
  differs,
  forOtherContent,
  isOpen,
  removeRequest,
  setReplaced,
  settleOlder,
  withProgress,
} from './request-commands.ts'
import { recordRequest, writeRequest } from './request-store.ts'
import { bucketId, occupantOf, slotKey } from './slots.ts'
import type { Tables } from './tables.ts'
import { targetOf } from './target.ts'
import type { Transaction } from './transaction.ts'

type Put = CommandOf<'put'>
type Maybe = StoredRequest | undefined
/** The kind and the name of an entry, which are known before its content is read. */
type Place =
  | { readonly kind: 'bucket' }
  | (ObjectName & { readonly kind: 'object' | 'upload' | 'part'; readonly uploadId?: string | undefined })

export function putEntry(tx: Transaction, command: Put, entry: Entry): Outcome {
  const { tables } = tx
  const { request: wanted, allocations, condition } = command
  const { account } = wanted
  if (!isOpen(tables, account)) return { refusal: { code: 'ACCOUNT_NOT_FOUND', data: { account } } }
  const isRestore = command.how === 'restore'
  const before = tables.request(account, wanted.id)
  if (before !== undefined && !isSameEntry(before, wanted, entry)) return forOtherContent(wanted)
  if (before !== undefined && !isRestore) return { request: before }
  // The entry that has this key now, if it is another one.
  const occupant = occupantOf(tables, wanted)
  if (isRestore && !command.displaces && occupant && occupant.createdAt >= wanted.createdAt) return {}
  const unmet = isRestore
    ? undefined
    : (sourceRefusal(tables, command) ?? writeRefusal(tables, account, entry, condition))
  if (unmet !== undefined) return { refusal: unmet }

  const upload = isRestore ? undefined : uploadOf(tables, account, entry)
  const completed = entry.kind === 'object' ? upload : undefined
  const after = requestToWrite(tx, command, { before, occupant, upload })
  const displaced = () => replacedBy(tables, after, occupant)
  // The bytes of a completed upload were admitted as parts, and the object takes the place of the upload's request.
  const { refusal, credit } = command.ignoresQuota || completed ? {} : checkQuota(tables, { before, after, displaced })
  if (refusal !== undefined) return { refusal }

  // The entry that this write overwrites may be removed much later, when the key has changed again. So the history
  // records its removal now, as part of this operation.
  const isRecorded = occupant
    ? recordRequest(tx, 'unpin', occupant)
    : before !== undefined && differs(before, after) && recordRequest(tx, 'overwrite', before)
  writeRequest(tx, completed, undefined)
  if (occupant !== undefined) {
    // If an undo restores an object that was overwritten, that object may itself still keep the one that it had replaced.
    // It now replaces the occupant, and a request can keep only one other, so the earlier one is retired.
    if (before !== undefined) setReplaced(tx, before, { state: 'retired' })
    writeRequest(tx, occupant, { ...occupant, state: 'replaced', replacedBy: after.id, retiredIn: tx.operation })
  }
  writeRequest(tx, before, { ...after, credit }, { allocations, time: wanted.createdAt })
  settleOlder(tx, after)
  return { request: after, isRecorded }
}

const isSameEntry = (stored: StoredRequest, wanted: RequestRecord, entry: Entry): boolean =>
  stored.entry !== undefined && stored.cid === wanted.cid && slotKey(stored, stored.entry) === slotKey(wanted, entry)

/** The upload that a part belongs to, or that an object completes. */
const uploadOf = (tables: Tables, account: string, place: Place): Maybe =>
  place.kind !== 'bucket' && place.uploadId !== undefined
    ? tables.upload(account, { ...place, uploadId: place.uploadId })
    : undefined

/**
 * Of the options of a pin, an entry keeps only the replication. Its metadata is dropped, since reserved keys there could
 * publish the content, or let IPFS search for it.
 */
function requestToWrite(
  tx: Transaction,
  { request, how, displaces, isStored, ignoresQuota }: Put,
  { before, occupant, upload }: { readonly before: Maybe; readonly occupant: Maybe; readonly upload: Maybe },
): StoredRequest {
  const { difference, keep, ...wanted } = request
  const kind = wanted.entry?.kind
  // A restore overwrites an entry only with a newer one. So an entry that an undo puts in the place of another gets a
  // new time, like one that is created.
  const ordering = { request: wanted, how: displaces && occupant ? ('create' as const) : how }
  const asked: RequestRecord = {
    ...wanted,
    name: '',
    metadata: {},
    origins: [],
    mode: 'recursive',
    createdAt: before && !occupant ? before.createdAt : createdAtOf(tx.tables, ordering, undefined),
    expiresAt: kind === 'upload' ? wanted.expiresAt : kind === 'part' ? upload?.expiresAt : undefined,
    isSizeFinal: true,
  }
  const held = hasContent(asked) ? withProgress(tx, asked, before, occupant?.id ?? before?.replaces) : undefined
  const written: StoredRequest = { ...(held ?? asked), status: held === undefined || isStored ? 'pinned' : held.status }
  return ignoresQuota ? { ...written, isRestored: true } : written
}

/** The accounts that hold a CID in an object or a part, itself or through a wrapper. */
export const entryOwners = (tables: Tables, cid: CidText): readonly string[] =>
  [cid, targetOf({ cid, mode: 'recursive', isWrapped: true }).cid]
    .flatMap((held) => tables.needs(held))
    .flatMap(([account, , , , , areEntries]) => (areEntries ? account : []))

/** A copy uploads no blocks. If the account no longer holds the content, they may be gone, so the copy is refused. */
function sourceRefusal(tables: Tables, { request: { account, cid, entry }, condition }: Put): Refusal | undefined {
  const source = condition?.source
  if (source === undefined) return undefined
  // A copy onto itself only changes metadata, and must not revert a write that has come in between.
  const isSelf = entry?.kind === 'object' && entry.bucket === source.bucket && entry.key === source.key
  if (isSelf && tables.object(account, source)?.cid !== cid) return { code: 'CONDITION_FAILED', data: source }
  return entryOwners(tables, cid).includes(account) ? undefined : { code: 'OBJECT_NOT_FOUND', data: source }
}

/** Why a new entry cannot be written now. A peer can ask before it reads the content. */
export function writeRefusal(
  tables: Tables,
  account: string,
  place: Place,
  { ifMatch, ifNoneMatch, mayOverwrite }: Put['condition'] = {},
): Refusal | undefined {
  if (place.kind === 'bucket') return undefined
  const { kind, bucket, key, uploadId } = place
  if (tables.bucket(account, bucket) === undefined) return { code: 'BUCKET_NOT_FOUND', data: { bucket } }
  if (uploadId !== undefined && uploadOf(tables, account, place) === undefined)
    return { code: 'UPLOAD_NOT_FOUND', data: { id: uploadId } }
  if (kind !== 'object') return undefined
  const data = { bucket, key }
  const etag = tables.object(account, data)?.entry.etag
  if (etag === undefined) return ifMatch && { code: 'OBJECT_NOT_FOUND', data }
  // A key that may only add objects could use the condition to test guesses of an ETag, so the scope is checked first.
  if (!mayOverwrite && !ifNoneMatch?.includes('*')) return { code: 'SCOPE_MISSING', data: { scope: 'unpin' } }
  return meetsCondition({ ifMatch, ifNoneMatch }, etag) ? undefined : { code: 'CONDITION_FAILED', data }
}

/** Whether a write may replace an object with this ETag. */
export const meetsCondition = ({ ifMatch, ifNoneMatch }: WriteCondition, etag: string): boolean =>
  (!ifMatch || matches(ifMatch, etag)) && !(ifNoneMatch && matches(ifNoneMatch, etag))

const matches = (etags: readonly string[], etag: string): boolean => etags.includes('*') || etags.includes(etag)

export function eraseEntry(tx: Transaction, { account, bucket, key, ifMatch, operation }: CommandOf<'erase'>): Outcome {
  const remove = (id: string) => removeRequest(tx, { type: 'remove', account, id, operation })
  if (key === undefined) {
    const { objects = 0 } = tx.tables.bucket(account, bucket) ?? {}
    return objects > 0 ? { refusal: { code: 'BUCKET_NOT_EMPTY', data: { bucket, objects } } } : remove(bucketId(bucket))
  }
  const object = tx.tables.object(account, { bucket, key })
  if (object === undefined) return {}
  if (ifMatch && !matches(ifMatch, object.entry.etag))
    return { refusal: { code: 'CONDITION_FAILED', data: { bucket, key } } }
  return remove(object.id)
}
