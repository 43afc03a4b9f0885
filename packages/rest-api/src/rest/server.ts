import type { Clock, Logger, Tracing } from '@cluster/interface'
import { silentLogger, systemClock } from '@cluster/runtime'
import type { FastifyPluginAsync } from 'fastify'
import { httpSettingsOf, type RestApiConfig, restApiConfig } from '../http/config.ts'
import { type ApiServer, configurable } from '../http/configurable.ts'
import { createFastifyHandler, type RequestRecord } from '../http/fastify-handler.ts'
import { createHttpService } from '../http/http-service.ts'
import type { ApiOptions } from '../http/plugin-options.ts'
import type { ServedCluster } from '../http/served-cluster.ts'
import { restApi } from './plugin.ts'

export interface RestServerDeps {
  readonly api: ServedCluster
  /** Default: nothing is logged. */
  readonly logger?: Logger
  readonly clock?: Clock
  readonly tracing?: Tracing | undefined
  /** Called after each response. */
  readonly onAnswer?: ((record: RequestRecord) => void) | undefined
}

export interface RestServerOptions extends Pick<ApiOptions, 'allowAnonymous' | 'fallbackUsers'> {
  /** Base directory for relative paths in the configuration. */
  readonly folder?: string
  /** Additional web pages to serve, without authentication. */
  readonly pages?: FastifyPluginAsync | undefined
}

/** The REST API of a cluster peer. If `start` throws (PORT_IN_USE, CONFIG_INVALID), no listener stays open. */
export type RestServer = ApiServer

/** Creates the REST server for a ClusterApi. It listens after `start`. */
export const createRestServer = (
  deps: RestServerDeps,
  config: RestApiConfig = restApiConfig.parse({}),
  { folder = '.', pages, ...access }: RestServerOptions = {},
): RestServer => {
  const { api: cluster, onAnswer, logger = silentLogger, clock = systemClock, tracing } = deps
  const isOwnerOnly = config.basic_auth_credentials === null && !access.allowAnonymous
  return configurable(config, (now, onConfigChange) =>
    createHttpService(
      { logger, clock, tracing },
      httpSettingsOf(config, { section: 'api.restapi', what: 'REST API', folder, isOwnerOnly }),
      () => {
        const options = { cluster, config: now, onConfigChange, answersAll: true, ...access, logger, clock }
        return createFastifyHandler(restApi, options, { onAnswer, extraPlugin: pages })
      },
    ),
  )
}
