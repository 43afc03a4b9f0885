import { type Content, Contents } from './contents.ts'
import type { Item } from './items.ts'
import type { PinLine } from './pinset.ts'
import type { Site } from './site.ts'

/** How many of the most recent test contents stay in the model even after they are unpinned. */
const LATEST_MAX = 300

/** A cluster and the model of everything done to it. */
export class Soak {
  readonly sites: readonly Site[]
  readonly contents: Contents
  readonly log: (text: string) => void
  items: Item[] = []

  constructor(sites: readonly Site[], { seed, log }: { seed: number; log: (text: string) => void }) {
    this.sites = sites
    this.contents = new Contents(seed)
    this.log = log
  }

  /**
   * Removes unpinned test contents from the model, except for the most recent ones, which clients may pin or add again.
   * All items of one content are kept or removed together.
   */
  forget(): void {
    const alive = this.items.filter((item) => item.mayBePinned || item.isSomewhere)
    const kept = new Set([...alive, ...this.items.slice(-LATEST_MAX)].map(({ content }) => content))
    this.items = this.items.filter(({ content }) => kept.has(content))
  }

  itemsOf(content: Content): readonly Item[] {
    return this.items.filter((item) => item.content === content)
  }

  /** Returns the item that a pin belongs to. The pin may be a shard or a cluster DAG. */
  itemOf({ cid, name }: Pick<PinLine, 'cid' | 'name'>): Item | undefined {
    const root = name.replace(/-(shard-\d+|clusterDAG)$/, '')
    return (
      this.items.find((item) => item.cid === cid) ??
      this.items.find(({ content }) => content.cids === undefined && content.name === root)
    )
  }
}
