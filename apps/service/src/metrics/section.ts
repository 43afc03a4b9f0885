import { goDuration } from '@cluster/interface'
import { about, multiaddress, withoutEffect } from '@cluster/interface/settings'
import * as z from 'zod'

/** The section `observations.metrics` of service.json. */
export const metricsSection = about(
  z.strictObject({
    enable_stats: about(
      z.boolean().prefault(false),
      'Whether to serve Prometheus metrics. `daemon --stats` also enables this.',
    ),
    prometheus_endpoint: about(multiaddress, 'Address that serves `GET /metrics`. The endpoint has no authentication.'),
    reporting_interval: withoutEffect(
      goDuration.meta({ formerInit: '2s' }).prefault('30s'),
      'metrics are collected on each scrape',
    ),
  }),
  'Prometheus metrics.',
)

export const metricsInit = { prometheus_endpoint: '/ip4/127.0.0.1/tcp/8888' } satisfies z.input<typeof metricsSection>
