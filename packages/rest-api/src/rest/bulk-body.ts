import {
  type BulkLine,
  badRequest,
  type CidText,
  type Clock,
  errorText,
  isPathNamespace,
  PIN_MODES,
  type PinOptions,
  pinOf,
} from '@cluster/interface'
import { ObjectReader, type ReadObject } from '@cluster/runtime/text'
import { encodeBulkEnd } from '../contract/bulk-json.ts'
import { parseCidText, parseIpfsPath } from '../http/ids.ts'
import { optionsOfJson } from '../http/parameter-names.ts'
import type { KnownPeers } from '../http/peer-parameters.ts'
import { parsePinOptions } from '../http/pin-options.ts'
import { parseRequestJson } from '../http/request-json.ts'

/** Maximum length of an object. It equals the size limit for the body of a request that creates one pin. */
const OBJECT_MAX = 64 * 1024
/** How much of an invalid CID or path is repeated in its result. */
const ECHO_MAX = 1_000

export interface BodyDeps {
  readonly clock: Clock
  readonly knownPeers?: KnownPeers
  resolve(path: string): Promise<CidText>
}

/** Each list must be read to its end before the next one. */
async function* objectsOf(body: AsyncIterable<Uint8Array>, reader: ObjectReader): AsyncGenerator<Iterable<ReadObject>> {
  for await (const chunk of body) yield reader.push(chunk)
  yield reader.end()
}

type Json = Readonly<Record<string, unknown>>

/**
 * Reads the options of a pin, and refuses any other key. A pin from `GET /allocations` is a valid line, so the keys in
 * which the cluster reports its own findings are skipped.
 */
function optionsOf({ timestamp: _, size: __, max_depth: depth, ...json }: Json, deps: BodyDeps): PinOptions {
  const query = optionsOfJson(json, (key) => {
    throw new TypeError(`unknown key ${JSON.stringify(key)}: remove it, or put it in "metadata"`)
  })
  const mode = query.get('mode')
  if (mode && !PIN_MODES.some((known) => known === mode.toLowerCase()))
    throw new TypeError(`mode ${JSON.stringify(mode)} must be ${PIN_MODES.join(' or ')}`)
  const options = parsePinOptions(query, deps.clock, deps.knownPeers)
  if (depth !== undefined && depth !== null && depth !== (options.mode === 'direct' ? 0 : -1))
    throw new TypeError(`max_depth ${JSON.stringify(depth)} does not fit the mode ${options.mode}: set only the mode`)
  return options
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
    const options = optionsOf(others, deps)
    return { type, pin: pinOf(await cidOf(cid, path, deps), options) }
  }
  if (type === undefined) throw new TypeError('the line has no "type", which must be pin, unpin or end')
  if (type !== 'unpin') throw new TypeError(`type ${JSON.stringify(type)} must be pin, unpin or end`)
  // Reject any other key on an unpin line. Ignoring a key such as `dry_run` would remove the pin against the user's
  // intent.
  const { request, ...unknown } = others
  const [other] = Object.keys(unknown)
  if (other !== undefined) throw new TypeError(`an unpin has only type and cid or path, not ${JSON.stringify(other)}`)
  if (request === undefined) return { type, cid: await cidOf(cid, path, deps) }
  if (typeof request !== 'string' || !/^[0-9a-f]{32}$/.test(request))
    throw new TypeError('"request" must be the id of a request, which has 32 hexadecimal digits')
  return { type, cid: await cidOf(cid, path, deps), request }
}

type Line = BulkLine | { readonly type: 'end'; readonly json: Json }

const placeOf = ({ line, position }: ReadObject): string =>
  `${position === 1 ? '' : `object ${position} on `}line ${line} of the body`

async function parseLine(object: ReadObject, deps: BodyDeps): Promise<Line> {
  const invalid = (cid: string, why: string): Line => ({ type: 'invalid', cid, error: `${placeOf(object)}: ${why}` })
  if ('error' in object) return invalid('', object.error)
  const json = object.value
  try {
    return json.type === 'end' ? { type: json.type, json } : await changeOf(json, deps)
  } catch (err) {
    const written = json.cid ?? json.path
    return invalid(typeof written === 'string' ? written.slice(0, ECHO_MAX) : '', errorText(err))
  }
}

function checkEnd({ type: _, changes, ...others }: Json, count: number): void {
  const [other] = Object.keys(others)
  if (other !== undefined) throw badRequest(`the end line has only type and changes, not ${JSON.stringify(other)}`)
  if (changes !== count && changes !== String(count))
    throw badRequest(`the body has ${count} changes, but its last line says ${JSON.stringify(changes)}`)
}

/** Reads the body of `POST /bulk`. Throws BAD_REQUEST if the body is incomplete. */
export async function* bulkLinesOf(body: AsyncIterable<Uint8Array>, deps: BodyDeps): AsyncGenerator<BulkLine> {
  const reader = new ObjectReader({ limit: OBJECT_MAX, parse: parseRequestJson })
  let count = 0
  let hasEnded = false
  for await (const objects of objectsOf(body, reader))
    for (const object of objects) {
      if (hasEnded) throw badRequest(`${placeOf(object)} comes after the end line`)
      const line = await parseLine(object, deps)
      if (line.type === 'end') {
        checkEnd(line.json, count)
        hasEnded = true
      } else {
        count++
        yield line
      }
    }
  if (hasEnded) return
  const why = reader.endsWithArray ? 'the array lacks its last item' : 'the body is truncated, or lacks its last line'
  throw badRequest(`${why}, ${encodeBulkEnd(count)}`)
}
