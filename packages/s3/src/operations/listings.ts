import type { KeyPage, ListedObject } from '@cluster/interface'
import { quotedEtag } from '../conditions.ts'
import { quoted, S3Error } from '../errors.ts'
import { checkVersion, encodePath, oneOf } from '../request.ts'
import { type Call, type Handler, ownerOf, pageSizeIn, xmlTime } from './call.ts'

/** What all listings of a bucket have in common. */
function listingOf({ query }: Call, limitName: string) {
  const encoding = oneOf(query, 'encoding-type', ['url'])
  const encode = (text: string | undefined) => (encoding && text ? encodePath(text) : text)
  const prefix = query.get('prefix') ?? ''
  const delimiter = query.get('delimiter') || undefined
  const limit = pageSizeIn(query, limitName)
  return {
    encode,
    keys: { prefix, delimiter, limit },
    fieldsOf: ({ prefixes, next }: KeyPage<unknown>) => ({
      Prefix: encode(prefix),
      Delimiter: encode(delimiter),
      EncodingType: encoding,
      IsTruncated: next !== undefined,
      CommonPrefixes: prefixes.map((each) => ({ Prefix: encode(each) })),
    }),
  }
}

async function objectsAfter(call: Call, after: string | undefined, hasOwner = true) {
  const { buckets, name, read } = call
  const { encode, keys, fieldsOf } = listingOf(call, 'max-keys')
  const page = await buckets.objects(name.bucket, { ...keys, after: after || undefined }, read)
  const owner = hasOwner ? ownerOf(call) : undefined
  const entryOf = ({ key, modifiedAt, etag, size }: ListedObject) => ({
    Key: encode(key),
    LastModified: xmlTime(modifiedAt),
    ETag: quotedEtag(etag),
    Size: size,
    StorageClass: 'STANDARD',
    Owner: owner,
  })
  const fields = { Name: name.bucket, MaxKeys: keys.limit, ...fieldsOf(page) }
  return { encode, page, fields, entries: page.items.map(entryOf) }
}

export const objects: Handler = async (call) => {
  const marker = call.query.get('marker') ?? ''
  const { encode, page, fields, entries } = await objectsAfter(call, marker)
  return {
    xml: ['ListBucketResult', { ...fields, Marker: encode(marker), NextMarker: encode(page.next), Contents: entries }],
  }
}

const tokenOf = (key: string): string => Buffer.from(key).toString('base64url')

function keyInToken(token: string): string {
  const key = Buffer.from(token, 'base64url').toString()
  if (tokenOf(key) === token) return key
  throw new S3Error('InvalidArgument', `the continuation token ${quoted(token)} is not from a listing of this cluster`)
}

export const objectsV2: Handler = async (call) => {
  const { query } = call
  oneOf(query, 'list-type', ['2'])
  const token = query.get('continuation-token')
  const startAfter = query.get('start-after')
  const after = token ? keyInToken(token) : startAfter
  const { encode, page, fields, entries } = await objectsAfter(call, after, query.get('fetch-owner') === 'true')
  const paging = {
    KeyCount: page.items.length + page.prefixes.length,
    StartAfter: encode(startAfter || undefined),
    ContinuationToken: token,
    NextContinuationToken: page.next && tokenOf(page.next),
  }
  return { xml: ['ListBucketResult', { ...fields, ...paging, Contents: entries }] }
}

export const versions: Handler = async (call) => {
  const marker = call.query.get('key-marker') ?? ''
  const versionMarker = call.query.get('version-id-marker') ?? ''
  checkVersion(versionMarker || undefined)
  const { encode, page, fields, entries } = await objectsAfter(call, marker)
  const paging = {
    KeyMarker: encode(marker),
    VersionIdMarker: versionMarker,
    NextKeyMarker: encode(page.next),
    NextVersionIdMarker: page.next && 'null',
  }
  const Version = entries.map((entry) => ({ ...entry, VersionId: 'null', IsLatest: true }))
  return { xml: ['ListVersionsResult', { ...fields, ...paging, Version }] }
}

export const uploads: Handler = async (call) => {
  const { buckets, name, query, read } = call
  const { encode, keys, fieldsOf } = listingOf(call, 'max-uploads')
  const after = query.get('key-marker') || undefined
  const afterId = (after && query.get('upload-id-marker')) || undefined
  const page = await buckets.uploads(name.bucket, { ...keys, after, afterId }, read)
  const last = page.items.at(-1)
  const fields = {
    Bucket: name.bucket,
    MaxUploads: keys.limit,
    ...fieldsOf(page),
    KeyMarker: encode(after ?? ''),
    UploadIdMarker: afterId ?? '',
    NextKeyMarker: encode(page.next),
    // A page may end with a common prefix, which has no ID.
    NextUploadIdMarker: last?.key === page.next ? last?.uploadId : undefined,
    Upload: page.items.map(({ key, uploadId, createdAt, checksum }) => ({
      Key: encode(key),
      UploadId: uploadId,
      Initiated: xmlTime(createdAt),
      Initiator: ownerOf(call),
      Owner: ownerOf(call),
      StorageClass: 'STANDARD',
      ChecksumAlgorithm: checksum?.algorithm,
      ChecksumType: checksum?.type,
    })),
  }
  return { xml: ['ListMultipartUploadsResult', fields] }
}
