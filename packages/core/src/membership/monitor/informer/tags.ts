import type { Informer, Metric } from '@cluster/interface'
import { informersInit, type TagsConfig } from './config.ts'
import { type InformerDeps, metricOf } from './metric.ts'

/**
 * The default `allocate_by` needs the tag `group`, on Go peers too, and it is easily lost when other tags are set. A peer
 * without any tag stays ineligible, which is a way to keep pins off it.
 */
export const publishedTags = (tags: TagsConfig['tags']): TagsConfig['tags'] =>
  Object.keys(tags).length === 0 ? tags : { ...informersInit.tags.tags, ...tags }

/** Reports this peer's tags, which the allocator uses to spread pins across groups of peers. */
export class TagsInformer implements Informer {
  readonly ttlMs: number
  #tags: TagsConfig['tags']
  readonly #deps: InformerDeps

  constructor(config: TagsConfig, deps: InformerDeps) {
    this.ttlMs = config.metric_ttl
    this.#tags = publishedTags(config.tags)
    this.#deps = deps
  }

  get names(): readonly string[] {
    const tags = Object.keys(this.#tags)
    return tags.length > 0 ? tags.map((tag) => `tag:${tag}`) : ['tag:none']
  }

  /** Replaces the tags. The change takes effect the next time metrics are published. */
  configure({ tags }: Pick<TagsConfig, 'tags'>): void {
    this.#tags = publishedTags(tags)
  }

  async metrics(): Promise<readonly Metric[]> {
    const tags = Object.entries(this.#tags)
    if (tags.length === 0) return [metricOf(this.#deps, 'tag:none', this.ttlMs, undefined)]
    return tags.map(([tag, value]) => metricOf(this.#deps, `tag:${tag}`, this.ttlMs, { value, partitionable: true }))
  }
}
