import { type Body, type ByteRange, CHECKSUM_ALGORITHMS, type StoredObject } from '@cluster/interface'
import { type Algorithm, algorithmIn, checksumField, createDigester, headerOf } from '../checksums.ts'
import { conditionOf, notModifiedBy, preconditionFailed, quotedEtag } from '../conditions.ts'
import { notImplemented, quoted, S3Error } from '../errors.ts'
import { CID_HEADER, headersToStore } from '../object-headers.ts'
import { checkName, checkVersion, fromHeaderBytes, nameInPath, oneOf, splitAtFirst } from '../request.ts'
import { type Call, type Handler, xmlTime } from './call.ts'
import { partOf } from './multipart.ts'

async function sourceOf({ buckets, headers, read }: Call): Promise<StoredObject> {
  const text = fromHeaderBytes(headers.get('x-amz-copy-source') ?? '').toString()
  const [path, search] = splitAtFirst(text, '?')
  // Unlike in a URL's path, S3 reads a plus sign as a space here, and s5cmd relies on that.
  const name = nameInPath(path.replaceAll('+', ' '))
  const [parameter, version] = splitAtFirst(search, '=')
  if (name.key === '' || (text.includes('?') && parameter !== 'versionId'))
    throw new S3Error(
      'InvalidArgument',
      `x-amz-copy-source is ${quoted(text)}, but must be BUCKET/KEY, percent-encoded`,
    )
  checkName(name)
  checkVersion(version || undefined)
  const source = await buckets.object(name, read)
  const header = notModifiedBy(source, headers, 'x-amz-copy-source-')
  if (header !== undefined) throw preconditionFailed(header)
  return source
}

function contentOf(
  call: Call,
  source: StoredObject,
  range: ByteRange | undefined,
  algorithm: Algorithm | undefined,
): Body {
  const digester = createDigester(call.hashers, algorithm)
  async function* chunks() {
    for await (const chunk of call.buckets.read(source, range, call.read)) {
      digester.update(chunk)
      yield chunk
    }
  }
  return { chunks: chunks(), size: range === undefined ? source.size : range.end - range.start, digests: digester.end }
}

/** Reads the source only if the client asks for a checksum that it lacks. */
async function checksumOf(call: Call, source: StoredObject, algorithm: Algorithm | undefined) {
  if (algorithm === undefined || algorithm === source.checksum?.algorithm) return source.checksum
  const { chunks, digests } = contentOf(call, source, undefined, algorithm)
  for await (const _ of chunks);
  return digests().checksum
}

export const object: Handler = async (call) => {
  const { buckets, name, headers, write } = call
  const replaces = oneOf(headers, 'x-amz-metadata-directive', ['COPY', 'REPLACE']) === 'REPLACE'
  const algorithm = algorithmIn(headers, 'x-amz-checksum-algorithm')
  const claimed = CHECKSUM_ALGORITHMS.map(headerOf).find((header) => headers.has(header))
  if (claimed !== undefined) throw notImplemented(`the header ${claimed} of CopyObject`)
  const source = await sourceOf(call)
  using _ = buckets.hold(source)
  if (source.bucket === name.bucket && source.key === name.key && !replaces && algorithm === undefined)
    throw new S3Error(
      'InvalidRequest',
      'a copy of an object to itself must change it: set x-amz-metadata-directive to REPLACE',
    )
  const { cid, etag, modifiedAt, checksum } = await buckets.copy(source, name, {
    headers: replaces ? headersToStore(headers) : source.headers,
    checksum: await checksumOf(call, source, algorithm),
    ...conditionOf(headers),
    ...write,
  })
  const fields = {
    ETag: quotedEtag(etag),
    LastModified: xmlTime(modifiedAt),
    ...checksumField(checksum),
    ChecksumType: checksum?.type,
  }
  return { headers: { [CID_HEADER]: cid }, xml: ['CopyObjectResult', fields] }
}

/** Unlike the range of a read, this one must have both ends, within the source. */
function rangeOf(text: string | undefined, { size }: StoredObject): ByteRange | undefined {
  if (text === undefined) return undefined
  const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(text) ?? []
  const range = { start: Number(first), end: Number(last) + 1 }
  if (!(range.start < range.end))
    throw new S3Error('InvalidArgument', `x-amz-copy-source-range is ${quoted(text)}, but must be bytes=FIRST-LAST`)
  if (range.end > size)
    throw new S3Error('InvalidRange', `the range ${quoted(text)} exceeds the source's ${size} bytes`)
  return range
}

export const part: Handler = async (call) => {
  const { upload, number, algorithm } = await partOf(call)
  const source = await sourceOf(call)
  using _ = call.buckets.hold(source)
  const body = contentOf(call, source, rangeOf(call.headers.get('x-amz-copy-source-range'), source), algorithm)
  call.keepAlive()
  const { etag, modifiedAt, checksum } = await call.buckets.putPart(upload, number, body, call.write)
  const fields = { ETag: quotedEtag(etag), LastModified: xmlTime(modifiedAt), ...checksumField(checksum) }
  return { xml: ['CopyPartResult', fields] }
}
