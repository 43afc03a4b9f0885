import { positiveDuration } from '@cluster/interface'
import * as z from 'zod'

const metricTtl = positiveDuration.describe(
  'How long a figure counts. It is published anew after half of that. ' +
    'Longer: pins are shared out by older figures. Shorter: more traffic, and a figure that is late is missed.',
)

/** The section `informer.disk` of service.json. Durations are Go's text in the file, and milliseconds here and below. */
export const diskConfig = z
  .strictObject({
    metric_ttl: metricTtl,
    metric_type: z
      .enum(['freespace', 'reposize'])
      .describe(
        'What is published: the space that is left, or that is used. If `allocate_by` names the other one, this peer gets no pins.',
      ),
    reserve_bytes: z
      .int()
      .nonnegative()
      .optional()
      .describe(
        'Space that is kept free. A peer with no more than this left is full: it gets no new pins and downloads nothing. ' +
          'Default: 5% of what IPFS may use, at most 1 GB.',
      ),
    gc_when_full: z
      .boolean()
      .optional()
      .describe(
        'Collect garbage when a pin or an add has filled the disk and failed, to release its blocks. ' +
          'Like `ipfs gc`, this also removes all other unpinned blocks. Default: true.',
      ),
  })
  .describe('Publishes how much space the IPFS of this peer has. A full peer gets no more pins.')
export type DiskConfig = z.output<typeof diskConfig>

/** The section `informer.tags`. */
export const tagsConfig = z
  .strictObject({
    metric_ttl: metricTtl.prefault('30s'),
    tags: z
      // Accents can be one character or two, which look alike. Peers with the same tag must count as such.
      .record(z.string().normalize(), z.string().normalize())
      .prefault({})
      .describe(
        'Names, each with a value, such as `{"region": "eu"}`. With `tag:region` in `allocate_by` the copies of a pin are ' +
          'spread over the values of all peers.',
      ),
  })
  .describe('Publishes where this peer belongs, as metrics that are called `tag:NAME`.')
export type TagsConfig = z.output<typeof tagsConfig>

/** The section `informer.pinqueue`. */
export const pinQueueConfig = z
  .strictObject({
    metric_ttl: metricTtl,
    weight_bucket_size: z
      .int()
      .nonnegative()
      .prefault(0)
      .describe(
        'Queues are compared in steps of so many pins. Larger: other metrics decide more often. 0: each pin counts.',
      ),
  })
  .describe(
    'Publishes how many pins wait on this peer. With `pinqueue` in `allocate_by` peers with short queues come first.',
  )
export type PinQueueConfig = z.output<typeof pinQueueConfig>
