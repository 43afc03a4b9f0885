import { type AddSource, encodeFileName } from '@cluster/interface'
import { partNameOf } from '../contract/part-name.ts'
import { coalesced } from './coalesce.ts'

const TYPES = {
  file: 'application/octet-stream',
  directory: 'application/x-directory',
  symlink: 'application/symlink',
} as const

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

/** Like `encodeURIComponent`, which throws for a name that is not UTF-8. */
const percentEncoded = (name: string): string =>
  name.replace(/[^\w.!~*'()-]+/g, (run) =>
    Array.from(encodeFileName(run), (byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join(''),
  )

async function* contentOf(source: AddSource): AsyncIterable<Uint8Array> {
  if (source.type === 'file') yield* source.content
  else if (source.type === 'symlink') yield encodeFileName(source.target)
}

/**
 * Encodes files, directories and symlinks as a multipart body, keeping their order. The format is the one that the
 * clients of Kubo and of the Go implementation send (docs/internals/go/rest.md#parts-of-an-upload).
 */
export const multipartBody = (
  sources: AsyncIterable<AddSource> | Iterable<AddSource>,
  boundary: string,
): AsyncIterable<Uint8Array> => coalesced(parts(sources, boundary))

async function* parts(
  sources: AsyncIterable<AddSource> | Iterable<AddSource>,
  boundary: string,
): AsyncGenerator<Uint8Array> {
  for await (const source of sources) {
    const name = percentEncoded(source.path)
    yield bytes(
      `--${boundary}\r\nContent-Disposition: form-data; name="${partNameOf(source)}"; filename="${name}"\r\n` +
        `Content-Type: ${TYPES[source.type]}\r\n\r\n`,
    )
    yield* contentOf(source)
    yield bytes('\r\n')
  }
  yield bytes(`--${boundary}--\r\n`)
}
