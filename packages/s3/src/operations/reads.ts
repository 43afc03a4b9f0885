import { type ByteRange, type Checksum, PARTS_MAX, type StoredObject } from '@cluster/interface'
import { selectRange } from '@cluster/rest-api/serving'
import { checksumField, checksumHeaders } from '../checksums.ts'
import { notModifiedBy, quotedEtag, wholeSeconds } from '../conditions.ts'
import { quoted, S3Error } from '../errors.ts'
import { CID_HEADER, headersToSend } from '../object-headers.ts'
import { type Fields, integerIn } from '../request.ts'
import { type Handler, pageSizeIn } from './call.ts'

const lastModifiedOf = ({ modifiedAt }: StoredObject): string => wholeSeconds(modifiedAt).toUTCString()

interface Selection {
  /** Undefined for the whole object. */
  readonly range?: ByteRange | undefined
  /** The checksum of exactly the selected bytes, which a client may verify. */
  readonly checksum?: Checksum | undefined
}

function selectPart({ parts, size, checksum }: StoredObject, number: number): Selection {
  const all = parts ?? [[size, checksum?.value]]
  const part = all[number - 1]
  if (part === undefined) throw new S3Error('InvalidPart', `there is no part ${number}: the object has ${all.length}`)
  const [length, value] = part
  const start = all.slice(0, number - 1).reduce((sum, [each]) => sum + each, 0)
  return {
    range: size === 0 ? undefined : { start, end: start + length },
    checksum: checksum && value !== undefined ? { ...checksum, value } : undefined,
  }
}

function selectBytes(object: StoredObject, headers: Fields): Selection {
  const { size, checksum } = object
  const wanted = headers.get('range')
  const validator = headers.get('if-range')
  const isCurrent = validator === undefined || [quotedEtag(object.etag), lastModifiedOf(object)].includes(validator)
  if (wanted === undefined || !isCurrent) return { checksum }
  const { status, range } = selectRange({ size, etag: '"-"' }, { range: wanted }, {})
  if (status === 416)
    throw new S3Error('InvalidRange', `the range ${quoted(wanted)} is outside the object's ${size} bytes`, {
      headers: { 'content-range': `bytes */${size}` },
      // The AWS Common Runtime asks for a range first, and recognizes an empty object by this size.
      fields: { RangeRequested: wanted, ActualObjectSize: String(size) },
    })
  return range === undefined ? { checksum } : { range }
}

/** GetObject and HeadObject. */
export const get: Handler = async ({ buckets, method, name, query, headers, read }) => {
  const partNumber = integerIn(query, 'partNumber', 1, PARTS_MAX)
  if (partNumber !== undefined && headers.has('range'))
    throw new S3Error('InvalidRequest', 'send either a Range header or partNumber, not both')
  const object = await buckets.object(name, read)
  const validators = { etag: quotedEtag(object.etag), 'last-modified': lastModifiedOf(object) }
  const described = headersToSend(object.headers, query)
  if (notModifiedBy(object, headers) !== undefined) {
    const caching = Object.entries(described).filter(([header]) => header === 'cache-control' || header === 'expires')
    return { status: 304, headers: { ...Object.fromEntries(caching), ...validators } }
  }
  const { range, checksum } = partNumber === undefined ? selectBytes(object, headers) : selectPart(object, partNumber)
  const size = range === undefined ? object.size : range.end - range.start
  return {
    status: range === undefined ? 200 : 206,
    headers: {
      ...described,
      ...validators,
      'accept-ranges': 'bytes',
      [CID_HEADER]: object.cid,
      ...(range && size > 0 && { 'content-range': `bytes ${range.start}-${range.end - 1}/${object.size}` }),
      ...(partNumber !== undefined && object.parts && { 'x-amz-mp-parts-count': String(object.parts.length) }),
      ...(headers.get('x-amz-checksum-mode')?.toUpperCase() === 'ENABLED' && checksumHeaders(checksum)),
    },
    content: {
      name: object.cid,
      size,
      ...(method === 'GET' && size > 0 && { chunks: buckets.read(object, range, read) }),
    },
  }
}

function partsOf({ parts, checksum }: StoredObject, headers: Fields) {
  if (parts === undefined) return undefined
  const after = integerIn(headers, 'x-amz-part-number-marker') ?? 0
  const limit = pageSizeIn(headers, 'x-amz-max-parts')
  const page = parts.slice(after, after + limit)
  return {
    PartsCount: parts.length,
    PartNumberMarker: after,
    NextPartNumberMarker: after + page.length,
    MaxParts: limit,
    IsTruncated: after + page.length < parts.length,
    Part: page.map(([size, value], index) => ({
      PartNumber: after + index + 1,
      Size: size,
      ...(checksum && value !== undefined && checksumField({ ...checksum, value })),
    })),
  }
}

export const attributes: Handler = async ({ buckets, name, headers, read }) => {
  const object = await buckets.object(name, read)
  const { checksum } = object
  const all = {
    ETag: object.etag,
    Checksum: checksum && { ...checksumField(checksum), ChecksumType: checksum.type },
    ObjectParts: partsOf(object, headers),
    StorageClass: 'STANDARD',
    ObjectSize: object.size,
  }
  const wanted = (headers.get('x-amz-object-attributes') ?? '').split(',').map((each) => each.trim())
  const unknown = wanted.find((each) => !Object.hasOwn(all, each))
  if (unknown !== undefined)
    throw new S3Error(
      'InvalidArgument',
      `x-amz-object-attributes has ${quoted(unknown)}, but must list some of ${Object.keys(all).join(', ')}`,
    )
  const fields = Object.fromEntries(Object.entries(all).filter(([field]) => wanted.includes(field)))
  return { headers: { 'last-modified': lastModifiedOf(object) }, xml: ['GetObjectAttributesResponse', fields] }
}
