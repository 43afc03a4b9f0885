import type { FastifyPluginAsync } from 'fastify'
import { createAdd } from '../add/add.ts'
import { prepareScope } from '../http/api-scope.ts'
import { type ApiOptions, withDefaults } from '../http/plugin-options.ts'
import { errorBody } from '../http/raw-response.ts'
import { unmatchedStatus } from '../http/unmatched.ts'
import { createHandlers } from './handlers.ts'
import { logLevelHandlers } from './log-levels.ts'
import { addRoutes } from './router.ts'

/**
 * The REST API of a cluster as a fastify plugin: `app.register(restApi, { cluster, prefix: '/cluster' })`. The
 * application's hooks and plugins apply to these routes, except that `onSend` hooks do not run for streamed responses
 * (listings, change feeds and uploads).
 */
export const restApi: FastifyPluginAsync<ApiOptions> = async (app, options) => {
  const { api, clock, logger, ...others } = withDefaults(app, options)
  const credentials = prepareScope(app, { ...others, clock, logger, errorBody, unmatchedStatus })
  const ending = new AbortController()
  // Abort endless responses, such as change feeds, on shutdown. They would keep the server from closing.
  app.addHook('preClose', async () => ending.abort())
  addRoutes(app, {
    handlers: { ...createHandlers(api, clock, credentials), ...logLevelHandlers(logger.levels) },
    add: createAdd({ api, clock }),
    clock,
    logger,
    ended: ending.signal,
  })
}
