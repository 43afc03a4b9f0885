import {
  type BulkLine,
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  isObject,
  isPathNamespace,
  pinOf,
} from '@cluster/interface'
import { encodeBulkEnd } from '../contract/bulk-json.ts'
import { parseCidText, parseIpfsPath } from '../http/ids.ts'
import { optionsOfJson } from '../http/parameter-names.ts'
import type { KnownPeers } from '../http/peer-parameters.ts'
import { parsePinOptions } from '../http/pin-options.ts'

const NEWLINE = 10
/** Maximum length of a line. It equals the size limit for the body of a request that creates one pin. */
const LINE_MAX = 64 * 1024
/** How much of an invalid CID or path is repeated in its result. */
const ECHO_MAX = 1_000

const badRequest = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })

export interface BodyDeps {
  readonly clock: Clock
  readonly knownPeers?: KnownPeers
  resolve(path: string): Promise<CidText>
}

/**
 * Splits a body into lines in linear time, with at most one incomplete line in memory. A line is valid until the next
 * one is read. A line that is too long is yielded as undefined as soon as it exceeds the limit, since it may never end.
 */
class LineSplitter {
  readonly #pending = new Uint8Array(LINE_MAX)
  #size = 0;

  *push(chunk: Uint8Array): Generator<Uint8Array | undefined> {
    for (let start = 0; start < chunk.length; ) {
      const end = chunk.indexOf(NEWLINE, start)
      const piece = chunk.subarray(start, end < 0 ? chunk.length : end)
      const before = this.#size
      const size = before + piece.length
      this.#size = end < 0 ? size : 0
      if (size <= LINE_MAX) {
        this.#pending.set(piece, before)
        if (end >= 0) yield this.#pending.subarray(0, size)
      } else if (before <= LINE_MAX) yield undefined
      if (end < 0) return
      start = end + 1
    }
  }
}

/** Ends the last line of the body, which may lack its line break. */
async function* terminated(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* body
  yield Uint8Array.of(NEWLINE)
}

type Json = Readonly<Record<string, unknown>>

const UTF8 = new TextDecoder('utf-8', { fatal: true })

/** Returns undefined for a blank line. */
function jsonOf(bytes: Uint8Array | undefined): Json | undefined {
  if (bytes === undefined) throw new TypeError(`the line exceeds ${LINE_MAX} bytes`)
  const text = UTF8.decode(bytes)
  if (text.trim() === '') return undefined
  const json: unknown = JSON.parse(text)
  if (!isObject(json)) throw new TypeError('the line is not a JSON object')
  return json
}

function cidOf(cid: unknown, path: unknown, { resolve }: BodyDeps): CidText | Promise<CidText> {
  if (typeof cid === 'string' && path === undefined) return parseCidText(cid)
  if (typeof path !== 'string' || cid !== undefined) throw new TypeError('the line needs either a cid or a path')
  const [, namespace = '', rest = ''] = /^\/([^/]+)\/(.+)$/s.exec(path) ?? []
  if (!isPathNamespace(namespace)) throw new TypeError('the path must start with /ipfs/, /ipns/ or /ipld/')
  const parsed = parseIpfsPath(namespace, rest, '')
  const [, , root = '', name] = parsed.split('/')
  return namespace === 'ipns' || name !== undefined ? resolve(parsed) : root
}

async function changeOf({ type, cid, path, ...others }: Json, deps: BodyDeps): Promise<BulkLine> {
  if (type === 'pin') {
    const options = parsePinOptions(optionsOfJson(others), deps.clock, deps.knownPeers)
    return { type, pin: pinOf(await cidOf(cid, path, deps), options) }
  }
  if (type !== 'unpin') throw new TypeError(`type ${JSON.stringify(type)} must be pin, unpin or end`)
  // Reject any other key on an unpin line. Ignoring a key such as `dry_run` would remove the pin against the user's
  // intent.
  const [other] = Object.keys(others)
  if (other !== undefined) throw new TypeError(`an unpin has only type and cid or path, not ${JSON.stringify(other)}`)
  return { type, cid: await cidOf(cid, path, deps) }
}

type Line = BulkLine | { readonly type: 'end'; readonly changes: unknown }

async function parseLine(bytes: Uint8Array | undefined, number: number, deps: BodyDeps): Promise<Line | undefined> {
  let json: Json | undefined
  try {
    json = jsonOf(bytes)
    if (json === undefined) return undefined
    return json.type === 'end' ? { type: json.type, changes: json.changes } : await changeOf(json, deps)
  } catch (err) {
    const written = json?.cid ?? json?.path
    const cid = typeof written === 'string' ? written.slice(0, ECHO_MAX) : ''
    return { type: 'invalid', cid, error: `line ${number} of the body: ${errorText(err)}` }
  }
}

/** Reads the body of `POST /bulk`. Throws BAD_REQUEST if the body is incomplete. */
export async function* bulkLinesOf(body: AsyncIterable<Uint8Array>, deps: BodyDeps): AsyncGenerator<BulkLine> {
  const splitter = new LineSplitter()
  let number = 0
  let count = 0
  let hasEnded = false
  for await (const chunk of terminated(body))
    for (const bytes of splitter.push(chunk)) {
      const line = await parseLine(bytes, ++number, deps)
      if (line === undefined) continue
      if (hasEnded) throw badRequest(`line ${number} of the body comes after the end line`)
      if (line.type === 'end') {
        if (line.changes !== count)
          throw badRequest(`the body has ${count} changes, but its last line says ${JSON.stringify(line.changes)}`)
        hasEnded = true
      } else {
        count++
        yield line
      }
    }
  if (!hasEnded) throw badRequest(`the body is truncated, or lacks its last line, ${encodeBulkEnd(count)}`)
}
