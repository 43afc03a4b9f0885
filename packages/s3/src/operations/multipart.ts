import { PARTS_MAX, type UploadName } from '@cluster/interface'
import { algorithmIn, checksumField, headerOf, multipartKind, requestedAlgorithm } from '../checksums.ts'
import { conditionOf, quotedEtag } from '../conditions.ts'
import { S3Error } from '../errors.ts'
import { CID_HEADER, headersToStore } from '../object-headers.ts'
import { encodePath, integerIn } from '../request.ts'
import { type Call, type Handler, ownerOf, pageSizeIn, xmlTime } from './call.ts'
import { chooseParts, listedPartsIn, multipartEtag } from './completion.ts'

const uploadOf = ({ name, query }: Call): UploadName => ({ ...name, uploadId: query.get('uploadId') ?? '' })

export const begin: Handler = async ({ buckets, name, headers, write }) => {
  const checksum = multipartKind(algorithmIn(headers, 'x-amz-checksum-algorithm'), headers)
  const upload = await buckets.beginUpload(name, { headers: headersToStore(headers), checksum, ...write })
  return {
    headers: {
      'x-amz-abort-date': new Date(upload.expiresAt).toUTCString(),
      ...(checksum && { 'x-amz-checksum-algorithm': checksum.algorithm, 'x-amz-checksum-type': checksum.type }),
    },
    xml: ['InitiateMultipartUploadResult', { Bucket: name.bucket, Key: name.key, UploadId: upload.uploadId }],
  }
}

/** The part that a request writes. It gets a checksum of its upload's algorithm, even if the client sends none. */
export async function partOf(call: Call) {
  const number = integerIn(call.query, 'partNumber', 1, PARTS_MAX)
  if (number === undefined) throw new S3Error('InvalidArgument', 'the parameter partNumber is missing')
  const upload = uploadOf(call)
  const requested = requestedAlgorithm(call.headers)
  const algorithm = (await call.buckets.upload(upload, call.read)).checksum?.algorithm ?? requested
  if (requested !== undefined && requested !== algorithm)
    throw new S3Error('InvalidRequest', `the part has a ${requested} checksum, but its upload needs ${algorithm}`)
  return { upload, number, algorithm }
}

export const putPart: Handler = async (call) => {
  const { upload, number, algorithm } = await partOf(call)
  const { etag, checksum } = await call.buckets.putPart(upload, number, call.payload.content(algorithm), call.write)
  return { headers: { etag: quotedEtag(etag), ...(checksum && { [headerOf(checksum.algorithm)]: checksum.value }) } }
}

export const parts: Handler = async (call) => {
  const { buckets, name, query, read } = call
  const after = query.get('part-number-marker') ? (integerIn(query, 'part-number-marker') ?? 0) : 0
  const limit = pageSizeIn(query, 'max-parts')
  const upload = await buckets.upload(uploadOf(call), read)
  const found = await buckets.parts(uploadOf(call), { after, limit: limit + 1 }, read)
  const page = found.slice(0, limit)
  const fields = {
    Bucket: name.bucket,
    Key: name.key,
    UploadId: upload.uploadId,
    Initiator: ownerOf(call),
    Owner: ownerOf(call),
    StorageClass: 'STANDARD',
    ChecksumAlgorithm: upload.checksum?.algorithm,
    ChecksumType: upload.checksum?.type,
    PartNumberMarker: after,
    NextPartNumberMarker: page.at(-1)?.number ?? after,
    MaxParts: limit,
    IsTruncated: limit > 0 && found.length > limit,
    Part: page.map(({ number, modifiedAt, etag, size, checksum }) => ({
      PartNumber: number,
      LastModified: xmlTime(modifiedAt),
      ETag: quotedEtag(etag),
      Size: size,
      ...checksumField(checksum),
    })),
  }
  return { xml: ['ListPartsResult', fields] }
}

export const complete: Handler = async (call) => {
  const { buckets, name, headers, payload, write } = call
  const listed = listedPartsIn(await payload.xml('CompleteMultipartUpload', { isChecksummed: false }))
  call.keepAlive()
  const { cid, etag, checksum } = await buckets.completeUpload(uploadOf(call), chooseParts(call, listed), {
    ...conditionOf(headers),
    ...write,
  })
  // A repeated completion returns the object that the first one has made.
  if (etag !== multipartEtag(listed))
    throw new S3Error('NoSuchUpload', 'the upload has already been completed with other parts: start it again')
  const fields = {
    Location: `/${name.bucket}/${encodePath(name.key)}`,
    Bucket: name.bucket,
    Key: name.key,
    ETag: quotedEtag(etag),
    ...checksumField(checksum),
    ChecksumType: checksum?.type,
  }
  return { headers: { [CID_HEADER]: cid }, xml: ['CompleteMultipartUploadResult', fields] }
}

export const abort: Handler = async (call) => {
  await call.buckets.abortUpload(uploadOf(call), call.write)
  return { status: 204 }
}
