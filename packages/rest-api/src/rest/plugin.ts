import type { AccountView } from '@cluster/interface'
import type { FastifyPluginAsync } from 'fastify'
import { uploadAdapters } from '../add/add.ts'
import { prepareScope } from '../http/api-scope.ts'
import { type ApiOptions, withDefaults } from '../http/plugin-options.ts'
import { errorBody } from '../http/raw-response.ts'
import { unmatchedStatus } from '../http/unmatched.ts'
import { requestAdapters } from './accounts.ts'
import { createAdapters } from './adapters.ts'
import { bucketAdapters } from './buckets.ts'
import { gatewayInfo } from './gateway.ts'
import { logLevelAdapters } from './log-levels.ts'
import { type AllAdapters, addRoutes } from './router.ts'
import { tokenAdapters } from './tokens.ts'

/**
 * The REST API of a cluster as a fastify plugin: `app.register(restApi, { cluster, prefix: '/cluster' })`. The
 * application's hooks and plugins apply to these routes, except that `onSend` hooks do not run for streamed responses
 * (listings, change feeds and uploads).
 */
export const restApi: FastifyPluginAsync<ApiOptions> = async (app, options) => {
  const { cluster, api, clock, logger, ...others } = withDefaults(app, options)
  const credentials = prepareScope(app, { ...others, cluster, clock, logger, errorBody, unmatchedStatus })
  const ending = new AbortController()
  // Abort endless responses, such as change feeds, on shutdown. They would keep the server from closing.
  app.addHook('preClose', async () => ending.abort())
  const create = (view?: AccountView): AllAdapters => ({
    ...createAdapters(view ?? api, clock, credentials),
    ...logLevelAdapters(view === undefined ? logger.levels : undefined),
    ...tokenAdapters(cluster),
    ...requestAdapters(cluster, api, view, clock, credentials),
    ...bucketAdapters(cluster, api, view),
    // Accounts get the same URL as administrators.
    gateway: ({ signal }) => gatewayInfo(cluster, { signal }),
    ...uploadAdapters({ api: view ?? api, clock, cluster, gateway: (o) => gatewayInfo(cluster, o) }),
  })
  const ofCluster = create()
  const ofViews = new WeakMap<AccountView, AllAdapters>()
  const adaptersOf = (view: AccountView | undefined): AllAdapters => {
    if (view === undefined) return ofCluster
    return ofViews.getOrInsertComputed(view, create)
  }
  addRoutes(app, { adaptersOf, cluster, clock, logger, ended: ending.signal })
}
