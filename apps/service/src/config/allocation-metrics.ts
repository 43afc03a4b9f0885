import type { ConfigWarning } from './load.ts'
import type { ServiceConfig } from './schema.ts'

/** The metrics that a peer with this configuration publishes, and `allocate_by` can name. */
const published = ({ informer: { disk, pinqueue, tags } }: ServiceConfig): readonly string[] => [
  ...(disk === undefined ? [] : [disk.metric_type]),
  ...(pinqueue === undefined ? [] : ['pinqueue']),
  ...Object.keys(tags?.tags ?? {}).map((name) => `tag:${name}`),
]

/** Warns of metrics in `allocate_by` that this peer does not publish. Without them the peer gets no pins. */
export function allocationWarnings(config: ServiceConfig): readonly ConfigWarning[] {
  const known = published(config)
  return config.allocator.balanced.allocate_by
    .filter((name) => !known.includes(name))
    .map((name) => ({
      text: `allocator.balanced.allocate_by has ${JSON.stringify(name)}, which this peer does not publish: it gets no pins but those for all peers`,
      fix: name.startsWith('tag:')
        ? `add ${JSON.stringify(name.slice('tag:'.length))} to informer.tags.tags`
        : `name metrics that are published: ${known.join(', ')}`,
    }))
}
