/** An account's buckets and objects, which `@cluster/s3` serves. All times are unix milliseconds. */

import type { ByteRange } from './content.ts'
import type { CidText } from './pin.ts'
import type { AbortOptions, ChangeOptions } from './runtime.ts'

/** S3's rule: 3 to 63 characters, in labels that are valid in a host name, and not in the form of an IPv4 address. */
export const isBucketName = (name: string): boolean =>
  /^(?=.{3,63}$)(?!\d+(\.\d+){3}$)[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/.test(name)

export const KEY_BYTES_MAX = 1_024
export const PARTS_MAX = 10_000
export const PAGE_MAX = 1_000

export const CHECKSUM_ALGORITHMS = ['CRC32', 'CRC32C', 'CRC64NVME', 'SHA1', 'SHA256'] as const

export interface ChecksumKind {
  readonly algorithm: (typeof CHECKSUM_ALGORITHMS)[number]
  readonly type: 'FULL_OBJECT' | 'COMPOSITE'
}

export interface Checksum extends ChecksumKind {
  /** As in S3's headers: base64, and for a composite checksum also `-` and the number of parts. */
  readonly value: string
}

/** What is known of content once all of it has been read. The cluster stores it without interpreting it. */
export interface Digests {
  /** Without quotes. */
  readonly etag: string
  readonly checksum?: Checksum | undefined
}

/** The headers that a read of an object returns, such as `content-type` and `x-amz-meta-*`. Names are in lower case. */
export type ObjectHeaders = Readonly<Record<string, string>>

export interface Bucket {
  readonly name: string
  readonly createdAt: number
  readonly objects: number
  /** The sum of the objects' sizes. */
  readonly bytes: number
}

export interface ObjectName {
  readonly bucket: string
  readonly key: string
}

export interface ListedObject {
  readonly key: string
  readonly cid: CidText
  readonly size: number
  readonly etag: string
  readonly modifiedAt: number
}

export interface StoredObject extends ListedObject, ObjectName, Digests {
  readonly headers: ObjectHeaders
  /** Set if a multipart upload has made the object: the size of each part, and the value of its checksum. */
  readonly parts?: readonly (readonly [size: number, checksum?: string | undefined])[] | undefined
}

export interface KeyQuery {
  readonly prefix?: string | undefined
  /** Keys that have this text after `prefix` are listed once, up to its end, in `prefixes`. */
  readonly delimiter?: string | undefined
  /** Only keys and prefixes that sort after this text, by their UTF-8 bytes. */
  readonly after?: string | undefined
  /** Counts items and prefixes together. From 0 to `PAGE_MAX`, which is the default. */
  readonly limit?: number | undefined
}

export interface KeyPage<Item> {
  readonly items: readonly Item[]
  readonly prefixes: readonly string[]
  /** Set if there is another page: the last key or prefix of this one, which is the `after` of the next. */
  readonly next?: string | undefined
}

/** The log decides a condition, together with its write. A write that fails it throws CONDITION_FAILED. */
export interface WriteCondition {
  /** The key must have an object with one of these ETags, or with any for `*`. Without one: OBJECT_NOT_FOUND. */
  readonly ifMatch?: readonly string[] | undefined
  /** The key must have no object with one of these ETags, or none at all for `*`. */
  readonly ifNoneMatch?: readonly string[] | undefined
}

export interface Body {
  /** If it throws, even after its last chunk, nothing is written. A chunk is not used once the next is asked for. */
  readonly chunks: AsyncIterable<Uint8Array>
  /** The announced number of bytes. It lets the cluster refuse early, and choose peers with room. */
  readonly size?: number | undefined
  /** Called after `chunks` has ended. */
  digests(): Digests
}

export interface UploadName extends ObjectName {
  /** The IDs of one key sort by the start of their uploads. */
  readonly uploadId: string
}

export interface MultipartUpload extends UploadName {
  readonly createdAt: number
  /** An upload that is not complete by then is removed, with its parts. */
  readonly expiresAt: number
  readonly headers: ObjectHeaders
  readonly checksum?: ChecksumKind | undefined
}

export interface UploadedPart extends Digests {
  readonly number: number
  readonly size: number
  readonly modifiedAt: number
}

/** Chooses the parts of the object, in their order, among all that were uploaded. It may throw to refuse. */
export type ChooseParts = (
  upload: MultipartUpload,
  parts: readonly UploadedPart[],
) => Digests & { readonly parts: readonly UploadedPart[] }

/**
 * The buckets of one account, within the scopes of one token: `read` to read and list, `add` to write, and `unpin` to
 * delete or overwrite. A write resolves once its content has its copies. A read sees every write that had resolved
 * before its call, on any peer. A method that names a bucket throws BUCKET_NOT_FOUND, and one that names a multipart
 * upload UPLOAD_NOT_FOUND. Writes may throw QUOTA_EXCEEDED, BACKUPS_EXPOSED and ACCOUNTS_UNSUPPORTED.
 */
export interface BucketApi {
  /** In the order of their names. */
  list(options?: AbortOptions): Promise<readonly Bucket[]>
  get(bucket: string, options?: AbortOptions): Promise<Bucket>
  /** Looks only at this peer's copy of the state, which may be behind. It needs no scope and no quorum. */
  exists(bucket: string, options?: AbortOptions): Promise<boolean>
  /** Does nothing if the bucket exists. */
  create(bucket: string, options?: ChangeOptions): Promise<void>
  /** Throws BUCKET_NOT_EMPTY if it has objects. Its unfinished uploads are aborted. */
  remove(bucket: string, options?: ChangeOptions): Promise<void>

  objects(bucket: string, query: KeyQuery, options?: AbortOptions): Promise<KeyPage<ListedObject>>
  /** Throws OBJECT_NOT_FOUND. */
  object(name: ObjectName, options?: AbortOptions): Promise<StoredObject>
  /**
   * Streams an object that this API has returned, even if it is overwritten or deleted meanwhile. The chunks belong to the
   * caller, like those of `fileAt`.
   */
  read(object: StoredObject, range: ByteRange | undefined, options?: AbortOptions): AsyncIterable<Uint8Array>
  /** Keeps an object readable until the result is disposed of, for a caller that does not begin to read it at once. */
  hold(object: StoredObject): Disposable
  put(
    name: ObjectName,
    body: Body,
    options?: { readonly headers?: ObjectHeaders } & WriteCondition & ChangeOptions,
  ): Promise<StoredObject>
  /**
   * Copies the version `source`, and moves no content while its key still has it. A copy onto itself reverts no later
   * write, and counts as done before that. Throws CONTENT_UNAVAILABLE if `source` was collected before the call.
   */
  copy(
    source: StoredObject,
    name: ObjectName,
    options?: Partial<Pick<StoredObject, 'headers' | 'checksum'>> & WriteCondition & ChangeOptions,
  ): Promise<StoredObject>
  /** Deletes the keys in one operation. A key without an object is no failure. Returns each key's error, if any. */
  delete(
    bucket: string,
    keys: readonly ({ readonly key: string } & Pick<WriteCondition, 'ifMatch'>)[],
    options?: ChangeOptions,
  ): Promise<readonly (Error | undefined)[]>

  /** By key and ID. With `afterId`, the uploads of the key `after` that have a later ID are listed too. */
  uploads(
    bucket: string,
    query: KeyQuery & { readonly afterId?: string | undefined },
    options?: AbortOptions,
  ): Promise<KeyPage<MultipartUpload>>
  beginUpload(
    name: ObjectName,
    options?: Partial<Pick<MultipartUpload, 'headers' | 'checksum'>> & ChangeOptions,
  ): Promise<MultipartUpload>
  /** Needs the scope `add` or `read`. */
  upload(name: UploadName, options?: AbortOptions): Promise<MultipartUpload>
  /** The parts with a number above `after`, in their order. Needs the scope `add` or `read`. */
  parts(
    name: UploadName,
    page: { readonly after: number; readonly limit: number },
    options?: AbortOptions,
  ): Promise<readonly UploadedPart[]>
  putPart(name: UploadName, number: number, body: Body, options?: ChangeOptions): Promise<UploadedPart>
  /** A repeated call returns the object that the upload has made, for as long as the key has it. */
  completeUpload(name: UploadName, choose: ChooseParts, options?: WriteCondition & ChangeOptions): Promise<StoredObject>
  abortUpload(name: UploadName, options?: ChangeOptions): Promise<void>
}
