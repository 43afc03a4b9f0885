import type { Clock, Logger, PeerId, Tracing } from '@cluster/interface'
import type { Stops } from '@cluster/runtime'
import pjson from '../../package.json' with { type: 'json' }
import type { ServiceConfig } from '../config/schema.ts'
import { serveMetrics } from '../metrics/endpoint.ts'
import type { PeerMetrics } from '../metrics/peer-metrics.ts'
import { isTracing } from '../tracing/section.ts'

interface Options {
  readonly config: ServiceConfig
  readonly identity: { readonly id: PeerId }
  readonly clock: Clock
  readonly logger: Logger
}

export async function tracingOf({ config, identity, logger }: Options, stops: Stops): Promise<Tracing | undefined> {
  const { tracing } = config.observations
  if (!isTracing(tracing, process.env)) return undefined
  // Load the OpenTelemetry libraries only if tracing is enabled.
  const { OtlpTracing } = await import('../tracing/otlp-tracing.ts')
  const otlp = new OtlpTracing(tracing, {
    peer: identity.id,
    peername: config.cluster.peername,
    version: pjson.version,
    logger: logger.child('cluster'),
  })
  stops.add(() => otlp.stop())
  return otlp
}

export async function metricsOf(
  { config, identity, clock, logger }: Options,
  stops: Stops,
): Promise<PeerMetrics | undefined> {
  const { enable_stats: isEnabled, prometheus_endpoint: address } = config.observations.metrics
  if (!isEnabled) return undefined
  // Load the Prometheus client only if metrics are enabled.
  const { PeerMetrics } = await import('../metrics/peer-metrics.ts')
  const metrics = new PeerMetrics({ self: identity.id, version: pjson.version, clock, logger: logger.child('cluster') })
  stops.add(await serveMetrics(metrics, address, logger.child('cluster')))
  return metrics
}
