import { domainToASCII } from 'node:url'
import { type GatewayConfig, gatewayInfoOf } from '@cluster/gateway/section'
import {
  type Clock,
  type ClusterApi,
  ClusterError,
  type GatewayInfo,
  type GatewaySource,
  type Logger,
  type Tracing,
} from '@cluster/interface'
import type { HttpService } from '@cluster/rest-api'
import type { PeerMetrics } from '../metrics/peer-metrics.ts'

interface Deps {
  readonly configFolder: string
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: PeerMetrics | undefined
  readonly tracing: Tracing | undefined
}

export interface RunningGateway {
  readonly service: HttpService
  readonly info: GatewayInfo
}

/** Throws PORT_IN_USE or CONFIG_INVALID. */
export async function startGateway(
  api: Partial<ClusterApi>,
  config: GatewayConfig,
  deps: Deps,
): Promise<RunningGateway> {
  const { configFolder, clock, metrics, tracing } = deps
  const logger = deps.logger.child('gateway')
  const { createGateway } = await import('@cluster/gateway')
  const service = createGateway(
    { source: lateSource(api), releasesRuns: true, clock, logger, tracing, onResponse: metrics?.followGateway() },
    config,
    { folder: configFolder, section: 'api.gateway' },
  )
  await service.start()
  const info = {
    ...gatewayInfoOf(config, service.addresses),
    domains: config.domains.map((name) => domainToASCII(name)),
  }
  for (const address of service.addresses) logger.info(`Gateway: ${address}${info.url ? ` (${info.url})` : ''}`)
  return { service, info }
}

/** The listeners start before the peer exists, so its source is looked up for each call. */
function lateSource(api: Partial<ClusterApi>): GatewaySource {
  const source = (): GatewaySource => {
    const { gatewaySource } = api
    if (gatewaySource === undefined) throw new ClusterError('STARTING', {})
    return gatewaySource
  }
  return {
    open: async (root, options) => source().open(root, options),
    openPublished: async (root, options) =>
      source().openPublished?.(root, options) ??
      Promise.reject(new ClusterError('CONTENT_NOT_FOUND', { cid: root, isPublishedOnly: true })),
    resolveSite: async (address, options) => source().resolveSite(address, options),
    denylist: async (options) => source().denylist(options),
  }
}
