import { jsonString } from '@cluster/interface'
import type { FastifyPluginAsync } from 'fastify'
import { prepareScope, sendJson, sendNothing } from '../http/api-scope.ts'
import { type ApiOptions, withDefaults } from '../http/plugin-options.ts'
import { RestRequest } from '../http/rest-request.ts'
import { routeTable, unmatchedStatus } from '../http/unmatched.ts'
import { WriteParameters } from '../http/write-parameters.ts'
import { BODY_LIMIT } from './pin-body.ts'
import { add, get, type Handler, list, remove, replace, serviceError } from './requests.ts'

interface Route {
  readonly method: 'GET' | 'POST' | 'DELETE'
  readonly path: string
  readonly handler: Handler
  /** The route needs no credentials. */
  readonly isOpen?: true
}

/** The Pinning Services API specification defines no query parameters for requests that change data. */
const NO_PARAMETERS = new WriteParameters([])

const health: Handler = async () => ({ status: 204, text: '' })

/** All routes, in the order of Go's router (docs/go/pinning-service.md#requests). */
const routesOf = (token: Handler): readonly Route[] => [
  { method: 'GET', path: '/pins', handler: list },
  { method: 'POST', path: '/pins', handler: add },
  { method: 'GET', path: '/pins/:id', handler: get },
  { method: 'POST', path: '/pins/:id', handler: replace },
  { method: 'DELETE', path: '/pins/:id', handler: remove },
  { method: 'POST', path: '/token', handler: token },
  { method: 'GET', path: '/health', handler: health, isOpen: true },
]

/** The IPFS Pinning Services API of a cluster, as a fastify plugin. */
export const pinningService: FastifyPluginAsync<ApiOptions> = async (app, options) => {
  const { api, clock, ...others } = withDefaults(app, options)
  const token: Handler = async ({ raw }) => ({ status: 200, text: `{"token":${jsonString(tokenFor(raw))}}` })
  const routes = routesOf(token)
  const table = routeTable(routes)
  const { tokenFor } = prepareScope(app, {
    ...others,
    clock,
    errorBody: (_status, message) => `${serviceError(message)}\n`,
    unmatchedStatus: (method, path) => unmatchedStatus(method, path, table),
  })
  for (const { method, path: url, handler, isOpen } of routes)
    app.route<{ Params: { id?: string } }>({
      method,
      url,
      exposeHeadRoute: false,
      ...(isOpen && { config: { isOpen } }),
      handler: async ({ params, clusterUser: user }, reply) => {
        const request = new RestRequest(reply.raw, clock, { params, user })
        if (method !== 'GET') request.checkQuery(NO_PARAMETERS)
        if (method === 'DELETE' && request.hasBody)
          NO_PARAMETERS.rejectInBody(new TextDecoder().decode(await request.body(BODY_LIMIT)))
        const { status, text } = await handler(request, api, clock)
        return text === '' ? sendNothing(reply, status) : sendJson(reply, status, `${text}\n`)
      },
    })
}
