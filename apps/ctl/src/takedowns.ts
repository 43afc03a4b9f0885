/** The arguments of the `denylist` commands. */

import { pipeline } from 'node:stream'
import { errorText, takedownPathInUrl } from '@cluster/interface'
import { publicUrl } from '@cluster/runtime/text'
import { filePathArgument, requiredArgument } from './arguments.ts'
import { ClientError } from './client-error.ts'
import { quoted } from './pin-names.ts'
import { contentOf } from './sources.ts'

/** Returns the path that a CID, a path or a URL stands for. Throws ClientError. */
export const takedownPath = (text: string): string =>
  filePathArgument(takedownPathInUrl(text) ?? requiredArgument(text, 'a CID, a path or a URL'))

/** Reads a file, a URL or the standard input, and decompresses it if it is in the gzip format. Throws ClientError. */
export async function denylistText(source: string): Promise<AsyncIterable<Uint8Array>> {
  async function* explained(chunks: AsyncIterable<Uint8Array>) {
    try {
      // `contentOf` reuses its buffer.
      for await (const chunk of chunks) yield Buffer.from(chunk)
    } catch (err) {
      throw err instanceof ClientError ? err : new ClientError(`reading ${quoted(publicUrl(source))}`, errorText(err))
    }
  }
  const chunks = explained(contentOf(source))
  const { done, value: first } = await chunks.next()
  // The download of a pipeline has probably failed, and an empty list would lift all takedowns of the old one.
  if (done) throw new ClientError('', 'the list is empty. Fix: to remove a list, use "denylist rm --list"')
  const all = async function* () {
    yield first
    yield* chunks
  }
  // No text starts with this control character, so one byte is enough.
  if (first[0] !== 0x1f) return all()
  const { createGunzip } = await import('node:zlib')
  // The reader of the last stream gets the error.
  return explained(pipeline(all, createGunzip(), () => undefined))
}
