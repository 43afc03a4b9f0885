import { defaultSettings, diskConfig, pinQueueConfig, tagsConfig } from '@cluster/core'
import { formatGoDuration, goDuration, positiveDuration } from '@cluster/interface'
import { z } from 'zod'
import { about, multiaddress, orDefault, positiveInt, withoutEffect } from '../fields.ts'

const { tracker, monitorCheckIntervalMs } = defaultSettings

export const stateless = about(
  z.strictObject({
    max_pin_queue_size: about(
      positiveInt.meta({ hidden: true }).prefault(tracker.maxPinQueueSize),
      'How many pins, and how many unpins, may wait. Those beyond fail, and are tried again later.',
      'More: more memory, if so many come.',
    ),
    concurrent_pins: about(
      orDefault(tracker.concurrentPins)
        .refine((n) => n > 0, { error: 'must be larger than 0' })
        .prefault(tracker.concurrentPins),
      'How many pins get content at the same time.',
      'More: many small pins are done sooner, with more load on IPFS. Fewer: slow ones hold up the others. 0: the default.',
    ),
    priority_pin_max_age: about(
      positiveDuration.prefault(formatGoDuration(tracker.priorityPinMaxAgeMs)),
      'Pins that are younger go before all others.',
      'Longer: a backlog of old pins is worked off together with new ones. Shorter: old pins wait while new ones come.',
    ),
    priority_pin_max_retries: about(
      positiveInt.prefault(tracker.priorityPinMaxRetries),
      'Pins that have failed more often go after all others.',
      'More: pins whose content cannot be found delay the others for longer.',
    ),
  }),
  'How this peer has its IPFS pin what the pinset wants of it.',
)

export const pubsubmon = about(
  z.strictObject({
    check_interval: about(
      positiveDuration,
      'How often metrics are looked for that a peer has not published anew in time. `ipfs-cluster-ctl health alerts` lists them.',
      'Longer: alerts come later. When the pins of a failed peer are given to others does not depend on it.',
    ),
  }),
  'Watches the metrics of the other peers.',
)
export const pubsubmonInit = {
  check_interval: formatGoDuration(monitorCheckIntervalMs),
} satisfies z.input<typeof pubsubmon>

const DEFAULT_ALLOCATE_BY = ['tag:group', 'freespace']

export const balanced = about(
  z.strictObject({
    allocate_by: about(
      z
        .codec(z.array(z.string().trim().normalize().min(1)), z.array(z.string()), {
          decode: (names) => (names.length === 0 ? DEFAULT_ALLOCATE_BY : names),
          encode: (names) => names,
        })
        .prefault(DEFAULT_ALLOCATE_BY),
      'Metrics that decide, the most important one first: `tag:NAME`, `freespace`, `reposize`, `pinqueue`.',
      'A tag spreads the copies of a pin over its values; of the others the best peers come first.',
      'A peer that does not publish all of them gets no pins.',
    ),
  }),
  'Which peers get a pin.',
)

export const disk = diskConfig
export const diskInit = { metric_ttl: '30s', metric_type: 'freespace' } satisfies z.input<typeof disk>

export const pinqueue = pinQueueConfig
export const pinqueueInit = { metric_ttl: '30s', weight_bucket_size: 100_000 } satisfies z.input<typeof pinqueue>

export const tags = tagsConfig
export const tagsInit = { tags: { group: 'default' } } satisfies z.input<typeof tags>

export const metrics = about(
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
export const metricsInit = { prometheus_endpoint: '/ip4/127.0.0.1/tcp/8888' } satisfies z.input<typeof metrics>

export const tracing = about(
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
} satisfies z.input<typeof tracing>
