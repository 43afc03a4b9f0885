import { type BulkChange, type Clock, ClusterError, errorText, isObject, pinOf } from '@cluster/interface'
import { encodeBulkEnd } from '../contract/history-json.ts'
import { parseCidText } from '../http/ids.ts'
import { optionsOfJson } from '../http/parameter-names.ts'
import { parsePinOptions } from '../http/pin-options.ts'

const NEWLINE = 10
/** Maximum length of a line. It equals the size limit for the body of a request that creates one pin. */
const LINE_MAX = 64 * 1024

const badRequest = (why: string, cause?: unknown): ClusterError =>
  new ClusterError('BAD_REQUEST', { why: `nothing was changed: ${why}` }, { cause })

/** Splits a body into lines in linear time, with at most one incomplete line in memory. */
async function* linesOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<{ bytes: Uint8Array; line: number }> {
  const pending = new Uint8Array(LINE_MAX)
  let size = 0
  let line = 1
  for await (const chunk of body) {
    for (let start = 0; start < chunk.length; ) {
      const end = chunk.indexOf(NEWLINE, start)
      const piece = chunk.subarray(start, end < 0 ? chunk.length : end)
      if (size + piece.length > LINE_MAX) throw badRequest(`line ${line} of the body exceeds ${LINE_MAX} bytes`)
      pending.set(piece, size)
      size += piece.length
      if (end < 0) break
      if (size > 0) yield { bytes: pending.subarray(0, size), line }
      size = 0
      line++
      start = end + 1
    }
  }
  if (size > 0) yield { bytes: pending.subarray(0, size), line }
}

type Line = BulkChange | { readonly type: 'end'; readonly changes: unknown }

const UTF8 = new TextDecoder('utf-8', { fatal: true })

/** Returns undefined for a blank line. */
function parseLine(bytes: Uint8Array, clock: Clock): Line | undefined {
  const text = UTF8.decode(bytes)
  if (text.trim() === '') return undefined
  const json: unknown = JSON.parse(text)
  if (!isObject(json)) throw new TypeError('the line is not a JSON object')
  const { type, cid, ...options } = json
  if (type === 'end') return { type, changes: json.changes }
  if (type !== 'pin' && type !== 'unpin') throw new TypeError(`type ${JSON.stringify(type)} must be pin, unpin or end`)
  if (typeof cid !== 'string') throw new TypeError('the line has no cid')
  if (type === 'pin') return { type, pin: pinOf(parseCidText(cid), parsePinOptions(optionsOfJson(options), clock)) }
  // Reject any other key on an unpin line. Ignoring a key such as `dry_run` would remove the pin against the user's
  // intent.
  const [other] = Object.keys(options)
  if (other !== undefined) throw new TypeError(`an unpin has only type and cid, not ${JSON.stringify(other)}`)
  return { type, cid: parseCidText(cid) }
}

/** Reads the body of `POST /bulk`. Throws BAD_REQUEST if a change is invalid, or if the body is incomplete. */
export async function* bulkChangesOf(body: AsyncIterable<Uint8Array>, clock: Clock): AsyncGenerator<BulkChange> {
  let count = 0
  let hasEnded = false
  for await (const { bytes, line } of linesOf(body)) {
    let parsed: Line | undefined
    try {
      parsed = parseLine(bytes, clock)
    } catch (err) {
      throw badRequest(`line ${line} of the body: ${errorText(err)}`, err)
    }
    if (parsed === undefined) continue
    if (hasEnded) throw badRequest(`line ${line} of the body comes after the end line`)
    if (parsed.type === 'end') {
      if (parsed.changes !== count)
        throw badRequest(`the body has ${count} changes, but its last line says ${JSON.stringify(parsed.changes)}`)
      hasEnded = true
    } else {
      count++
      yield parsed
    }
  }
  if (!hasEnded) throw badRequest(`the body is truncated, or lacks its last line, ${encodeBulkEnd(count)}`)
}
