import { type PeerId, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { expect, onTestFinished, vi } from 'vitest'
import { PEERS, World, type WorldOptions } from '../support/world.ts'

export const MB = 1_000_000
export const [first, second, third, fourth] = PEERS
export const sizes = new Map<string, number>()
/** The errors of the commands in the background. A test that expects one takes it out. */
export const failures: unknown[] = []
export let world: World

export async function start(count: number, options: WorldOptions = {}): Promise<void> {
  sizes.clear()
  world = await World.start(count, {}, [], options)
  onTestFinished(async () => {
    const unexpected = [...failures]
    await world.stop()
    failures.length = 0
    expect(unexpected).toEqual([])
  })
  for (const { deps, ipfs } of world.peers.values()) {
    ipfs.repo = { repoSize: 0n, storageMax: 10n ** 13n }
    vi.spyOn(deps.capacity, 'sizeOf').mockImplementation(async ({ cid }) => sizes.get(cid))
  }
  await world.clock.advance(31_000)
}

/** Pins `count` CIDs of `size` bytes on exactly these peers. */
export async function store(count: number, size: number, peers: readonly PeerId[], min = peers.length) {
  const cids = Array.from({ length: count }, (_, i) => cidOf(`pin ${sizes.size + i}`))
  const options = { replicationFactorMin: min, replicationFactorMax: peers.length, userAllocations: peers }
  for (const cid of cids) {
    sizes.set(cid, size)
    await world.first.cluster.pin(pinOf(cid, options))
  }
  await world.clock.advance(1_000)
  return cids
}

/** Makes the pins of a peer hang as on a slow link: they keep receiving blocks, but do not finish. */
export function slowDown(index: number): void {
  const { ipfs } = world.peer(index)
  for (const cid of sizes.keys()) ipfs.stuck.add(cid)
  const deliver = (blocks: number) => {
    for (const cid of ipfs.busy) ipfs.progress.get(cid)?.({ blocks, bytes: blocks })
    world.clock.schedule(1_000, () => deliver(blocks + 1))
  }
  deliver(1)
}

export const allocatedTo = (peer: PeerId) =>
  [...world.first.state.pins.values()].filter(({ allocations }) => allocations.includes(peer)).map(({ cid }) => cid)
export const bytesOn = (peer: PeerId) => allocatedTo(peer).reduce((sum, cid) => sum + (sizes.get(cid) ?? 0), 0)
export const replicasOf = (cid: string) => [...world.peers.values()].filter(({ ipfs }) => ipfs.pinned.has(cid)).length

/** Runs a command in the background. */
export function follow<T>(stream: AsyncIterable<readonly T[]>) {
  const run = { seen: [] as T[], isDone: false }
  const read = async () => {
    for await (const items of stream) run.seen.push(...items)
    run.isDone = true
  }
  read().catch((err: unknown) => failures.push(err))
  return run
}
export const rebalance = async (options = {}) =>
  (await world.run(Array.fromAsync(world.first.cluster.rebalance(options)))).flat()
export const drain = (peer: PeerId) => follow(world.first.cluster.peerDrain(peer))
