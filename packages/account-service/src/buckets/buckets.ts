import {
  bucketId,
  contentlessRecord,
  listBuckets,
  listObjects,
  listParts,
  listUploads,
  type StoredEntry,
} from '@cluster/accounts'
import { type AbortOptions, type BucketApi, ClusterError, type KeyQuery, PAGE_MAX, PARTS_MAX } from '@cluster/interface'
import { errorOf } from '../store.ts'
import type { AccountRequests } from '../view/requests.ts'
import type { RunningBytes } from '../view/upload-limit.ts'
import { readContent, storeBody } from './content.ts'
import { copyObject } from './copy.ts'
import { Entries } from './entries.ts'
import { checkBucketName, checkHeaders, checkNumber, keyFault } from './limits.ts'
import { abortUpload, beginUpload, completeUpload } from './multipart.ts'
import { assertPresent } from './presence.ts'
import { publicObject, publicPart, publicUpload } from './shapes.ts'

/** The buckets of one account, within the scopes of one token (docs/internals/s3.md). */
export function accountBuckets(requests: AccountRequests, running: RunningBytes): BucketApi {
  const entries = new Entries(requests)
  return {
    ...buckets(entries),
    ...objectReads(entries),
    ...objectWrites(entries, running),
    ...uploads(entries, running),
  }
}

function buckets(entries: Entries): Pick<BucketApi, 'list' | 'get' | 'exists' | 'create' | 'remove'> {
  const { requests, deps, account } = entries
  return {
    async list(options = {}) {
      await entries.beginRead('read', options)
      return listBuckets(deps.store.rows, account, options)
    },
    async get(bucket, options = {}) {
      await entries.beginRead('read', options)
      return entries.bucket(bucket)
    },
    async exists(bucket, options = {}) {
      await requests.ready(options)
      return deps.store.tables.bucket(account, bucket) !== undefined
    },
    async create(bucket, options = {}) {
      await requests.begin(['add'], options)
      checkBucketName(bucket)
      const entry = { kind: 'bucket', bucket, modifiedAt: entries.now() } as const
      await entries.commitContentless(contentlessRecord(account, bucketId(bucket), entry), options)
    },
    async remove(bucket, options = {}) {
      await entries.beginRead('unpin', options)
      // Listed first, since a later upload may belong to a new bucket of this name.
      const unfinished = entries.bucket(bucket).objects === 0 ? await allUploads(entries, bucket, options) : []
      const [{ refusal } = {}] = await entries.remove(
        (operation) => [{ type: 'erase', account, bucket, operation }],
        options,
      )
      if (refusal !== undefined) throw errorOf(refusal)
      for (const upload of unfinished) await abortUpload(entries, upload, options)
    },
  }
}

async function allUploads({ deps, account }: Entries, bucket: string, options: AbortOptions) {
  const found: StoredEntry<'upload'>[] = []
  for (let after: string | undefined = ''; after !== undefined;) {
    const { items, next } = await listUploads(
      deps.store.rows,
      account,
      bucket,
      { after, afterId: found.at(-1)?.id },
      options,
    )
    found.push(...items)
    after = next
  }
  return found
}

async function beginListing(entries: Entries, bucket: string, { limit = PAGE_MAX }: KeyQuery, options: AbortOptions) {
  checkNumber('the size of a page', limit, 0, PAGE_MAX)
  await entries.beginRead('read', options)
  entries.bucket(bucket)
}

function objectReads(entries: Entries): Pick<BucketApi, 'objects' | 'object' | 'read' | 'hold'> {
  const { requests, deps, account } = entries
  return {
    async objects(bucket, query, options = {}) {
      await beginListing(entries, bucket, query, options)
      return listObjects(deps.store.rows, account, bucket, query, options)
    },
    async object({ bucket, key }, options = {}) {
      await entries.beginRead('read', options)
      const object = entries.object({ bucket, key })
      if (object === undefined) throw new ClusterError('OBJECT_NOT_FOUND', { bucket, key })
      // An offline restore has had no peers to ask.
      if (object.status !== 'pinned') await assertPresent(deps, object.cid, options)
      return publicObject(object)
    },
    async *read({ cid }, range, options = {}) {
      requests.need('read')
      yield* readContent(deps, cid, range, options)
    },
    hold: ({ cid }) => deps.content.hold(cid),
  }
}

function objectWrites(entries: Entries, running: RunningBytes): Pick<BucketApi, 'put' | 'copy' | 'delete'> {
  const { requests, deps, account } = entries
  return {
    async put({ bucket, key }, body, { headers = {}, ifMatch, ifNoneMatch, ...options } = {}) {
      await requests.begin(['add'], options)
      checkHeaders(headers)
      const name = { bucket, key }
      const condition = entries.conditionOf({ ifMatch, ifNoneMatch })
      await entries.precheck(() => entries.assertWritable(name, condition), options)
      const object = await storeBody(
        entries,
        running,
        {
          body,
          occupant: () => entries.object(name),
          commit: (stored, received) =>
            entries.commit(stored, { kind: 'object', ...name, ...received, headers }, condition, options),
        },
        options,
      )
      return publicObject(object)
    },
    async copy(source, { bucket, key }, given = {}) {
      const { headers = source.headers, checksum = source.checksum, ifMatch, ifNoneMatch, ...options } = given
      using _ = deps.content.hold(source.cid)
      await requests.begin(['read', 'add'], options)
      checkHeaders(headers)
      const condition = entries.conditionOf({ ifMatch, ifNoneMatch })
      return await copyObject(
        entries,
        running,
        { source, target: { bucket, key, headers, checksum }, condition },
        options,
      )
    },
    async delete(bucket, keys, options = {}) {
      await requests.begin(['unpin'], options)
      await entries.precheck(() => entries.bucket(bucket), options)
      const faults = keys.map(({ key }) => keyFault(key))
      const valid = keys.filter((_, i) => faults[i] === undefined)
      const outcomes = await entries.remove(
        (operation) => valid.map(({ key, ifMatch }) => ({ type: 'erase', account, bucket, key, ifMatch, operation })),
        options,
      )
      const errors = outcomes.values().map(({ refusal }) => refusal && errorOf(refusal))
      return faults.map((fault) => fault ?? errors.next().value)
    },
  }
}

type Uploads = Pick<
  BucketApi,
  'uploads' | 'beginUpload' | 'upload' | 'parts' | 'putPart' | 'completeUpload' | 'abortUpload'
>

function uploads(entries: Entries, running: RunningBytes): Uploads {
  const { requests, deps, account } = entries
  const toSee = requests.has('add') ? 'add' : 'read'
  return {
    async uploads(bucket, query, options = {}) {
      await beginListing(entries, bucket, query, options)
      const page = await listUploads(deps.store.rows, account, bucket, query, options)
      return { ...page, items: page.items.map(publicUpload) }
    },
    async beginUpload({ bucket, key }, { headers = {}, checksum, ...options } = {}) {
      await requests.begin(['add'], options)
      checkHeaders(headers)
      await entries.precheck(() => entries.assertName({ bucket, key }), options)
      return beginUpload(entries, { bucket, key, headers, checksum }, options)
    },
    async upload(name, options = {}) {
      await entries.beginRead(toSee, options)
      return publicUpload(entries.upload(name))
    },
    async parts(name, { after, limit }, options = {}) {
      checkNumber('the part number to list after', after, 0, Number.MAX_SAFE_INTEGER)
      await entries.beginRead(toSee, options)
      const page = { after: Math.min(after, PARTS_MAX), limit }
      return (await listParts(deps.store.rows, account, entries.upload(name).id, page, options)).map(publicPart)
    },
    async putPart({ bucket, key, uploadId }, number, body, options = {}) {
      await requests.begin(['add'], options)
      checkNumber('the part number', number, 1, PARTS_MAX)
      const name = { bucket, key, uploadId }
      const upload = await entries.precheck(() => entries.upload(name), options)
      const part = await storeBody(
        entries,
        running,
        {
          body,
          occupant: () => deps.store.tables.part(account, uploadId, number),
          preferred: upload.entry.peers,
          commit: (stored, received) =>
            entries.commit(stored, { kind: 'part', ...name, number, ...received }, {}, options),
        },
        options,
      )
      return publicPart(part)
    },
    async completeUpload(name, choose, { ifMatch, ifNoneMatch, ...options } = {}) {
      await entries.beginRead('add', options)
      const condition = entries.conditionOf({ ifMatch, ifNoneMatch })
      return publicObject(await completeUpload(entries, name, { choose, condition }, options))
    },
    async abortUpload(name, options = {}) {
      await requests.begin(['add'], options)
      await abortUpload(entries, await entries.precheck(() => entries.upload(name), options), options)
    },
  }
}
