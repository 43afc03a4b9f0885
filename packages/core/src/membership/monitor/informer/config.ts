import { positiveDuration } from '@cluster/interface'
import * as z from 'zod'

const metricTtl = positiveDuration.describe(
  'How long the metric stays valid. It is republished after half of this time. ' +
    'With a longer time, allocations are based on older metrics. A shorter time causes more traffic, and a delayed metric expires sooner.',
)

/**
 * The section `informer.disk` of service.json. Durations are Go duration strings in the file, and milliseconds in all
 * the parsed sections of this module.
 */
export const diskConfig = z
  .strictObject({
    metric_ttl: metricTtl,
    metric_type: z
      .enum(['freespace', 'reposize'])
      .describe(
        'The metric to publish: free or used space. It must be the metric that `allocate_by` lists, or this peer gets no pins.',
      ),
    reserve_bytes: z
      .int()
      .nonnegative()
      .optional()
      .describe(
        'Bytes to keep free. A peer with no more than this left counts as full: it gets no new pins, and stores no more blocks. ' +
          'Default: 5% of the space available to IPFS, at most 1 GB; more for an embedded node on a disk below 2 GB.',
      ),
    gc_when_full: z
      .boolean()
      .optional()
      .describe(
        'Run garbage collection when the peer lacks the room for a pin, an add or a download, or is full after an unpin. ' +
          'Like `ipfs gc`, this removes all unpinned blocks, except those that `cluster.auto_gc` keeps. Default: true for an embedded node, and false for Kubo, which may have content of your own.',
      ),
  })
  .describe('Publishes the free or used space of the IPFS repository. A full peer gets no new pins.')
export type DiskConfig = z.output<typeof diskConfig>

/** The section `informer.tags`. */
export const tagsConfig = z
  .strictObject({
    metric_ttl: metricTtl.prefault('30s'),
    tags: z
      // Normalize Unicode: an accented letter can be one code point or two, and both spellings must be the same tag.
      .record(z.string().normalize(), z.string().normalize())
      .prefault({})
      .describe(
        'Tag names and values, such as `{"region": "eu"}`. With `tag:region` in `allocate_by`, the replicas of a pin are ' +
          'spread across the regions. A peer that has tags, but no `group`, is in the group `default`.',
      ),
  })
  .describe('Publishes the tags of this peer, such as its region, as metrics named `tag:NAME`.')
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
        'Queue lengths are compared in buckets of this many pins. With larger buckets, more peers tie, so other metrics decide the allocation more often. 0 disables bucketing.',
      ),
  })
  .describe(
    'Publishes the length of the pin queue. With `pinqueue` in `allocate_by`, peers with shorter queues are preferred.',
  )
export type PinQueueConfig = z.output<typeof pinQueueConfig>

/** The section `informer` of a new service.json. */
export const informersInit = {
  disk: { metric_ttl: '30s', metric_type: 'freespace', gc_when_full: true },
  pinqueue: { metric_ttl: '30s', weight_bucket_size: 100_000 },
  tags: { tags: { group: 'default' } },
} as const
