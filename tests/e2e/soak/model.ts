import type { SeededRandom } from '@cluster/testkit'
import { type Content, snapshot } from '../src/contents.ts'
import type { Peer } from '../src/peer.ts'
import { Contents } from './contents.ts'
import { Item } from './items.ts'
import type { PinLine } from './pinset.ts'
import type { Site } from './site.ts'

/** How many of the most recent test contents stay in the model even after they are unpinned. */
const LATEST_MAX = 100

/** A violated invariant. */
export interface Fault {
  readonly cid: string
  readonly why: string
  readonly item?: Item | undefined
}

/** A cluster and the model of everything done to it. */
export class Soak {
  readonly sites: readonly Site[]
  readonly contents: Contents
  readonly log: (text: string) => void
  items: Item[] = []
  readonly #counts = new Map<string, { done: number; all: number }>()

  constructor(sites: readonly Site[], { seed, log }: { seed: number; log: (text: string) => void }) {
    this.sites = sites
    this.contents = new Contents(seed)
    this.log = log
  }

  get kubos(): readonly Site[] {
    return this.sites.filter(({ kubo }) => kubo !== undefined)
  }

  /** A random running peer. */
  anyPeer(random: SeededRandom): Peer {
    const running = this.sites.filter(({ peer }) => peer.running)
    return random.pick(running.length === 0 ? this.sites : running).peer
  }

  /** Adds a folder to the model. It is reserved until after the next check, so that no client hides its loss. */
  hold(name: string, labels: readonly string[], { isVersion = false } = {}): Item {
    const { content, cid } = snapshot(name, labels)
    const item = new Item(content, cid)
    item.isReserved = true
    item.isVersion = isVersion
    this.items.push(item)
    return item
  }

  /** How many actions of each kind have succeeded. It shows how much a run without a fault has tested. */
  get tally(): string {
    return [...this.#counts]
      .map(([what, { done, all }]) => `${what} ${done}/${all}`)
      .sort()
      .join(', ')
  }

  count(what: string, isDone = true): void {
    const { done = 0, all = 0 } = this.#counts.get(what) ?? {}
    this.#counts.set(what, { done: done + Number(isDone), all: all + 1 })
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
