import {
  jsonList,
  jsonString,
  type MultiaddrText,
  nanosOf,
  type PinRequest,
  type RequestApi,
  type WantedPin,
} from '@cluster/interface'
import type { RestRequest } from '../http/rest-request.ts'
import { accountDelegates } from './delegates.ts'
import { parseFilter } from './filter.ts'
import { BODY_LIMIT, parsePinRequest } from './pin-body.ts'
import { encodeRequestStatus } from './pin-status.ts'
import type { ServiceResponse } from './requests.ts'

/** Serves a route for one account, whose requests have their own ids (docs/internals/go/pinning-service.md#accounts). */
export type AccountHandler = (request: RestRequest, requests: RequestApi) => Promise<ServiceResponse>

function encode(delegates: readonly MultiaddrText[], request: PinRequest): string {
  const { id, status, createdAt, cid, name, origins, metadata: meta, error, isFinal = false } = request
  const info = error === undefined ? '{}' : `{"status_details":${jsonString(error)},"final":"${isFinal}"}`
  return encodeRequestStatus(id, { status, created: nanosOf(createdAt), cid, name, origins, meta, delegates }, info)
}

async function wantedOf(request: RestRequest): Promise<WantedPin> {
  const { meta: metadata, ...others } = parsePinRequest(await request.body(BODY_LIMIT))
  return { ...others, metadata }
}

const idOf = ({ params }: RestRequest): string => params.id ?? ''

/** The delegates are read before a write, because its allocation changes the order of the candidates. */
export const forAccount = {
  list: async ({ query, signal }, requests) => {
    const page = await requests.list({ ...parseFilter(query).query, withCount: true }, { signal })
    const delegates = accountDelegates(requests)
    const results = page.requests.map((request) => encode(delegates, request))
    return { status: 200, text: `{"count":${page.count},"results":${jsonList(results, String)}}` }
  },
  get: async (request, requests) => ({
    status: 200,
    text: encode(accountDelegates(requests), await requests.get(idOf(request), { signal: request.signal })),
  }),
  add: async (request, requests) => ({
    status: 202,
    text: encode(accountDelegates(requests), await requests.create(await wantedOf(request), request.write)),
  }),
  replace: async (request, requests) => ({
    status: 202,
    text: encode(
      accountDelegates(requests),
      await requests.replace(idOf(request), await wantedOf(request), request.write),
    ),
  }),
  remove: async (request, requests) => {
    await requests.remove(idOf(request), request.write)
    return { status: 202, text: '' }
  },
} as const satisfies Record<string, AccountHandler>

const REASONS: Readonly<Record<number, string>> = {
  400: 'BAD_REQUEST',
  401: 'UNAUTHORIZED',
  403: 'FORBIDDEN',
  404: 'NOT_FOUND',
  429: 'TOO_MANY_REQUESTS',
  503: 'SERVICE_UNAVAILABLE',
}

/** An error as the specification defines it: `reason` is a code, and `details` is the message. */
export function accountError(status: number, message: string, code: string | undefined): string {
  const reason = code === 'QUOTA_EXCEEDED' ? 'INSUFFICIENT_FUNDS' : (REASONS[status] ?? code ?? 'INTERNAL_SERVER_ERROR')
  return `{"error":{"reason":"${reason}","details":${jsonString(message)}}}`
}
