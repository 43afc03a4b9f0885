import { pinOf, TrackerStatus } from '@cluster/interface'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { cidOf } from '../../../replica/test/support/cids.ts'
import { actAsGo } from '../support/act-as.ts'
import { PEERS, World } from '../support/world.ts'

const [, lagging] = PEERS
let world: World
afterEach(() => world.stop())

async function pin(factor: number, ...texts: string[]): Promise<void> {
  for (const text of texts)
    await world.first.cluster.pin(pinOf(cidOf(text), { replicationFactorMin: factor, replicationFactorMax: factor }))
  await world.clock.advance(30_000)
}
const underReplicated = async () => (await world.run(world.first.cluster.replicaHealth())).underReplicated
const isReplicated = async (text: string) =>
  (await world.run(world.first.cluster.status(cidOf(text)))).replication?.status === 'pinned'

describe.each(['current', 'Go'])('a lagging %s peer', (kind) => {
  it.each([2, -1])('confirms only the replicas that it had before, with factor %i', async (factor) => {
    world = await World.start(2)
    if (kind === 'Go') actAsGo(world, world.peer(1))
    await pin(factor, 'old')
    expect(await underReplicated()).toBe(0)
    world.lagging.set(lagging, [])
    await pin(factor, 'new')
    expect([await underReplicated(), await isReplicated('new')]).toEqual([1, false])
    world.sync(lagging)
    await world.clock.advance(1_000)
    expect([await underReplicated(), await isReplicated('new')]).toEqual([0, true])
  })
})

describe('a Go peer', () => {
  it('confirms no pin that it had missed before its first report', async () => {
    world = await World.start(2)
    await pin(2, 'old')
    world.lagging.set(lagging, [])
    await pin(2, 'new')
    actAsGo(world, world.peer(1))
    for (const _ of [1, 2]) expect(await underReplicated()).toBe(1)
  })

  it.each([
    [3, 3, 0],
    [300, 0, 1],
  ])('confirms %i new pins with %i calls and %i listings, and is not asked again', async (count, calls, listings) => {
    world = await World.start(2)
    const { local } = world.peer(1)
    actAsGo(world, world.peer(1))
    await pin(2, 'old')
    await underReplicated()
    const [status, statusAll] = [vi.spyOn(local, 'status'), vi.spyOn(local, 'statusAll')]
    await pin(2, ...Array.from({ length: count }, (_, i) => `new ${i}`))
    for (const _ of [1, 2]) expect(await underReplicated()).toBe(0)
    expect(status).toHaveBeenCalledTimes(calls)
    expect(statusAll.mock.calls.filter(([filter]) => filter & TrackerStatus.pinned)).toHaveLength(listings)
  })
})
