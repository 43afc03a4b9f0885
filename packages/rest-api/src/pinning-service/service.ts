import type { Clock, Logger, Tracing } from '@cluster/interface'
import { silentLogger, systemClock } from '@cluster/runtime'
import { httpSettingsOf, type RestApiConfig, restApiConfig } from '../http/config.ts'
import { type ApiServer, configurable } from '../http/configurable.ts'
import { createFastifyHandler, type RequestRecord } from '../http/fastify-handler.ts'
import { createHttpService } from '../http/http-service.ts'
import type { ApiOptions } from '../http/plugin-options.ts'
import type { ServedCluster } from '../http/served-cluster.ts'
import { pinningService } from './plugin.ts'

export interface PinningServiceDeps {
  readonly api: ServedCluster
  /** Default: nothing is logged. */
  readonly logger?: Logger
  readonly clock?: Clock
  readonly tracing?: Tracing | undefined
  /** Called after each response. */
  readonly onAnswer?: ((record: RequestRecord) => void) | undefined
}

/** The server of the Pinning Services API. If `start` throws (PORT_IN_USE, CONFIG_INVALID), no listener stays open. */
export type PinningService = ApiServer

/**
 * Creates the server of the IPFS Pinning Services API (docs/internals/go/pinning-service.md#requests), for clients such as `ipfs
 * pin remote`. Its configuration has the same keys as `api.restapi`.
 */
export const createPinningService = (
  deps: PinningServiceDeps,
  config: RestApiConfig = restApiConfig.parse({}),
  { folder = '.', ...access }: { readonly folder?: string } & Pick<ApiOptions, 'allowAnonymous' | 'fallbackUsers'> = {},
): PinningService => {
  const { api: cluster, onAnswer, logger = silentLogger, clock = systemClock, tracing } = deps
  const isOwnerOnly = config.basic_auth_credentials === null && !access.allowAnonymous
  return configurable(config, (now) =>
    createHttpService(
      { logger, clock, tracing },
      httpSettingsOf(config, { section: 'api.pinsvcapi', what: 'pinning services API', folder, isOwnerOnly }),
      () => {
        const options = { cluster, config: now, answersAll: true, ...access, logger, clock }
        return createFastifyHandler(pinningService, options, { onAnswer })
      },
    ),
  )
}
