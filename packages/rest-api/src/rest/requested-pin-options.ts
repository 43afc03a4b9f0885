import { type Clock, ClusterError, errorText, isObject, type PinOptions } from '@cluster/interface'
import { parseCidText } from '../http/ids.ts'
import { addTo, optionsOfJson, PIN_NAMES, withCanonicalNames } from '../http/parameter-names.ts'
import { parsePinOptions } from '../http/pin-options.ts'
import { parseQuery, type Query } from '../http/query.ts'
import { parseRequestJson } from '../http/request-json.ts'
import type { RestRequest } from '../http/rest-request.ts'
import type { WriteParameters } from '../http/write-parameters.ts'

const BODY_LIMIT = 64 * 1024
const FORM = 'application/x-www-form-urlencoded'

/** Throws BAD_REQUEST if the CID in the body differs from the CID in the path, since the request is then ambiguous. */
function checkCid({ cid }: Readonly<Record<string, unknown>>, { params: { hash } }: RestRequest): void {
  if (typeof cid === 'string' && hash !== undefined && parseCidText(cid) !== parseCidText(hash))
    throw new ClusterError('BAD_REQUEST', { why: `the CID in the body differs from the one in the path: ${cid}` })
}

/**
 * Reads pin options from the request body, which may be a JSON object or a URL-encoded form such as `curl -d` sends.
 * The Go implementation ignores the body.
 */
async function optionsOfBody(request: RestRequest, others: WriteParameters | undefined): Promise<Query> {
  const text = new TextDecoder().decode(await request.body(BODY_LIMIT)).trim()
  others?.rejectInBody(text)
  if (text.startsWith('{')) {
    try {
      const json = parseRequestJson(text)
      if (!isObject(json)) return new Map()
      checkCid(json, request)
      return optionsOfJson(json)
    } catch (err) {
      if (err instanceof ClusterError) throw err
      throw new ClusterError('BAD_REQUEST', { why: `error decoding request body: ${errorText(err)}` }, { cause: err })
    }
  }
  return request.header('content-type').startsWith(FORM) ? withCanonicalNames(parseQuery(text), PIN_NAMES) : new Map()
}

/**
 * Reads the options of a new pin from the query and the body. Throws BAD_REQUEST if they are invalid or conflict, or if
 * the body has one of the route's `others`, which only the query can have.
 */
export async function requestedPinOptions(
  request: RestRequest,
  clock: Clock,
  others?: WriteParameters,
): Promise<PinOptions> {
  const query = withCanonicalNames(request.query, PIN_NAMES)
  if (!request.hasBody) return parsePinOptions(query, clock, request.knownPeers)
  const body = await optionsOfBody(request, others)
  const all = new Map(query)
  for (const [name, value] of body) addTo(all, name, value)
  return parsePinOptions(all, clock, request.knownPeers)
}
