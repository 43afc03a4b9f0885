import {
  CHECKSUM_ALGORITHMS,
  isBucketName,
  KEY_BYTES_MAX,
  PARTS_MAX,
  PIN_MODES,
  pinMarks,
  REQUEST_STATUSES,
  SCOPES,
} from '@cluster/interface'
import * as z from 'zod'

/** Names appear in keys, URLs and metric labels. E-mail addresses are valid. */
export const ACCOUNT_NAME = /^[A-Za-z0-9][A-Za-z0-9._@+-]{0,127}$/
/** Times are stored in keys with 12 hexadecimal digits. */
export const TIME_MAX = 2 ** 48 - 1
export const KEEP_MAX = 100
export const TOKEN_DEPTH_MAX = 3

export const accountName = z.string().regex(ACCOUNT_NAME)
export const recordId = z.string().regex(/^[0-9a-f]{12,32}$/)
export const time = z.int().min(0).max(TIME_MAX)
const count = z.int().nonnegative()
const factor = z.int32().min(-1)

export const quota = z.object({
  pins: count.optional(),
  bytes: count.optional(),
  replication: z.int32().positive().optional(),
  rate: z.number().positive().optional(),
})

export const accountRecord = z.object({ name: accountName, createdAt: time, quota, suspendedAt: time.optional() })
export type AccountRecord = z.infer<typeof accountRecord>

export interface StoredAccount extends AccountRecord {
  /** The log index of its creation. Earlier events belong to a former account with this name. */
  readonly since: number
  /** Set while the account is being removed. */
  readonly isClosed?: true | undefined
}

export const tokenRecord = z.object({
  id: recordId,
  account: accountName,
  label: z.string(),
  scopes: z.array(z.enum(SCOPES)).readonly(),
  createdAt: time,
  expiresAt: time.optional(),
  revokedAt: time.optional(),
  /** SHA-256 of the token. A slow hash would add nothing, since a token has 256 random bits. */
  hash: z.string().regex(/^[0-9a-f]{64}$/),
  /** Set for an S3 key. A signature can only be verified with the secret itself. */
  secret: z.string().optional(),
  /** The IDs of the tokens that this one was made from: first the one that an administrator issued, last its parent. */
  ancestors: z.array(recordId).min(1).max(TOKEN_DEPTH_MAX).readonly().optional(),
  maxBytes: count.optional(),
  mayPublish: z.literal(true).optional(),
  /** The ID of the upload that has used up an upload token. */
  usedBy: recordId.optional(),
})
export type TokenRecord = z.infer<typeof tokenRecord>

/** Upload tokens and the tokens that accounts create always expire, and are deleted afterwards. */
export const isTemporary = ({ ancestors, maxBytes }: TokenRecord): boolean => (ancestors ?? maxBytes) !== undefined

/** `z.record` would drop the key `__proto__`. */
const texts = z.custom<Readonly<Record<string, string>>>(
  (value) =>
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    Object.values(value).every((text) => typeof text === 'string'),
)

export const bucketName = z.string().refine(isBucketName)
/** A lone surrogate has no UTF-8 form, so two keys would share one slot. */
export const objectKey = z
  .string()
  .min(1)
  .refine((key) => key.isWellFormed() && Buffer.byteLength(key) <= KEY_BYTES_MAX)
const checksumKind = z.object({ algorithm: z.enum(CHECKSUM_ALGORITHMS), type: z.enum(['FULL_OBJECT', 'COMPOSITE']) })
/** `modifiedAt` is what clients see. The request's `createdAt` only orders it, and a restore may change that. */
const ofKey = { bucket: bucketName, key: objectKey, modifiedAt: time }
/** `size` is that of the file. The request's `size` is that of its blocks. */
const ofContent = { size: count, etag: z.string(), checksum: checksumKind.extend({ value: z.string() }).optional() }

/** Makes a request a bucket, an object, a multipart upload or one of its parts (README.md#entries). */
const entry = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('bucket'), bucket: bucketName, modifiedAt: time }),
  z.object({
    kind: z.literal('object'),
    ...ofKey,
    ...ofContent,
    headers: texts,
    /** The multipart upload that this object completes, and the size and checksum of each of its parts. */
    uploadId: recordId.optional(),
    parts: z
      .array(z.tuple([count, z.string().optional()]).readonly())
      .readonly()
      .optional(),
  }),
  /** The ID of the upload is that of its request. `peers` are to get its parts. */
  z.object({
    kind: z.literal('upload'),
    ...ofKey,
    headers: texts,
    checksum: checksumKind.optional(),
    peers: z.array(z.string()).readonly(),
  }),
  z.object({
    kind: z.literal('part'),
    ...ofKey,
    ...ofContent,
    uploadId: recordId,
    number: z.int().min(1).max(PARTS_MAX),
  }),
])
export type Entry = z.infer<typeof entry>
export type EntryOf<Kind extends Entry['kind']> = Extract<Entry, { kind: Kind }>

/** What an account has asked for. */
export const requestRecord = z.object({
  id: recordId,
  account: accountName,
  cid: z.string(),
  name: z.string(),
  metadata: texts,
  origins: z.array(z.string()).readonly(),
  mode: z.enum(PIN_MODES),
  replicationFactorMin: factor,
  replicationFactorMax: factor,
  createdAt: time,
  expiresAt: time.optional(),
  keep: z.int().min(1).max(KEEP_MAX).optional(),
  size: count.optional(),
  /** The size is settled, so the request can no longer fail for exceeding the quota. */
  isSizeFinal: z.literal(true).optional(),
  /** The content is held through a wrapper; see `targetOf`. */
  isWrapped: z.literal(true).optional(),
  entry: entry.optional(),
})
export type RequestRecord = z.infer<typeof requestRecord>

export const requestStatus = z.enum(REQUEST_STATUSES)

/** The reduced charge of a version; see shares.ts. */
export interface Share {
  readonly bytes: number
  /** The ID of the version that is charged for the other blocks. Without one, `bytes` covers all blocks. */
  readonly base?: string | undefined
  /** The ID of the version that it was last compared with, unless it has inherited a charge since. */
  readonly comparedWith?: string | undefined
}

export interface StoredRequest extends RequestRecord {
  readonly status: z.infer<typeof requestStatus>
  readonly error?: string | undefined
  /**
   * Undefined for an ordinary request. `replaced`: held, but not listed, until its replacement is pinned. `retired`: no
   * longer needed, and about to be removed. `released`: listed as failed, but holds nothing.
   */
  readonly state?: 'replaced' | 'retired' | 'released' | undefined
  /** The ID of the request that this one replaces. */
  readonly replaces?: string | undefined
  readonly replacedBy?: string | undefined
  /** The operation that removed its replacement. Its own removal joins that one, so that `undo` restores both. */
  readonly retiredIn?: string | undefined
  /** Last written by an administrator's restore or undo, not by the account. */
  readonly isRestored?: true | undefined
  /** Shares one charge with the account's other requests for the CID. Version 1 charged each request by itself. */
  readonly sharesCharge?: true | undefined
  /** While it is pending: the part of its size that is made up for by the requests that it will displace. */
  readonly credit?: number | undefined
  readonly share?: Share | undefined
}

export type StoredEntry<Kind extends Entry['kind'] = Entry['kind']> = StoredRequest & { readonly entry: EntryOf<Kind> }

/** Whether a request is neither replaced nor retired. */
export const isCurrent = ({ state }: StoredRequest): boolean => state === undefined || state === 'released'
/** Whether the APIs for pins and requests show it. */
export const isListed = (request: StoredRequest): boolean => isCurrent(request) && request.entry === undefined
/** Whether it belongs into backups and, once it is removed or overwritten, into the history. */
export const isWorthKeeping = ({ entry, state }: StoredRequest): boolean =>
  entry === undefined || (state === undefined && (entry.kind === 'bucket' || entry.kind === 'object'))
/** Buckets and multipart uploads have none, and so need no pin. */
export const hasContent = ({ entry }: Pick<RequestRecord, 'entry'>): boolean => entry === undefined || 'etag' in entry
/** Whether the rule for backups applies, which keeps content from strangers and from other accounts. */
export const isPrivate = (request: Pick<RequestRecord, 'entry' | 'metadata'>): boolean =>
  request.entry !== undefined || pinMarks(request).savedFrom !== undefined
export const isUnreleased = ({ state }: StoredRequest): boolean => state !== 'released'
/** Whether the account may read the content. IPFS stores what it fetches, so the quota must have admitted it. */
export const isReadable = ({ mode, status, isSizeFinal }: StoredRequest): boolean =>
  mode === 'recursive' && (status === 'pinned' || isSizeFinal === true)
/** Whether the leader has something to do for a request: to watch it until it is pinned, or to remove it. */
export const isPending = ({ state, status }: StoredRequest): boolean =>
  state === 'retired' || (state !== 'released' && status !== 'pinned')

/** Leaves out what the cluster has found out or decided about a request. */
export function recordOf(request: StoredRequest): RequestRecord {
  const { status, error, state, replaces, replacedBy, retiredIn, isRestored, sharesCharge, credit, share, ...record } =
    request
  return record
}

/** An entry of an account's history: what one log entry removed or overwrote. */
export type Former = {
  /** The operation, in the format of the pinset's history. Its first word is the operation ID. */
  readonly operation: string
  readonly change: 'unpin' | 'overwrite'
  /** The `createdAt` of the account, which tells it from a later one with the same name. */
  readonly generation: number
} & (
  | { readonly request: RequestRecord; readonly allocations: readonly string[]; readonly account?: undefined }
  | { readonly account: AccountRecord; readonly request?: undefined }
)
