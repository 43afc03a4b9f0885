import { createReadStream } from 'node:fs'
import { errorText, type Pin, Utf8Stream } from '@cluster/interface'
import { ClientError } from '../client-error.ts'
import { listInput } from '../standard-input.ts'
import { mentionsCid } from './cid-search.ts'
import type { Read, ReadPin } from './exported-pins.ts'
import { jsonPins } from './json-pins.ts'
import { withoutMark } from './kubo-pins.ts'
import { type Layout, SAMPLE } from './layout.ts'
import { listedCids } from './listed-cids.ts'
import { THE_SOURCE } from './progress.ts'
import { TruncationCheck } from './truncation-check.ts'

/** A list can start with a bracket too, in a name such as `[draft] map`. */
const JSON_START = /^(?:\{\s*["'}]|\[\s*[[{"\]])/
/** If this many items at the start have no CID, the input is taken for something other than a list of pins. */
const LEADING_ERRORS_MAX = 1_000
const MAY_BE_TRUNCATED = 'the last line has no line break and may be truncated'

/**
 * Yields the pins in a file, or in stdin if `file` is `-`. Throws ClientError if the input is unreadable or has no
 * CIDs. With `mustBeComplete`, also throws if the input is a corrupt backup, or if its last line may be truncated.
 */
export async function* filePins(file: string, layout: Layout, mustBeComplete = false): AsyncGenerator<Read<Pin>> {
  const fail = (why: string) => new ClientError(`reading ${file}`, why)
  const leading: Exclude<Read<Pin>, ReadPin>[] = []
  let hasCids = false
  try {
    const text = textOf(file === '-' ? listInput() : createReadStream(file))
    const end = new TruncationCheck()
    for await (const next of pinsIn(mustBeComplete ? end.watchWithChecksum(text) : end.watch(text), layout)) {
      if (hasCids || 'value' in next || mentionsCid(next.cid ?? '')) {
        hasCids = true
        yield* leading.splice(0)
        yield next
      } else if (leading.push(next) === LEADING_ERRORS_MAX) break
    }
    if (hasCids) yield* checkEnd(end, layout, mustBeComplete)
  } catch (err) {
    throw err instanceof ClientError ? err : fail(errorText(err).replaceAll(/\s+/g, ' '))
  }
  const [first] = leading
  if (!hasCids) throw fail(first ? `${first.at}: ${first.why}. This is not a list of pins` : 'no pins found')
}

function* checkEnd(end: TruncationCheck, layout: Layout, mustBeComplete: boolean): Generator<Read<Pin>> {
  if (end.verify(layout)) {
    if (mustBeComplete)
      throw new Error(
        `${MAY_BE_TRUNCATED}, so nothing was changed: if the file is complete, add a line break at its end`,
      )
    layout.warn(`${MAY_BE_TRUNCATED}: check that the file is complete, and the name and options of its last pin`)
  }
  if (mustBeComplete && layout.whyPartial !== undefined)
    yield { at: THE_SOURCE, cid: undefined, why: layout.whyPartial }
}

/** Detects the format of UTF-8 input, and yields its pins. */
export async function* pinsIn(
  chunks: AsyncGenerator<Uint8Array, undefined>,
  layout: Layout,
): AsyncGenerator<Read<Pin>> {
  const buffered: Uint8Array[] = []
  for (let size = 0; size < SAMPLE; ) {
    const { value, done } = await chunks.next()
    if (done) break
    buffered.push(value)
    size += value.length
  }
  const sample = withoutPreamble(Buffer.concat(buffered), layout)
  const start = sample.toString().trimStart()
  const all = async function* () {
    yield sample
    yield* chunks
  }
  const read = JSON_START.test(start) ? jsonPins : listedCids
  for await (const next of read(all(), start, layout)) yield withoutMark(next)
}

/** Blanks the lines before JSON, such as a comment or a warning saved by `2>&1`. They would make it pass for a list. */
function withoutPreamble(sample: Buffer, layout: Layout): Buffer {
  // In Latin-1, indexes are byte offsets.
  const text = sample.toString('latin1')
  const at = text.search(/^[[{](?:.*[[\]{},])?[ \t]*$/m)
  if (at <= 0 || !JSON_START.test(text.slice(at))) return sample
  const preamble = sample.toString('utf8', 0, at)
  if (preamble.trim() === '' || /^\s*[[{]/.test(preamble) || mentionsCid(preamble)) return sample
  layout.warn(`ignoring the text before the JSON: ${JSON.stringify(preamble.trim().slice(0, 100))}`)
  return Buffer.concat([Buffer.from(preamble.replaceAll(/[^\n]/g, '')), sample.subarray(at)])
}

/** Transcodes UTF-16 input to UTF-8. */
export async function* textOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, undefined> {
  const input = new Utf8Stream()
  for await (const chunk of chunks) yield input.push(chunk)
  yield input.end()
}
