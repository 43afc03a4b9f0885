import { createReadStream } from 'node:fs'
import { errorText, type Pin, Utf8Stream } from '@cluster/interface'
import { ClientError } from '../client-error.ts'
import { exportedPins, type Read } from './exported-pins.ts'
import { FileEnd } from './file-end.ts'
import { listedCids } from './listed-cids.ts'
import { THE_SOURCE } from './progress.ts'

/**
 * Yields the pins of a file, or of the standard input for `-`: an export, or a list of CIDs. Throws ClientError if it
 * cannot be read, has no pins, or does not start with one. With `mustBeComplete`, also if it is a damaged backup.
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
    const end = mustBeComplete ? new FileEnd() : undefined
    for await (const next of pinsIn(end?.watch(text) ?? text, warn)) {
      if (isEmpty && 'why' in next) throw fail(`${next.at}: ${next.why}. This is no list of pins`)
      isEmpty = false
      yield next
    }
    const why = isEmpty ? undefined : end?.verify()
    if (why !== undefined) yield { at: THE_SOURCE, cid: undefined, why }
  } catch (err) {
    throw err instanceof ClientError ? err : fail(errorText(err))
  }
  if (isEmpty) throw fail('there are no pins in it')
}

async function* pinsIn(
  chunks: AsyncGenerator<Uint8Array, undefined>,
  warn: (text: string) => void,
): AsyncGenerator<Read<Pin>> {
  const held: Uint8Array[] = []
  let start = ''
  while (start === '') {
    const { value, done } = await chunks.next()
    if (done) return
    held.push(value)
    start = Buffer.from(value).toString().trim()
  }
  const all = async function* () {
    yield* held
    yield* chunks
  }
  yield* /^[[{]/.test(start) ? exportedPins(all()) : listedCids(all(), start, warn)
}

/** The text as UTF-8, in whatever encoding of Unicode it was saved. */
async function* textOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, undefined> {
  const input = new Utf8Stream()
  for await (const chunk of chunks) yield input.push(chunk)
  yield input.end()
}
