import { createReadStream } from 'node:fs'
import { errorText, type Pin } from '@cluster/interface'
import type { Read, ReadPin } from '@cluster/pinset/import-plan'
import { THE_SOURCE } from '@cluster/pinset/import-plan'
import { Utf8Stream } from '@cluster/runtime/text'
import { ClientError } from '../client-error.ts'
import { listInput } from '../standard-input.ts'
import { mentionsCid } from './cid-search.ts'
import { jsonPins } from './json-pins.ts'
import { withoutMark } from './kubo-pins.ts'
import { type Layout, SAMPLE } from './layout.ts'
import { listedCids } from './listed-cids.ts'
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
  for (let size = 0; size < SAMPLE;) {
    const { value, done } = await chunks.next()
    if (done) break
    buffered.push(value)
    size += value.length
  }
  const sample = Buffer.concat(buffered)
  const start = sample.toString().trimStart()
  const isJson = JSON_START.test(start)
  if (!isJson) refusePreamble(start)
  const all = async function* () {
    yield sample
    yield* chunks
  }
  const read = isJson ? jsonPins : listedCids
  for await (const next of read(all(), start, layout)) yield withoutMark(next)
}

/** Read as a list, JSON would lose the options of its pins. */
function refusePreamble(start: string): void {
  const lines = start.matchAll(/^[[{](?:.*[[\]{},])?[ \t]*$/gm)
  const at = lines.find(({ index }) => JSON_START.test(start.slice(index)))?.index
  if (at !== undefined && !mentionsCid(start.slice(0, at)))
    throw new Error(`there is text before the JSON: remove ${JSON.stringify(start.slice(0, Math.min(at, 100)).trim())}`)
}

/** Transcodes UTF-16 input to UTF-8. */
export async function* textOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, undefined> {
  const input = new Utf8Stream()
  for await (const chunk of chunks) yield input.push(chunk)
  yield input.end()
}
