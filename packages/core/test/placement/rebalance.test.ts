import { ClusterError, pinOf, type Rebalance } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const PINS = 40
let world: World
afterEach(() => world.stop())

/** Starts four peers. The last one is new and has no pins. */
async function withNewPeer(): Promise<void> {
  world = await World.start(4)
  world.members.pop()
  for (let i = 0; i < PINS; i++)
    await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), { replicationFactorMin: 2, replicationFactorMax: 2 }))
  world.members.push(PEERS[3])
  const { state } = world.peer(3)
  for (const pin of world.first.state.pins.values()) state.pin(pin)
  await world.clock.advance(60_000)
}
const pinsOf = (index: number) =>
  [...world.first.state.pins.values()].filter(({ allocations }) => allocations.includes(world.peer(index).id)).length

async function run(options: { isDryRun?: boolean; perSecond?: number }, stopAfter = Number.POSITIVE_INFINITY) {
  const seen: Rebalance[] = []
  let isDone = false
  const all = async () => {
    for await (const items of world.first.cluster.rebalance(options)) if (seen.push(...items) >= stopAfter) break
  }
  const startedAt = world.clock.monotonic()
  const running = all().finally(() => {
    isDone = true
  })
  for (let i = 0; i < 200 && !isDone; i++) await world.clock.advance(500)
  await running
  return { seen, took: world.clock.monotonic() - startedAt }
}

describe('rebalancing', () => {
  it('reports the plan first, and changes nothing with isDryRun', async () => {
    await withNewPeer()
    const { seen } = await run({ isDryRun: true })
    expect(seen).toHaveLength(1)
    expect(seen[0]?.left).toBeGreaterThan(16)
    expect(seen[0]?.peers.find(({ peer }) => peer === PEERS[3])).toMatchObject({ pins: 0, planned: seen[0]?.left })
    expect(pinsOf(3)).toBe(0)
  })

  it('fills a new peer within the rate limit, keeping the name and timestamp of each pin', async () => {
    await withNewPeer()
    const before = world.first.state.pins.get(cidOf('pin 1'))
    const { seen, took } = await run({ perSecond: 3 })
    expect(seen.at(-1)).toMatchObject({ moved: seen[0]?.left, left: 0 })
    expect(pinsOf(3)).toBe(seen[0]?.left)
    expect(took).toBeGreaterThanOrEqual(((seen[0]?.left ?? 0) / 3) * 1_000)
    for (const { allocations } of world.first.state.pins.values()) expect(new Set(allocations).size).toBe(2)
    expect(world.first.state.pins.get(cidOf('pin 1'))?.timestamp).toBe(before?.timestamp)
  })

  it('continues after the command is interrupted and after the coordinator fails', async () => {
    await withNewPeer()
    const { seen } = await run({ perSecond: 2 }, 8)
    const done = pinsOf(3)
    expect(done).toBeGreaterThan(0)
    expect(done).toBeLessThan(PINS / 4)
    await world.clock.advance(2_000)
    expect(pinsOf(3)).toBeGreaterThan(done)
    world.crash(0)
    await world.clock.advance(60_000)
    expect(pinsOf(3)).toBeGreaterThan((seen[0]?.left ?? 0) * 0.6)
    expect(world.peer(1).deps.adminStates.peers('rebalance')).toEqual([])
  })

  it('waits for a target that is temporarily down instead of skipping its moves', async () => {
    await withNewPeer()
    world.clock.schedule(2_000, () => world.crash(3))
    world.clock.schedule(45_000, () => world.revive(3))
    const { seen } = await run({ perSecond: 3 })
    expect(seen.at(-1)).toMatchObject({ moved: seen[0]?.left, left: 0 })
  })

  it('moves no pins from a source that is down, and waits for moves in progress', async () => {
    world = await World.start(3)
    const source = world.peer(1)
    const placement = { replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [source.id] }
    for (let i = 0; i < 24; i++) {
      const { cid } = await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), placement))
      for (const index of [0, 2]) world.peer(index).ipfs.stuck.add(cid)
    }
    await world.clock.advance(60_000)
    world.clock.schedule(2_500, () => world.crash(1))
    const { seen } = await run({ perSecond: 2 }, 20)
    expect(pinsOf(0) + pinsOf(2)).toBeLessThanOrEqual(4)
    expect(pinsOf(0) + pinsOf(2)).toBeGreaterThan(0)
    expect(seen.at(-1)?.left).toBe(seen[0]?.left)
  })

  describe('to a peer with little room', () => {
    /** Returns the pins that are too large for the new peer. */
    async function withLargePins(count: number): Promise<readonly string[]> {
      await withNewPeer()
      const large = (await Array.fromAsync(world.first.state.list())).flat().slice(0, count)
      const sizes = new Map(large.map(({ cid }) => [cid, 1_000_000]))
      for (const { deps } of world.peers.values())
        vi.spyOn(deps.capacity, 'sizeOf').mockImplementation(async ({ cid }) => sizes.get(cid) ?? 1)
      return [...sizes.keys()]
    }

    it('moves the pins that fit, and reports the others', async () => {
      const large = await withLargePins(7)
      const { seen } = await run({}, 30)
      expect(seen.at(-1)?.stuck?.count).toBeGreaterThan(0)
      expect(world.peer(3).ipfs.pinned.size).toBe(PINS - 7)
      expect(large.filter((cid) => world.peer(3).ipfs.pinned.has(cid))).toEqual([])
    })

    it('does not retry a pin that bounced back for lack of space', async () => {
      const large = new Set(await withLargePins(PINS - 5))
      const { ipfs } = world.peer(3)
      const small = [...world.first.state.pins.keys()].filter((cid) => !large.has(cid))
      for (const cid of small) ipfs.failingPins.set(cid, new ClusterError('IPFS_NO_SPACE', { cid, why: 'ENOSPC' }))
      await run({}, 5)
      await world.clock.advance(120_000)
      const index = world.first.state.appliedIndex()
      await world.clock.advance(60_000)
      expect(ipfs.journal).toContain(`pin ${small[0]}`)
      expect([world.first.state.appliedIndex(), pinsOf(3)]).toEqual([index, 0])
    })

    it('reports stuck pins with a reason if none fits, and resumes when there is room', async () => {
      await withLargePins(PINS)
      const { seen } = await run({}, 14)
      expect(seen.at(-1)).toMatchObject({ moved: 0, left: seen[0]?.left, stuck: { count: seen[0]?.left } })
      expect(seen.at(-1)?.stuck?.examples[0]?.why).toBe(
        `${PEERS[3]} cannot accept it: it has room for 8.5 kB, and the pin needs 1 MB`,
      )
      world.peer(3).ipfs.repo = { repoSize: 1_000n, storageMax: 10n ** 10n }
      await world.clock.advance(120_000)
      expect(pinsOf(3)).toBeGreaterThanOrEqual(seen[0]?.left ?? 1)
      expect(world.first.deps.adminStates.peers('rebalance')).toEqual([])
    })
  })

  it('does not count a move that is reverted because its target cannot store the pin', async () => {
    await withNewPeer()
    const { ipfs } = world.peer(3)
    for (const cid of [...world.first.state.pins.keys()].slice(0, 10))
      ipfs.failingPins.set(cid, new ClusterError('IPFS_NO_SPACE', { cid, why: 'ENOSPC' }))
    const last = (await run({})).seen.at(-1)
    expect(last).toMatchObject({ moved: pinsOf(3), left: 0 })
    expect(last?.reverted).toBeGreaterThan(0)
  })

  it('makes no further moves when it is stopped', async () => {
    await withNewPeer()
    await run({ perSecond: 2 }, 8)
    await world.peer(1).cluster.rebalanceStop()
    await world.clock.advance(1_000)
    const done = pinsOf(3)
    await world.clock.advance(60_000)
    expect(pinsOf(3)).toBe(done)
    expect((await run({ isDryRun: true })).seen[0]?.left).toBeGreaterThan(0)
  })

  it('finishes only when the new peer holds the pins, which stay on their old peers until then', async () => {
    await withNewPeer()
    const { ipfs } = world.peer(3)
    for (const cid of world.first.state.pins.keys()) ipfs.stuck.add(cid)
    const { seen } = await run({}, 20)
    expect(seen.at(-1)?.left).toBe(seen[0]?.left)
    const replicas = [0, 1, 2].reduce((sum, index) => sum + world.peer(index).ipfs.pinned.size, 0)
    expect(replicas).toBe(2 * PINS)
    ipfs.heal()
    expect((await run({})).seen.at(-1)?.left).toBe(0)
    expect(ipfs.pinned.size).toBe(seen[0]?.left)
  })

  it('does not finish while the old peers are checking the replicas that they hand over', async () => {
    await withNewPeer()
    const checked = Promise.withResolvers<void>()
    for (const { ipfs } of world.peers.values()) {
      const lookUp = ipfs.pinLsCid.bind(ipfs)
      vi.spyOn(ipfs, 'pinLsCid').mockImplementation((...args) => checked.promise.then(() => lookUp(...args)))
      const pin = ipfs.pin.bind(ipfs)
      vi.spyOn(ipfs, 'pin').mockImplementation((...args) => checked.promise.then(() => pin(...args)))
    }
    const { seen } = await run({}, 12).finally(checked.resolve)
    expect(seen.at(-1)?.left).toBe(seen[0]?.left)
  })

  it('moves nothing to a drained peer', async () => {
    await withNewPeer()
    await world.run(Array.fromAsync(world.first.cluster.peerDrain(PEERS[3])))
    expect((await run({ isDryRun: true })).seen[0]).toMatchObject({ left: 0 })
  })
})
