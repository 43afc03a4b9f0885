import { type AddOptions, type AddSource, badRequest, ClusterError, decodeFileName } from '@cluster/interface'
import { SYMLINK_BYTES_MAX } from '@cluster/interface/api'
import { decodePercent } from '@cluster/runtime/text'
import { cleanPath } from '../contract/clean-path.ts'
import { parsePartName } from '../contract/part-name.ts'
import { headerParameters, headerToken } from './content-disposition.ts'
import { type Part, parseMultipart } from './multipart.ts'

/** Returns the boundary of a multipart body. Throws BAD_REQUEST with Go's message. */
export const boundaryOf = (contentType: string): string => {
  const token = headerToken(contentType)
  if (token !== 'multipart/form-data' && token !== 'multipart/mixed') {
    throw new ClusterError('BAD_REQUEST', { why: "request Content-Type isn't multipart/form-data" })
  }
  const boundary = headerParameters(contentType).get('boundary')
  if (!boundary) throw new ClusterError('BAD_REQUEST', { why: 'no multipart boundary param in Content-Type' })
  return boundary
}

const dispositionOf = ({ headers }: Part, parameter: 'name' | 'filename'): string =>
  headerParameters(headers.get('content-disposition') ?? '').get(parameter) ?? ''

/**
 * Returns the file path of a multipart part. The path is decoded like a query string (`+` is a space), and normalized
 * so that it cannot escape the root of the upload.
 */
const pathOf = (part: Part): string => {
  const name = dispositionOf(part, 'filename')
  return cleanPath(`/${decodePercent(name.replaceAll('+', ' '), decodeFileName) ?? name}`).slice(1)
}

const readLink = async (body: AsyncIterable<Uint8Array>): Promise<string> => {
  let target = Buffer.alloc(0)
  for await (const chunk of body) {
    target = Buffer.concat([target, chunk])
    if (target.length > SYMLINK_BYTES_MAX) throw badRequest('the target of a symlink is too long')
  }
  return decodeFileName(target)
}

const sourceOf = async (part: Part): Promise<AddSource> => {
  const path = pathOf(part)
  const type = headerToken(part.headers.get('content-type') ?? '')
  if (type === 'application/x-directory' || type === 'multipart/form-data') return { type: 'directory', path }
  if (type === 'application/symlink') return { type: 'symlink', path, target: await readLink(part.body) }
  return { type: 'file', path, content: part.body }
}

const rejectNoCopy = (part: Part, { noCopy }: AddOptions): void => {
  if (!noCopy) return
  const known = part.headers.has('abspath') || part.headers.has('abspath-encoded')
  throw badRequest(
    known
      ? 'nocopy is not supported: add the file without it'
      : "missing file path or URL, can't create filestore reference",
  )
}

/**
 * Yields the files, directories and symlinks of an upload. Throws if the upload is empty, unless `options.wrap` is set.
 */
export async function* addSources(
  stream: AsyncIterable<Uint8Array>,
  boundary: string,
  options: AddOptions,
): AsyncIterable<AddSource> {
  let empty = true
  for await (const part of parseMultipart(stream, boundary)) {
    empty = false
    const source = await sourceOf(part)
    if (source.type === 'file') rejectNoCopy(part, options)
    yield options.preserveMode || options.preserveMtime
      ? { ...source, ...parsePartName(dispositionOf(part, 'name'), options) }
      : source
  }
  if (empty && !options.wrap) throw badRequest('the upload contains no files')
}

/** Returns the name and content of an uploaded CAR file. Only the first part of the upload is used. */
export const carOf = async (
  stream: AsyncIterable<Uint8Array>,
  boundary: string,
): Promise<{ name: string; content: AsyncIterable<Uint8Array> }> => {
  for await (const part of keepOpen(parseMultipart(stream, boundary))) {
    const source = await sourceOf(part)
    if (source.type !== 'file') throw badRequest('expected CAR file is not of type file')
    return { name: source.path, content: source.content }
  }
  throw badRequest('the upload contains no files')
}

/** Wraps an iterable so that leaving the loop early does not close the source, and the rest can be read later. */
async function* keepOpen<T>(source: AsyncIterable<T>): AsyncIterable<T> {
  const iterator = source[Symbol.asyncIterator]()
  for (;;) {
    const { done, value } = await iterator.next()
    if (done) return
    yield value
  }
}
