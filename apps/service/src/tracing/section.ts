import { about, multiaddress, withoutEffect } from '@cluster/interface/settings'
import * as z from 'zod'

/** The section `observations.tracing` of service.json. */
export const tracingSection = about(
  z.strictObject({
    enable_tracing: about(
      z.boolean().prefault(false),
      'Whether to export request traces to a collector. A trace covers all peers that handle the request. `daemon --tracing` also enables this.',
    ),
    otlp_endpoint: about(
      z
        .url({ protocol: /^https?$/, error: 'expected a URL such as http://127.0.0.1:4318' })
        .meta({ hidden: true })
        .prefault('http://127.0.0.1:4318'),
      'URL of a collector that accepts OTLP over HTTP, such as OpenTelemetry Collector, Jaeger or Tempo.',
    ),
    jaeger_agent_endpoint: withoutEffect(multiaddress, 'traces go to `otlp_endpoint`'),
    sampling_prob: about(
      z.number().nonnegative().prefault(0),
      'Fraction of requests to trace: 0.3 for 30%, 1 for all. A `traceparent` header on a request overrides this.',
    ),
    service_name: about(z.string().prefault(''), 'Service name shown in traces.'),
  }),
  'OpenTelemetry tracing.',
)

export const isTracing = (
  section: z.output<typeof tracingSection>,
  env: Readonly<Record<string, string | undefined>>,
): boolean => section.enable_tracing && env.OTEL_SDK_DISABLED?.toLowerCase() !== 'true'

export const tracingInit = {
  jaeger_agent_endpoint: '/ip4/0.0.0.0/udp/6831',
  sampling_prob: 0.3,
  service_name: 'cluster-daemon',
} satisfies z.input<typeof tracingSection>
