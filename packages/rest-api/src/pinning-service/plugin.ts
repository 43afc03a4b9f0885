import { jsonString } from '@cluster/interface'
import type { Access } from '@cluster/interface/api'
import type { FastifyPluginAsync } from 'fastify'
import { prepareScope, sendJson, sendNothing } from '../http/api-scope.ts'
import type { ListParameters } from '../http/list-parameters.ts'
import { type ApiOptions, withDefaults } from '../http/plugin-options.ts'
import { ERROR_CODE } from '../http/raw-response.ts'
import { RestRequest } from '../http/rest-request.ts'
import { routeTable, unmatchedStatus } from '../http/unmatched.ts'
import { WriteParameters } from '../http/write-parameters.ts'
import { type AccountHandler, accountError, forAccount } from './account-requests.ts'
import { FILTER_PARAMETERS } from './filter.ts'
import { BODY_LIMIT } from './pin-body.ts'
import { add, get, type Handler, list, remove, replace, serviceError } from './requests.ts'

export interface Route {
  readonly method: 'GET' | 'POST' | 'DELETE'
  readonly path: string
  readonly access: Access
  readonly handler: Handler
  /** Replaces `handler` in an account. */
  readonly inAccount?: AccountHandler
  readonly filters?: ListParameters
}

/** The Pinning Services API specification defines no query parameters for requests that change data. */
const NO_PARAMETERS = new WriteParameters([])

const health: Handler = async () => ({ status: 204, text: '' })

/** All routes, in the order of Go's router (docs/internals/go/pinning-service.md#requests). */
export const routesOf = (token: Handler): readonly Route[] => [
  {
    method: 'GET',
    path: '/pins',
    access: 'read',
    handler: list,
    inAccount: forAccount.list,
    filters: FILTER_PARAMETERS,
  },
  { method: 'POST', path: '/pins', access: 'pin', handler: add, inAccount: forAccount.add },
  { method: 'GET', path: '/pins/:id', access: 'read', handler: get, inAccount: forAccount.get },
  { method: 'POST', path: '/pins/:id', access: 'pin and unpin', handler: replace, inAccount: forAccount.replace },
  { method: 'DELETE', path: '/pins/:id', access: 'unpin', handler: remove, inAccount: forAccount.remove },
  { method: 'POST', path: '/token', access: 'admin', handler: token },
  { method: 'GET', path: '/health', access: 'open', handler: health },
]

/** The IPFS Pinning Services API of a cluster, as a fastify plugin. */
export const pinningService: FastifyPluginAsync<ApiOptions> = async (app, options) => {
  const { api, clock, ...others } = withDefaults(app, options)
  const token: Handler = async ({ raw }) => ({ status: 200, text: `{"token":${jsonString(tokenFor(raw))}}` })
  const routes = routesOf(token)
  const table = routeTable(routes)
  const { tokenFor, areAccountsEnabled } = prepareScope(app, {
    ...others,
    clock,
    errorBody: (status, message, reply): string => {
      const { clusterCaller: caller } = reply.request
      // Administrators get Go's errors, as in a cluster without accounts.
      const isForAccount = caller === undefined ? areAccountsEnabled() : caller.view !== undefined
      const code = reply.getHeader(ERROR_CODE)?.toString()
      return `${isForAccount ? accountError(status, message, code) : serviceError(message)}\n`
    },
    unmatchedStatus: (method, path) => unmatchedStatus(method, path, table),
  })
  for (const { method, path: url, access, handler, inAccount, filters } of routes)
    app.route<{ Params: { id?: string } }>({
      method,
      url,
      exposeHeadRoute: false,
      config: { access },
      handler: async ({ params, clusterCaller: caller }, reply) => {
        const request = new RestRequest(reply.raw, clock, { params, caller })
        if (filters !== undefined) await request.checkFilters(filters)
        if (method !== 'GET') request.checkQuery(NO_PARAMETERS)
        if (method === 'DELETE' && request.hasBody)
          NO_PARAMETERS.rejectInBody(new TextDecoder().decode(await request.body(BODY_LIMIT)))
        const { view } = request
        const { status, text } = await (view && inAccount
          ? inAccount(request, view.requests)
          : handler(request, view ?? api, clock))
        return text === '' ? sendNothing(reply, status) : sendJson(reply, status, `${text}\n`)
      },
    })
}
