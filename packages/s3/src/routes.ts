/** Finds the operation of a request, and refuses a request that could be taken for another. */

import { ClusterError } from '@cluster/interface'
import { missingScope } from '@cluster/interface/api'
import type { Caller } from './access.ts'
import { notImplemented, quoted, S3Error } from './errors.ts'
import * as buckets from './operations/buckets.ts'
import type { Operation } from './operations/call.ts'
import * as copies from './operations/copies.ts'
import * as listings from './operations/listings.ts'
import * as multipart from './operations/multipart.ts'
import * as reads from './operations/reads.ts'
import * as settings from './operations/settings.ts'
import * as writes from './operations/writes.ts'
import { checkPromises } from './promises.ts'
import { CONTENT_HEADERS, checkName, checkVersion, isHoisted, type S3Request } from './request.ts'

const CONDITIONS = ['if-match', 'if-none-match']
const COPY = 'x-amz-copy-source'
const SOURCE = [...CONDITIONS, 'if-modified-since', 'if-unmodified-since'].map((name) => `${COPY}-${name}`)
const LISTING = ['prefix', 'delimiter', 'encoding-type']
const READ = ['versionId', 'partNumber', ...CONTENT_HEADERS.map((name) => `response-${name}`)]

/** By method and kind of resource. The first operation that a request selects is the one. */
const OPERATIONS: Readonly<Record<string, readonly Operation[]>> = {
  'GET service': [
    {
      name: 'ListBuckets',
      run: buckets.list,
      scopes: ['read'],
      query: ['prefix', 'max-buckets', 'continuation-token', 'bucket-region'],
    },
  ],
  'HEAD bucket': [{ name: 'HeadBucket', run: buckets.head, scopes: ['read'] }],
  'PUT bucket': [settings.putBucketAcl, { name: 'CreateBucket', run: buckets.create, scopes: ['add'] }],
  'DELETE bucket': [...settings.bucketDeletions, { name: 'DeleteBucket', run: buckets.remove, scopes: ['unpin'] }],
  'POST bucket': [{ name: 'DeleteObjects', run: writes.removeMany, scopes: ['unpin'], when: ['delete'] }],
  'GET bucket': [
    { name: 'GetBucketLocation', run: buckets.location, scopes: ['read'], when: ['location'] },
    ...settings.bucketReads,
    {
      name: 'ListMultipartUploads',
      run: listings.uploads,
      scopes: ['read'],
      when: ['uploads'],
      query: [...LISTING, 'max-uploads', 'key-marker', 'upload-id-marker'],
    },
    {
      name: 'ListObjectVersions',
      run: listings.versions,
      scopes: ['read'],
      when: ['versions'],
      query: [...LISTING, 'max-keys', 'key-marker', 'version-id-marker'],
    },
    {
      name: 'ListObjectsV2',
      run: listings.objectsV2,
      scopes: ['read'],
      when: ['list-type'],
      query: [...LISTING, 'max-keys', 'continuation-token', 'start-after', 'fetch-owner'],
    },
    { name: 'ListObjects', run: listings.objects, scopes: ['read'], query: [...LISTING, 'max-keys', 'marker'] },
  ],
  'HEAD object': [{ name: 'HeadObject', run: reads.get, scopes: ['read'], query: READ }],
  'GET object': [
    // The view lets a key list parts with either `read` or `add`.
    {
      name: 'ListParts',
      run: multipart.parts,
      scopes: [],
      when: ['uploadId'],
      query: ['max-parts', 'part-number-marker'],
    },
    {
      name: 'GetObjectAttributes',
      run: reads.attributes,
      scopes: ['read'],
      when: ['attributes'],
      query: ['versionId'],
    },
    ...settings.objectReads,
    { name: 'GetObject', run: reads.get, scopes: ['read'], query: READ },
  ],
  'PUT object': [
    settings.putObjectAcl,
    {
      name: 'UploadPartCopy',
      run: copies.part,
      scopes: ['read', 'add'],
      when: ['uploadId', COPY],
      query: ['partNumber'],
      headers: [...SOURCE, `${COPY}-range`],
    },
    { name: 'UploadPart', run: multipart.putPart, scopes: ['add'], when: ['uploadId'], query: ['partNumber'] },
    {
      name: 'CopyObject',
      run: copies.object,
      scopes: ['read', 'add'],
      when: [COPY],
      headers: [...SOURCE, ...CONDITIONS],
    },
    { name: 'PutObject', run: writes.put, scopes: ['add'], headers: CONDITIONS },
  ],
  'POST object': [
    { name: 'CreateMultipartUpload', run: multipart.begin, scopes: ['add'], when: ['uploads'] },
    {
      name: 'CompleteMultipartUpload',
      run: multipart.complete,
      scopes: ['add'],
      when: ['uploadId'],
      headers: CONDITIONS,
    },
  ],
  'DELETE object': [
    settings.deleteObjectTagging,
    { name: 'AbortMultipartUpload', run: multipart.abort, scopes: ['add'], when: ['uploadId'] },
    { name: 'DeleteObject', run: writes.remove, scopes: ['unpin'], query: ['versionId'], headers: ['if-match'] },
  ],
}

const namesNo = (what: 'bucket' | 'object', { headers }: S3Request): S3Error =>
  new S3Error(
    'InvalidRequest',
    `the request names no ${what}. If ${quoted(headers.get('host') ?? '')} starts with the bucket, use path-style requests, or add its domain to api.s3.domains`,
  )

/** If the bucket is in a host that `domains` lacks, the start of the key would pass for the bucket. */
export async function checkStyle(request: S3Request, { buckets, read }: Caller): Promise<void> {
  const { name, query, headers, hostBuckets } = request
  // The path's own bucket may not exist yet. Creating it would have all later requests refused.
  for (const bucket of hostBuckets)
    if (bucket === name.bucket || (await buckets.exists(bucket, read)))
      throw new S3Error(
        'InvalidRequest',
        `the host ${quoted(headers.get('host') ?? '')} starts with the bucket ${quoted(bucket)}. If the client has put it there, use path-style requests, or add the rest of the host to api.s3.domains. If the endpoint has this name, add the whole host`,
      )
  if (name.key === '' && /^((Get|Put|Copy|Delete)Object|UploadPart)$/.test(query.get('x-id') ?? ''))
    throw namesNo('object', request)
}

const PARAMETERS: ReadonlySet<string> = new Set([
  ...Object.values(OPERATIONS).flatMap((all) => all.flatMap(({ when = [], query = [] }) => [...when, ...query])),
  // `mc watch` selects MinIO's stream of events with a parameter that has a value.
  'events',
])

/**
 * Returns a parameter that may select an action other than `operation`. In a write, any unknown one may, and a mistake
 * would destroy data. A read ignores hints, which unlike subresources have a value, and belong to no other kind of request.
 */
function strangerIn({ isRead, query }: S3Request, operation: Operation, siblings: readonly Operation[]) {
  const isOwn = (name: string) => operation.when?.includes(name) || operation.query?.includes(name)
  const isHint = (name: string) =>
    siblings.some((each) => each.query?.includes(name)) || (query.get(name) !== '' && !PARAMETERS.has(name))
  // S3 leaves names that start with `x-` to clients.
  return query.keys().find((name) => !(/^x-/i.test(name) || isHoisted(name) || isOwn(name) || (isRead && isHint(name))))
}

export function operationOf(request: S3Request, { account, scopes }: Pick<Caller, 'account' | 'scopes'>): Operation {
  const { method, name, query, headers } = request
  const resource = name.key !== '' ? 'object' : name.bucket !== '' ? 'bucket' : 'service'
  if (resource !== 'service') checkName(name)
  const refusal = (what: string) =>
    resource === 'service' ? namesNo('bucket', request) : notImplemented(`${what} for the ${resource}`)
  const siblings = OPERATIONS[`${method} ${resource}`] ?? []
  const operation = siblings.find(({ when = [] }) =>
    when.every((selector) => (selector === COPY ? headers : query).has(selector)),
  )
  if (operation === undefined) throw refusal(`this ${method} request`)
  const stranger = strangerIn(request, operation, siblings)
  if (stranger !== undefined) throw refusal(`a ${method} with the parameter ${quoted(stranger)}`)
  checkVersion(query.get('versionId'))
  checkPromises(request, operation.name, operation.headers)
  const scope = operation.scopes.find((each) => missingScope(each, scopes))
  if (scope !== undefined) throw new ClusterError('SCOPE_MISSING', { scope })
  for (const header of ['x-amz-expected-bucket-owner', 'x-amz-source-expected-bucket-owner'])
    if ((headers.get(header) || account) !== account)
      throw new S3Error('AccessDenied', `${header} differs from the owner, which is ${quoted(account)}`)
  return operation
}
