import { pinOf, type Rebalance } from '@cluster/interface'
import { afterEach, describe, expect, it } from 'vitest'
import { cidOf } from '../support/cids.ts'
import { PEERS, World } from '../support/world.ts'

let world: World
afterEach(() => world.stop())

/** Four peers, of which the last one is new: it has no pins. */
async function withNewPeer(): Promise<void> {
  world = await World.start(4)
  world.members.pop()
  for (let i = 0; i < 120; i++)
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
  let isOver = false
  const all = async () => {
    for await (const items of world.first.cluster.rebalance(options)) if (seen.push(...items) >= stopAfter) break
  }
  const startedAt = world.clock.monotonic()
  const running = all().finally(() => {
    isOver = true
  })
  for (let i = 0; i < 200 && !isOver; i++) await world.clock.advance(500)
  await running
  return { seen, took: world.clock.monotonic() - startedAt }
}

describe('rebalancing', () => {
  it('first tells what it comes to, and changes nothing with isDryRun', async () => {
    await withNewPeer()
    const { seen } = await run({ isDryRun: true })
    expect(seen).toHaveLength(1)
    expect(seen[0]?.left).toBeGreaterThan(50)
    expect(seen[0]?.peers.find(({ peer }) => peer === PEERS[3])).toMatchObject({ pins: 0, planned: seen[0]?.left })
    expect(pinsOf(3)).toBe(0)
  })

  it('fills a new peer, not faster than asked, and keeps name and time of the pins', async () => {
    await withNewPeer()
    const before = world.first.state.pins.get(cidOf('pin 1'))
    const { seen, took } = await run({ perSecond: 10 })
    expect(seen.at(-1)).toMatchObject({ moved: seen[0]?.left, left: 0 })
    expect(pinsOf(3)).toBe(seen[0]?.left)
    expect(took).toBeGreaterThanOrEqual(((seen[0]?.left ?? 0) / 10) * 1_000)
    for (const { allocations } of world.first.state.pins.values()) expect(new Set(allocations).size).toBe(2)
    expect(world.first.state.pins.get(cidOf('pin 1'))?.timestamp).toBe(before?.timestamp)
  })

  it('goes on where it was interrupted', async () => {
    await withNewPeer()
    const first = await run({ perSecond: 10 }, 3)
    const done = pinsOf(3)
    expect(done).toBeGreaterThan(0)
    const { seen } = await run({})
    expect(seen[0]?.left).toBeLessThanOrEqual((first.seen[0]?.left ?? 0) - done)
    expect((await run({ isDryRun: true })).seen[0]?.left).toBe(0)
  })

  it('gives nothing to a drained peer', async () => {
    await withNewPeer()
    await world.run(Array.fromAsync(world.first.cluster.peerDrain(PEERS[3])))
    expect((await run({ isDryRun: true })).seen[0]).toMatchObject({ left: 0 })
  })
})
