import type { CidText } from '@cluster/interface'
import type { Catalog } from './catalog.ts'
import type { Dag } from './dag.ts'
import type { Environment, Machine } from './environment.ts'
import type { Oracle } from './oracle.ts'

/** Short enough for many collections to meet the uploads and faults of a run. */
export const GRACE_MS = 60_000
/** A peer starts the period just before it sends the unpin to IPFS. */
const UNPIN_MS = 100

interface TrashEnvironment extends Environment {
  readonly oracle: Oracle
  readonly catalog: Catalog
  sleep(ms: number): Promise<void>
}

/** Checks that `auto_gc` spares removed content for the grace period. The invariant `add` covers pinned content. */
export class TrashOracle {
  /** While this is set, the operator requests no collection, so each one is automatic. */
  isWatching = true
  readonly #world: TrashEnvironment
  readonly #removedAt = new Map<Dag, number>()

  constructor(world: TrashEnvironment) {
    this.#world = world
  }

  /** Call this when the unpin of an acknowledged upload is requested. */
  beforeRemoval(dag: Dag): void {
    this.#removedAt.set(dag, this.#world.now)
  }

  afterCollection({ name, ipfs }: Machine, deleted: ReadonlySet<CidText>): void {
    const world = this.#world
    if (!this.isWatching) return
    for (const [dag, at] of this.#removedAt)
      if (world.now - at < GRACE_MS && !world.oracle.hasSource(dag))
        world.violate('trash', `${name} collects the last copy of ${dag.cid}, ${world.now - at} ms after its removal`)
    for (const [root, at] of ipfs.unpinnedAt) {
      const isHit = world.catalog.blocksUnder(root, ipfs.depths.get(root)).some(({ cid }) => deleted.has(cid))
      const isRecent = world.now - at < GRACE_MS - UNPIN_MS
      if (isHit && isRecent) world.violate('trash', `${name} collects ${root}, ${world.now - at} ms after unpinning it`)
      else if (isHit) world.count('freedReplicas')
      else if (isRecent && !ipfs.pins.has(root)) world.count('sparedReplicas')
    }
  }

  /** Lets the last grace periods end. */
  async finish(): Promise<void> {
    await this.#world.sleep(2 * GRACE_MS)
    this.isWatching = false
  }
}
