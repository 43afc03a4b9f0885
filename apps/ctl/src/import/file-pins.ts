import { createReadStream } from 'node:fs'
import { errorText, type Pin, Utf8Stream } from '@cluster/interface'
import { ClientError } from '../client-error.ts'
import { exportedPins, type Read } from './exported-pins.ts'
import { listedCids } from './listed-cids.ts'
import { THE_SOURCE } from './progress.ts'
import { TruncationCheck } from './truncation-check.ts'

/**
 * Yields the pins in a file, or in stdin if `file` is `-`. The input is either a pinset export or a list of CIDs.
 * Throws ClientError if the input is unreadable or empty, or if its first item is not a pin. With `mustBeComplete`,
 * also throws if the input is a corrupt backup.
 */
export async function* filePins(
  file: string,
  warn: (text: string) => void,
  mustBeComplete = false,
): AsyncGenerator<Read<Pin>> {
  const fail = (why: string) => new ClientError(`reading ${file}`, why)
  let isEmpty = true
  try {
    const text = textOf(file === '-' ? process.stdin : createReadStream(file))
    const end = mustBeComplete ? new TruncationCheck() : undefined
    for await (const next of pinsIn(end?.watch(text) ?? text, warn)) {
      if (isEmpty && 'why' in next) throw fail(`${next.at}: ${next.why}. This is not a list of pins`)
      isEmpty = false
      yield next
    }
    const why = isEmpty ? undefined : end?.verify()
    if (why !== undefined) yield { at: THE_SOURCE, cid: undefined, why }
  } catch (err) {
    throw err instanceof ClientError ? err : fail(errorText(err))
  }
  if (isEmpty) throw fail('no pins found')
}

async function* pinsIn(
  chunks: AsyncGenerator<Uint8Array, undefined>,
  warn: (text: string) => void,
): AsyncGenerator<Read<Pin>> {
  const buffered: Uint8Array[] = []
  let start = ''
  while (start === '') {
    const { value, done } = await chunks.next()
    if (done) return
    buffered.push(value)
    start = Buffer.from(value).toString().trim()
  }
  const all = async function* () {
    yield* buffered
    yield* chunks
  }
  yield* /^[[{]/.test(start) ? exportedPins(all()) : listedCids(all(), start, warn)
}

/** Transcodes UTF-16 input to UTF-8. */
async function* textOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, undefined> {
  const input = new Utf8Stream()
  for await (const chunk of chunks) yield input.push(chunk)
  yield input.end()
}
