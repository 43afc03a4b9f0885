import { type CidText, ClusterError, errorText, type MultiaddrText } from '@cluster/interface'
import { namesPeer, parseCidText } from '../http/ids.ts'
import { rejectDryRun } from '../http/parameter-names.ts'
import { parseRequestJson } from '../http/request-json.ts'

/** The body of a pin request. */
export interface PinRequest {
  readonly cid: CidText
  readonly name: string
  readonly origins: readonly MultiaddrText[]
  readonly meta: Readonly<Record<string, string>>
}

/** Maximum body size. It is small because the metadata is stored in the pinset of every peer. */
export const BODY_LIMIT = 256 * 1024
/** In characters, as the specification says. Go counts bytes. */
export const NAME_LIMIT = 255

/** Go's name for the type of a JSON value, for errors. */
const kindOf = (value: unknown): string => {
  if (Array.isArray(value)) return 'array'
  return typeof value === 'boolean' ? 'bool' : typeof value
}

/** Builds Go's unmarshal error. `where` locates the value, such as `struct field Pin.name`. */
const wrongKind = (value: unknown, where: string, type: string): TypeError =>
  new TypeError(`json: cannot unmarshal ${kindOf(value)} into Go ${where} of type ${type}`)

const textOf = (value: unknown, where: string): string => {
  if (value === undefined || value === null) return ''
  if (typeof value !== 'string') throw wrongKind(value, where, 'string')
  return value
}

const objectOf = (value: unknown, where: string, type: string): Readonly<Record<string, unknown>> => {
  if (value === undefined || value === null) return {}
  if (typeof value !== 'object' || Array.isArray(value)) throw wrongKind(value, where, type)
  return Object.fromEntries(Object.entries(value))
}

const originsOf = (value: unknown): readonly MultiaddrText[] => {
  if (value === undefined || value === null) return []
  if (!Array.isArray(value)) throw wrongKind(value, 'struct field Pin.origins', '[]string')
  // Drop origins without a peer id, because they cannot be dialled.
  return value.map((origin) => textOf(origin, 'struct field Pin.origins')).filter((origin) => namesPeer(origin))
}

/** Reads metadata from a JSON value. Throws TypeError. */
export const metaOf = (value: unknown, where = 'value'): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(objectOf(value, where, 'map[string]string')).map(([key, text]) => [key, textOf(text, where)]),
  )

const decode = (text: string): PinRequest => {
  if (text.trim() === '') throw new TypeError('EOF')
  const fields = objectOf(parseRequestJson(text), 'value', 'pinsvc.Pin')
  for (const [key, value] of Object.entries(fields)) rejectDryRun(key, JSON.stringify(value))
  const name = textOf(fields.name, 'struct field Pin.name')
  if ([...name].length > NAME_LIMIT) throw new TypeError(`pin name is over ${NAME_LIMIT} chars`)
  const cid = textOf(fields.cid, 'struct field Pin.cid')
  if (cid === '') throw new TypeError('cid is missing')
  const meta = metaOf(fields.meta, 'struct field Pin.meta')
  return { cid: parseCidText(cid), name, origins: originsOf(fields.origins), meta }
}

/** Parses the body of a pin request. Throws BAD_REQUEST. */
export const parsePinRequest = (body: Uint8Array): PinRequest => {
  try {
    return decode(new TextDecoder().decode(body))
  } catch (err) {
    throw new ClusterError('BAD_REQUEST', { why: `error decoding request body: ${errorText(err)}` }, { cause: err })
  }
}
