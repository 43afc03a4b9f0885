import type { AccountView } from '@cluster/interface'
import type { FastifyPluginAsync } from 'fastify'
import { uploadHandlers } from '../add/add.ts'
import { prepareScope } from '../http/api-scope.ts'
import { type ApiOptions, withDefaults } from '../http/plugin-options.ts'
import { errorBody } from '../http/raw-response.ts'
import { unmatchedStatus } from '../http/unmatched.ts'
import { gatewayInfo } from './gateway.ts'
import { createHandlers } from './handlers.ts'
import { logLevelHandlers } from './log-levels.ts'
import { type AllHandlers, addRoutes } from './router.ts'
import { tokenHandlers } from './tokens.ts'

/**
 * The REST API of a cluster as a fastify plugin: `app.register(restApi, { cluster, prefix: '/cluster' })`. The
 * application's hooks and plugins apply to these routes, except that `onSend` hooks do not run for streamed responses
 * (listings, change feeds and uploads).
 */
export const restApi: FastifyPluginAsync<ApiOptions> = async (app, options) => {
  const { api, clock, logger, ...others } = withDefaults(app, options)
  const credentials = prepareScope(app, { ...others, api, clock, logger, errorBody, unmatchedStatus })
  const ending = new AbortController()
  // Abort endless responses, such as change feeds, on shutdown. They would keep the server from closing.
  app.addHook('preClose', async () => ending.abort())
  const create = (view?: AccountView): AllHandlers => ({
    ...createHandlers(api.within(view), clock, credentials, view),
    ...logLevelHandlers(view === undefined ? logger.levels : undefined),
    ...tokenHandlers(api),
    // Accounts get the same URL as administrators.
    gateway: ({ signal }) => gatewayInfo(api, { signal }),
    ...uploadHandlers({ api: api.within(view), clock }),
  })
  const ofCluster = create()
  const ofViews = new WeakMap<AccountView, AllHandlers>()
  const handlersOf = (view: AccountView | undefined): AllHandlers => {
    if (view === undefined) return ofCluster
    const handlers = ofViews.get(view) ?? create(view)
    ofViews.set(view, handlers)
    return handlers
  }
  addRoutes(app, { handlersOf, api, clock, logger, ended: ending.signal })
}
