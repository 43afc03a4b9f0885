import type { CidText } from '@cluster/interface'
import type { Dag } from './dag.ts'
import type { Environment, Machine } from './environment.ts'
import type { Oracle } from './oracle.ts'

/** Short enough for many collections to meet the uploads and faults of a run. */
export const GRACE_MS = 60_000
/** A peer starts the period of a moved replica just before it sends the unpin to IPFS. */
const UNPIN_MS = 100

interface DeadlineEnvironment extends Environment {
  readonly oracle: Oracle
  sleep(ms: number): Promise<void>
}

/** Checks that `auto_gc` spares removed content until its deadline. The invariant `add` covers pinned content. */
export class DeadlineOracle {
  /** While this is set, the operator requests no collection, so each one is automatic. */
  isWatching = true
  readonly #world: DeadlineEnvironment
  readonly #removals = new Map<Dag, { readonly first: number; readonly last: number }>()

  constructor(world: DeadlineEnvironment) {
    this.#world = world
  }

  /** Call this before a command that may remove an acknowledged upload. */
  beforeRemoval(dag: Dag): void {
    const { now } = this.#world
    this.#removals.set(dag, { first: this.#removals.get(dag)?.first ?? now, last: now })
  }

  afterCollection({ name, ipfs }: Machine, deleted: ReadonlySet<CidText>): void {
    const world = this.#world
    if (!this.isWatching) return
    for (const [dag, { last }] of this.#removals)
      if (world.now - last < GRACE_MS && !world.oracle.hasSource(dag))
        world.violate(
          'deadline',
          `${name} collects the last copy of ${dag.cid}, ${world.now - last} ms after its removal`,
        )
    for (const dag of new Set([...this.#removals.keys(), ...world.oracle.uploads])) {
      const unpinnedAt = ipfs.unpinnedAt.get(dag.cid)
      // The pin of sharded content holds only the root.
      if (unpinnedAt === undefined || ipfs.depths.get(dag.cid) !== -1) continue
      const ageMs = world.now - Math.min(unpinnedAt - UNPIN_MS, this.#removals.get(dag)?.first ?? Infinity)
      const isHit = dag.blocks.some(({ cid }) => deleted.has(cid))
      if (isHit && ageMs < GRACE_MS)
        world.violate('deadline', `${name} collects its replica of ${dag.cid} after ${ageMs} ms`)
      else if (isHit) world.count('freedReplicas')
      else if (ageMs < GRACE_MS && !ipfs.pins.has(dag.cid)) world.count('sparedReplicas')
    }
  }

  /** Lets the last grace periods end. */
  async finish(): Promise<void> {
    await this.#world.sleep(2 * GRACE_MS)
    this.isWatching = false
  }
}
