import { goDuration } from '@cluster/interface'
import { about, multiaddress, withoutEffect } from '@cluster/interface/settings'
import * as z from 'zod'

/** The section `observations.metrics` of service.json. */
export const metricsSection = about(
  z.strictObject({
    enable_stats: about(
      z.boolean().prefault(false),
      'Whether figures for Prometheus are served. `daemon --stats` does the same.',
    ),
    prometheus_endpoint: about(
      multiaddress,
      'Where the figures are served: `GET /metrics`. Everybody who reaches it can read them, without a password.',
    ),
    reporting_interval: withoutEffect(
      goDuration.meta({ formerInit: '2s' }).prefault('30s'),
      'the figures are read at each request',
    ),
  }),
  'Figures for Prometheus.',
)

export const metricsInit = { prometheus_endpoint: '/ip4/127.0.0.1/tcp/8888' } satisfies z.input<typeof metricsSection>
