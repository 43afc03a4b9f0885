import type { Operations } from '@cluster/interface'
import {
  type ChangeOptions,
  type Clock,
  ClusterError,
  errorText,
  jsonList,
  jsonString,
  type MultiaddrText,
  type Pin,
  pinOf,
  successorOf,
  withoutSearchMark,
} from '@cluster/interface'
import { asObject, asStrings } from '@cluster/interface/api'
import { parseCidText } from '../http/ids.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { delegatesAmong } from './delegates.ts'
import { parseFilter } from './filter.ts'
import { listPins } from './list.ts'
import { BODY_LIMIT, type PinRequest, parsePinRequest } from './pin-body.ts'
import { createdOf, encodePinStatus, pinStatusOf } from './pin-status.ts'

/** The status and body of a response. `text` is empty if there is no body. */
export interface ServiceResponse {
  readonly status: number
  readonly text: string
}

export type Handler = (request: RestRequest, api: Operations, clock: Clock) => Promise<ServiceResponse>

const cidOf = ({ params }: RestRequest): string => {
  try {
    return parseCidText(params.id ?? '')
  } catch (err) {
    throw new ClusterError('BAD_REQUEST', { why: `error decoding requestID: ${errorText(err)}` }, { cause: err })
  }
}

export const list: Handler = async ({ query, signal }, api, clock) => {
  const { count, results } = await listPins({ api, clock }, parseFilter(query), { signal })
  return { status: 200, text: `{"count":${count},"results":${jsonList(results, encodePinStatus)}}` }
}

export const get: Handler = async (request, api) => {
  const pin = pinStatusOf(await api.status(cidOf(request), { signal: request.signal }))
  // If the pin does not exist, respond with the error body that the Pinning Services API defines
  // (docs/internals/go/pinning-service.md#requests).
  if (pin === undefined) return { status: 404, text: notFound }
  return { status: 200, text: encodePinStatus(pin) }
}

export const serviceError = (reason: string): string => `{"error":{"reason":${jsonString(reason)}}}`
const notFound = serviceError('pin not found')

/** The delegates of a new pin: the IPFS addresses of its allocated peers. */
const delegatesOf = (api: Operations, { allocations }: Pin): readonly MultiaddrText[] => {
  const addresses = api
    .metrics('ping')
    .filter(({ peer }) => allocations.length === 0 || allocations.includes(peer))
    .flatMap(({ value }) => addressesIn(value))
  return delegatesAmong(addresses)
}

const addressesIn = (ping: string): readonly string[] => {
  try {
    return asStrings(asObject(JSON.parse(ping)).ipfs_addresses)
  } catch {
    // Ignore a peer whose ping metric is malformed, rather than failing the pin request.
    return []
  }
}

/**
 * Builds the response to an accepted pin request. A new pin is always reported as `queued`
 * (docs/internals/go/pinning-service.md#requests).
 */
const accepted = (api: Operations, pin: Pin): ServiceResponse => ({
  status: 202,
  text: encodePinStatus({
    status: 'queued',
    created: createdOf(pin.cid, pin.timestamp),
    cid: pin.cid,
    name: pin.name,
    origins: pin.origins,
    meta: withoutSearchMark(pin.metadata),
    delegates: delegatesOf(api, pin),
  }),
})

const bodyOf = async (request: RestRequest): Promise<PinRequest> => parsePinRequest(await request.body(BODY_LIMIT))

/** The specification calls `created` immutable. */
const optionsOf = (request: RestRequest): ChangeOptions => ({ ...request.write, keepsTimestamp: true })

/** Creates a pin. The write is not cancelled when the client disconnects, since it may be committed already. */
export const add: Handler = async (request, api) => {
  const { cid, name, origins, meta } = await bodyOf(request)
  return accepted(api, await api.pin(pinOf(cid, { name, origins, metadata: meta }), optionsOf(request)))
}

/**
 * Replaces a pin. The old pin disappears from this API immediately, but stays pinned until enough peers have pinned the
 * new CID.
 */
export const replace: Handler = async (request, api) => {
  const from = cidOf(request)
  const { cid, name, origins, meta } = await bodyOf(request)
  const pin = pinOf(cid, { name, origins, metadata: meta })
  return accepted(api, await api.replace(from, pin, optionsOf(request)))
}

export const remove: Handler = async (request, api) => {
  const cid = cidOf(request)
  // A failed lookup is ignored, because the local pinset may lag behind. `unpin` then looks the pin up itself.
  const pin = await api.pinGet(cid).catch(() => undefined)
  if (pin !== undefined && successorOf(pin) !== undefined) return { status: 404, text: notFound }
  await api.unpin(cid, request.write)
  return { status: 202, text: '' }
}
