import { follow, request } from './command.ts'
import type { Dag } from './dag.ts'
import { giveUp } from './removals.ts'
import { addDag } from './uploads.ts'
import { MINUTE, type World } from './world.ts'

const KEEP = 3
const CHUNKS = 5

/** Backs up one file under a name, on every peer. Its versions share all blocks but two, and some of those rot. */
export class Versions {
  readonly #world: World
  /** Oldest first, with those whose upload has failed, since they may have been committed all the same. */
  readonly #versions: Dag[] = []
  #isSaving = false

  constructor(world: World) {
    this.#world = world
  }

  async save(): Promise<void> {
    const world = this.#world
    if (this.#isSaving || world.isCrdt) return
    this.#isSaving = true
    const dag = world.newDag(CHUNKS, 'backup')
    this.#versions.push(dag)
    for (const displaced of this.#versions.splice(0, this.#versions.length - KEEP)) giveUp(world, displaced)
    const via = world.random.pick(world.hosts)
    const label = `version ${dag.cid}`
    world.trace(`> ${label} through ${via.name}`)
    const version = { name: 'backup', keep: KEEP, replicationFactorMin: -1, replicationFactorMax: -1 }
    const send = request(world, via, label, (api, { signal }) =>
      addDag(api, dag, version, { kind: 'incremental', signal }),
    )
    if (await send) {
      world.note('versionAdd', `< ${label} succeeds`)
      world.oracle.uploads.add(dag)
      world.oracle.checkUploads('at once')
    }
    this.#isSaving = false
  }

  /** Corrupts a shared block. Only the first peer's disk rots, so an intact copy remains. */
  flipBit(): void {
    const world = this.#world
    const [host, ...others] = world.hosts
    const dag = this.#versions.find((each) => others.some(({ ipfs }) => ipfs.holds(each)))
    const block = dag?.blocks[world.random.int(1, CHUNKS - 1)]
    if (block === undefined || !host?.ipfs.blocks.has(block.cid)) return
    host.ipfs.corrupt.add(block.cid)
    world.note('flippedBits', `! on ${host.name}, the shared block ${block.cid} is corrupt`)
  }

  /** Call this once the faults have ended. */
  async checkRepairs(): Promise<void> {
    const world = this.#world
    const [host] = world.hosts
    if (host === undefined || host.ipfs.corrupt.size === 0) return
    await request(world, host, 'verify', (api, options) => follow(api.verify?.({ ...options, isWhole: true })))
    await world.sleep(15 * MINUTE)
    for (const dag of this.#versions)
      if (world.oracle.uploads.has(dag) && !host.ipfs.holds(dag))
        world.violate('add', `${host.name} has not repaired the version ${dag.cid}`)
  }
}
