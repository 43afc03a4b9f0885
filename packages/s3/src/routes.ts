/** Finds the operation of a request, and refuses whatever that operation would otherwise ignore. */

import { CHECKSUM_ALGORITHMS, ClusterError, type Scope } from '@cluster/interface'
import { missingScope } from '@cluster/interface/api'
import type { Caller } from './access.ts'
import { headerOf } from './checksums.ts'
import { notImplemented, quoted, S3Error } from './errors.ts'
import { CONTENT_HEADERS, METADATA_PREFIX } from './object-headers.ts'
import * as buckets from './operations/buckets.ts'
import type { Handler } from './operations/call.ts'
import * as copies from './operations/copies.ts'
import * as listings from './operations/listings.ts'
import * as multipart from './operations/multipart.ts'
import * as reads from './operations/reads.ts'
import * as writes from './operations/writes.ts'
import { checkName, checkVersion, type S3Request } from './request.ts'

interface Operation {
  readonly name: string
  readonly run: Handler
  /** Checked before any of the body is read. What depends on the bucket's content is left to the account's view. */
  readonly scopes: readonly Scope[]
  /** The query parameters and headers that select it among those of its method. */
  readonly when?: readonly string[]
  readonly query?: readonly string[]
  /** The conditions and the `x-amz-*` headers that it honours, besides the common ones. */
  readonly headers?: readonly string[]
}

const CONDITIONS = ['if-match', 'if-none-match']
const READ_CONDITIONS = [...CONDITIONS, 'if-modified-since', 'if-unmodified-since']
const COPY = 'x-amz-copy-source'
const SOURCE = [...READ_CONDITIONS.map((name) => `${COPY}-${name}`), 'x-amz-source-expected-bucket-owner']
const LISTING = ['prefix', 'delimiter', 'encoding-type']
const READ = {
  query: ['versionId', 'partNumber', ...CONTENT_HEADERS.map((name) => `response-${name}`)],
  headers: [...READ_CONDITIONS, 'if-range'],
}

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
  'PUT bucket': [{ name: 'CreateBucket', run: buckets.create, scopes: ['add'] }],
  'DELETE bucket': [{ name: 'DeleteBucket', run: buckets.remove, scopes: ['unpin'] }],
  'POST bucket': [{ name: 'DeleteObjects', run: writes.removeMany, scopes: ['unpin'], when: ['delete'] }],
  'GET bucket': [
    { name: 'GetBucketLocation', run: buckets.location, scopes: ['read'], when: ['location'] },
    { name: 'GetBucketVersioning', run: buckets.versioning, scopes: ['read'], when: ['versioning'] },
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
  'HEAD object': [{ name: 'HeadObject', run: reads.get, scopes: ['read'], ...READ }],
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
      headers: ['x-amz-object-attributes', 'x-amz-max-parts', 'x-amz-part-number-marker'],
    },
    { name: 'GetObjectTagging', run: reads.tags, scopes: ['read'], when: ['tagging'], query: ['versionId'] },
    { name: 'GetObject', run: reads.get, scopes: ['read'], ...READ },
  ],
  'PUT object': [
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
      headers: [...CONDITIONS, 'x-amz-mp-object-size'],
    },
  ],
  'DELETE object': [
    { name: 'AbortMultipartUpload', run: multipart.abort, scopes: ['add'], when: ['uploadId'] },
    { name: 'DeleteObject', run: writes.remove, scopes: ['unpin'], query: ['versionId'], headers: ['if-match'] },
  ],
}

/** Headers that any request may have. Clients repeat some of an object's on each of its parts. */
const COMMON_HEADERS: ReadonlySet<string> = new Set([
  ...['algorithm', 'credential', 'date', 'expires', 'signature', 'signedheaders'].map((name) => `x-amz-${name}`),
  ...['algorithm', 'mode', 'type'].map((name) => `x-amz-checksum-${name}`),
  ...CHECKSUM_ALGORITHMS.map(headerOf),
  'x-amz-content-sha256',
  'x-amz-decoded-content-length',
  'x-amz-expected-bucket-owner',
  'x-amz-metadata-directive',
  'x-amz-sdk-checksum-algorithm',
  'x-amz-trailer',
  // These describe the client, or offer something that a server need not take up.
  'x-amz-api-version',
  'x-amz-bypass-governance-retention',
  'x-amz-optional-object-attributes',
  'x-amz-request-payer',
  'x-amz-te',
  'x-amz-user-agent',
])

/** The values that ask for what the cluster does anyway. */
const TRUE_VALUES: ReadonlyMap<string, readonly string[]> = new Map([
  ['x-amz-acl', ['private', 'bucket-owner-full-control', 'bucket-owner-read']],
  ['x-amz-bucket-object-lock-enabled', ['false']],
  ['x-amz-object-lock-legal-hold', ['off']],
  ['x-amz-object-ownership', ['bucketownerenforced']],
  ['x-amz-storage-class', ['standard']],
  ['x-amz-tagging-directive', ['copy', 'replace']],
])

function checkHeaders({ method, headers }: S3Request, { name: operation, when, headers: own }: Operation): void {
  // A read is still right if it ignores a condition.
  const asking = method === 'GET' || method === 'HEAD' ? /^x-amz-/ : /^(x-amz-|if-|content-range$)/
  for (const [name, value] of headers) {
    if (!asking.test(name) || value === '' || COMMON_HEADERS.has(name) || name.startsWith(METADATA_PREFIX)) continue
    if (when?.includes(name) || own?.includes(name)) continue
    const values = TRUE_VALUES.get(name)
    if (values === undefined) throw notImplemented(`the header ${quoted(name)} of ${operation}`)
    if (!values.includes(value.toLowerCase())) throw notImplemented(`${name}: ${quoted(value)}`)
  }
}

function checkQuery({ method, query }: S3Request, resource: string, { when, query: own }: Operation): void {
  // S3 leaves names that start with `x-` to clients. Those with `x-amz-` count as headers.
  const unknown = query.keys().find((name) => !/^x-/i.test(name) && !when?.includes(name) && !own?.includes(name))
  if (unknown !== undefined) throw notImplemented(`the parameter ${quoted(unknown)} in a ${method} of the ${resource}`)
  checkVersion(query.get('versionId'))
}

const namesNo = (what: 'bucket' | 'object', { headers }: S3Request): S3Error =>
  new S3Error(
    'InvalidRequest',
    `the request names no ${what}. If ${quoted(headers.get('host') ?? '')} starts with the bucket, use path-style requests, or add its domain to api.s3.domains`,
  )

/** If the bucket is in a host that `domains` lacks, the start of the key would pass for the bucket. */
export async function checkStyle(request: S3Request, { buckets, read }: Caller): Promise<void> {
  const { name, query, headers, otherBuckets } = request
  for (const bucket of otherBuckets)
    if (await buckets.exists(bucket, read))
      throw new S3Error(
        'InvalidRequest',
        `the host ${quoted(headers.get('host') ?? '')} starts with the bucket ${quoted(bucket)}. If the client has put it there, use path-style requests, or add the rest of the host to api.s3.domains. If the endpoint has this name, add the whole host`,
      )
  if (name.key === '' && /^((Get|Put|Copy|Delete)Object|UploadPart)$/.test(query.get('x-id') ?? ''))
    throw namesNo('object', request)
}

export function operationOf(request: S3Request, { account, scopes }: Pick<Caller, 'account' | 'scopes'>): Operation {
  const { method, name, query, headers } = request
  const resource = name.key !== '' ? 'object' : name.bucket !== '' ? 'bucket' : 'service'
  if (resource !== 'service') checkName(name)
  const operation = OPERATIONS[`${method} ${resource}`]?.find(({ when = [] }) =>
    when.every((selector) => (selector === COPY ? headers : query).has(selector)),
  )
  if (operation === undefined)
    throw resource === 'service'
      ? namesNo('bucket', request)
      : notImplemented(`this ${method} request for the ${resource}`)
  checkQuery(request, resource, operation)
  checkHeaders(request, operation)
  const scope = operation.scopes.find((each) => missingScope(each, scopes))
  if (scope !== undefined) throw new ClusterError('SCOPE_MISSING', { scope })
  for (const header of ['x-amz-expected-bucket-owner', 'x-amz-source-expected-bucket-owner'])
    if ((headers.get(header) || account) !== account)
      throw new S3Error('AccessDenied', `${header} differs from the owner, which is ${quoted(account)}`)
  return operation
}
