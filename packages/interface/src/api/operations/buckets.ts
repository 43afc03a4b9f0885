/** Reading buckets. Only the S3 API changes them. */

import { type Bucket, type KeyPage, type ListedObject, PAGE_MAX, type StoredObject } from '../../buckets.ts'
import { one, route } from '../operation.ts'
import { argument, option } from '../parameters.ts'
import * as s from '../schema.ts'

const time = s.withDefault(s.timeMs, 0)

export interface AccountBucket extends Bucket {
  readonly account: string
}

const bucketList = s.named('BucketList', () =>
  s.list(
    s.object<AccountBucket>({
      account: s.string,
      name: s.string,
      createdAt: time,
      objects: s.count,
      bytes: s.doc(s.int64, 'the sum of the sizes of its objects'),
    }),
  ),
)

const objectFields: s.Fields<ListedObject> = {
  key: s.string,
  cid: s.cid,
  size: s.int64,
  etag: s.doc(s.string, 'the ETag of the S3 API, without quotes'),
  modifiedAt: time,
}

const objectPage = s.named('ObjectPage', () =>
  s.object<KeyPage<ListedObject>>({
    items: s.keyed('objects', s.list(s.object<ListedObject>(objectFields))),
    prefixes: s.doc(s.strings(), 'each stands for all keys that start with it, and ends with the delimiter'),
    next: s.nullable(s.nonEmpty(s.string), 'the `after` of the next page, if there is one'),
  }),
)

const objectInfo = s.named('ObjectInfo', () =>
  s.object<ListedObject & Pick<StoredObject, 'headers'>>({
    ...objectFields,
    headers: s.doc(s.dictionary(s.string), 'the headers that the S3 API returns with it, such as `content-type`'),
  }),
)

/** A key is no part of the path, since clients and proxies would normalize one such as `a//b` or `../a`. */
const KEY = argument(option.string('key', 'key', 'the key of the object'))

const PAGE = [
  option.string('prefix', 'prefix', 'only keys that start with this text'),
  option.string('delimiter', 'delimiter', 'keys with this text after `prefix` are listed once, in `prefixes`'),
  option.string('after', 'after', 'the `next` of the previous page'),
  option.integer('limit', 'limit', `maximum number of objects and prefixes; the default is the maximum, ${PAGE_MAX}`, {
    min: 1,
    max: PAGE_MAX,
  }),
] as const

export const BUCKET_OPERATIONS = {
  buckets: route(
    'GET /buckets',
    'read',
    'List the buckets of the account or, for an administrator, of all accounts.',
    one(bucketList),
    { isStrict: true },
  ),
  objects: route(
    'GET /buckets/:bucket/objects',
    'read',
    "List a page of a bucket's objects, ordered by the UTF-8 bytes of their keys. An administrator must select the account.",
    one(objectPage),
    { query: PAGE, isStrict: true },
  ),
  object: route('GET /buckets/:bucket/object', 'read', 'Describe an object.', one(objectInfo), { query: [KEY] }),
  objectContent: route(
    'GET /buckets/:bucket/content',
    'read',
    'Download an object. Supports `Range`, `If-Range`, `If-Match` and `If-None-Match`.',
    { kind: 'file' } as const,
    { query: [KEY] },
  ),
} as const
