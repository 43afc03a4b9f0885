import { publishedTags } from '@cluster/core'
import type { ServiceConfig } from './schema.ts'
import type { ConfigWarning } from './warning.ts'

/**
 * Returns the names of the metrics that a peer with this configuration publishes. Only these names are valid in
 * `allocate_by`.
 */
const published = ({ informer: { disk, pinqueue, tags } }: ServiceConfig): readonly string[] => [
  ...(disk === undefined ? [] : [disk.metric_type]),
  ...(pinqueue === undefined ? [] : ['pinqueue']),
  ...Object.keys(publishedTags(tags?.tags ?? {})).map((name) => `tag:${name}`),
]

/**
 * Warns about metrics in `allocate_by` that this peer does not publish. The allocator skips a peer that lacks any of
 * those metrics.
 */
export function allocationWarnings(config: ServiceConfig): readonly ConfigWarning[] {
  const known = published(config)
  return config.allocator.balanced.allocate_by
    .filter((name) => !known.includes(name))
    .map((name) => ({
      text: `allocator.balanced.allocate_by lists ${JSON.stringify(name)}, which this peer does not publish. This peer will therefore only get pins that are replicated to all peers`,
      fix: name.startsWith('tag:')
        ? `unless that is intended, add ${JSON.stringify(name.slice('tag:'.length))} to informer.tags.tags`
        : `use only published metrics: ${known.join(', ')}`,
    }))
}
