import { type AddOptions, ClusterError, type PeerId, pinOf } from '@cluster/interface'
import { addOptions, collect, file, upload } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { PEERS, World } from '../../support/world.ts'

const [A, B, C] = PEERS
const CID = 'QmcudTzydYwVLg1yLK786vscvxbZns4UYj6T2A3Ntyo5tg'

let world: World
beforeEach(async () => {
  world = await World.start(3)
  // The allocator ranks the peers C, B, A.
  for (const i of [1, 2]) world.peer(i).ipfs.repo = { repoSize: 0n, storageMax: 1000n ** BigInt(2 + i) }
  // This ends between two counts of the replicas, whose answer of IPFS a report would reuse.
  await world.clock.advance(32_000)
})
afterEach(() => world.stop())

const factors = (min: number, max = min) => ({ replicationFactorMin: min, replicationFactorMax: max })
const allocate = (min: number, max = min, userAllocations: PeerId[] = []) =>
  world.run(world.first.deps.placement.allocate(pinOf(CID, { ...factors(min, max), userAllocations }), [], {}))

/** Returns the allocations that an upload reports, after checking them against its pin. */
async function add(options: Partial<AddOptions>): Promise<readonly PeerId[] | undefined> {
  const lines = await world.run(collect(world.first.cluster.add(upload(file('a', 'hello')), addOptions(options))))
  const { cid = '', allocations } = lines.at(-1) ?? {}
  if (options.replicationFactorMin) expect(world.first.state.pins.get(cid)?.allocations).toEqual(allocations)
  return allocations
}
const holders = () => [...world.peers.values()].flatMap(({ id, ipfs }) => (ipfs.blocks.size > 0 ? [id] : []))

const stop = () => world.crash(2)
const loseIpfs = () => void Object.assign(world.peer(2).ipfs, { away: true })

describe.each([
  ['has stopped', stop],
  ['has lost its IPFS node', loseIpfs],
  ['is frozen', () => void world.frozen.add(C)],
])('a peer that %s, and whose metrics are still valid', (_, fail) => {
  beforeEach(async () => {
    expect(await allocate(1)).toEqual([C])
    fail()
    await world.run(world.first.cluster.replicaHealth())
    expect(world.first.monitor.isValid('freespace', C)).toBe(true)
  })

  it('gets no new pin, even by name or as an optional replica', async () => {
    expect(await allocate(1)).toEqual([B])
    expect(await allocate(1, 1, [C])).toEqual([B])
    expect(await allocate(2, 3)).toEqual([B, A])
  })

  it('gets a pin whose minimum the others cannot reach', async () => {
    expect(await allocate(3)).toEqual([B, A, C])
  })

  it('is not sent an upload for all peers', async () => {
    expect(await add({})).toEqual([A, B])
  })

  it('gets pins again once it is back', async () => {
    world.revive(2)
    world.frozen.clear()
    world.peer(2).ipfs.away = false
    await world.clock.advance(16_000)
    expect(await allocate(1)).toEqual([C])
  })
})

it('a peer gets no new pin from the moment that its connection closes', async () => {
  stop()
  expect(await allocate(1)).toEqual([B])
})

describe('a destination that fails before anyone has noticed', () => {
  it.each([
    [1, [B]],
    [2, [B, A]],
  ])('is replaced by a peer that takes the upload: factor %i', async (factor, peers) => {
    loseIpfs()
    expect(await add(factors(factor))).toEqual(peers)
    expect(holders()).toEqual(peers.toSorted())
  })

  it('is replaced again if its replacement fails too', async () => {
    loseIpfs()
    world.peer(1).ipfs.away = true
    expect(await add(factors(1))).toEqual([A])
  })

  it('is replaced if it stalls', async () => {
    world.frozen.add(C)
    expect(await add(factors(2))).toEqual([B, A])
  })

  it('is replaced in a shard', async () => {
    loseIpfs()
    const options = addOptions({ ...factors(1), shard: true })
    const lines = await world.run(collect(world.first.cluster.add(upload(file('a', 'hello')), options)))
    const { cid = '' } = lines.find(({ name }) => name === 'shard-0') ?? {}
    expect(world.first.state.pins.get(cid)?.allocations).toEqual([B])
  })

  it('loses its allocation if the minimum does not need it', async () => {
    loseIpfs()
    expect(await add(factors(2, 3))).toEqual([B, A])
  })

  it('fails the upload with every reason if no peer takes it', async () => {
    for (const { deps, id } of world.peers.values())
      vi.spyOn(deps.blockStore, 'storeAll').mockRejectedValue(new ClusterError('IPFS_FAILED', { why: `${id} says no` }))
    await expect(add(factors(1))).rejects.toThrow(new RegExp(`${C} says no.*${B} says no.*${A} says no`))
  })
})

describe('a peer that stops for maintenance right after it has taken the only copy', () => {
  it('stays allocated beside the peer that is added, until that one has the content', async () => {
    await world.run(world.first.cluster.peerMaintenance(C, 3_600_000))
    expect([await add(factors(1)), holders()]).toEqual([[C], [C]])
    const [cid = ''] = world.first.state.pins.keys()
    const allocations = () => world.first.state.pins.get(cid)?.allocations
    for (const i of [0, 1]) world.peer(i).ipfs.stuck.add(cid)
    stop()
    await world.clock.advance(60_000)
    expect([allocations(), holders()]).toEqual([[B, C], [C]])
    world.revive(2)
    await world.run(world.first.cluster.peerMaintenance(C, 0))
    await world.clock.advance(60_000)
    expect(allocations()).toContain(C)
    for (const i of [0, 1]) world.peer(i).ipfs.release(cid)
    await world.clock.advance(60_000)
    const pinned = [...world.peers.values()].flatMap(({ id, ipfs }) => (ipfs.pinned.has(cid) ? id : []))
    expect([allocations()?.length, allocations()]).toEqual([1, pinned])
  })
})
