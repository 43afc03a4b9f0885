import { about, multiaddress, withoutEffect } from '@cluster/interface/settings'
import * as z from 'zod'

/** The section `observations.tracing` of service.json. */
export const tracingSection = about(
  z.strictObject({
    enable_tracing: about(
      z.boolean().prefault(false),
      'Whether a collector is told how long the steps of requests take, on all peers. `daemon --tracing` does the same.',
    ),
    otlp_endpoint: about(
      z
        .url({ protocol: /^https?$/, error: 'is no URL, such as http://127.0.0.1:4318' })
        .meta({ hidden: true })
        .prefault('http://127.0.0.1:4318'),
      'URL of the collector, which speaks OTLP over HTTP, as OpenTelemetry Collector, Jaeger and Tempo do.',
    ),
    jaeger_agent_endpoint: withoutEffect(multiaddress, 'traces go to `otlp_endpoint`'),
    sampling_prob: about(
      z.number().nonnegative().prefault(0),
      'Which part of the requests is traced: 0.3 for three of ten, 1 for all. For a request with a `traceparent`, that header decides.',
    ),
    service_name: about(z.string().prefault(''), 'The name of the service in traces.'),
  }),
  'Traces for OpenTelemetry.',
)

export const tracingInit = {
  jaeger_agent_endpoint: '/ip4/0.0.0.0/udp/6831',
  sampling_prob: 0.3,
  service_name: 'cluster-daemon',
} satisfies z.input<typeof tracingSection>
