import { type PinOptions, pinOf, TrackerStatus } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { actAsGo } from '../support/act-as.ts'
import { PEERS, World } from '../support/world.ts'

const [, lagging] = PEERS
let world: World
afterEach(() => world.stop())

const write = (factor: number, text: string, options: Partial<PinOptions> = {}) =>
  world.first.cluster.pin(
    pinOf(cidOf(text), { replicationFactorMin: factor, replicationFactorMax: factor, ...options }),
  )

async function pin(factor: number, ...texts: string[]): Promise<void> {
  for (const text of texts) await write(factor, text)
  await world.clock.advance(30_000)
}
const underReplicated = async () => (await world.run(world.first.cluster.replicaHealth())).underReplicated
const isReplicated = async (text: string) =>
  (await world.run(world.first.cluster.status(cidOf(text)))).replication?.status === 'pinned'

/** The replicas that the pin's health has, and those that `--wait` counts. */
async function confirmed(text: string): Promise<(number | undefined)[]> {
  const { replicas, replication } = await world.run(world.first.cluster.status(cidOf(text)))
  return [replicas?.confirmed, replication?.confirmed]
}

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

  it.each([
    ['renames the pin', {}, { name: 'renamed' }],
    ['makes the pin recursive', { mode: 'direct' }, {}],
  ] as const)('confirms no replica while it has missed an edit that %s', async (_, before, after) => {
    world = await World.start(2)
    if (kind === 'Go') actAsGo(world, world.peer(1))
    await write(2, 'edited', before)
    await pin(2, 'other')
    expect(await underReplicated()).toBe(0)
    world.lagging.set(lagging, [])
    await write(2, 'edited', after)
    await world.clock.advance(1_000)
    for (const _ of [1, 2]) expect([await underReplicated(), await confirmed('edited')]).toEqual([1, [1, 1]])
    world.sync(lagging)
    await world.clock.advance(1_000)
    expect([await underReplicated(), await confirmed('edited')]).toEqual([0, [2, 2]])
  })
})

it.each([
  ['renamed', {}, true],
  ['made recursive', { mode: 'direct' }, false],
] as const)('a pin that is %s while a peer is off is stored only if it needs no more blocks', async (_, before, is) => {
  world = await World.start(2, { disableRepinning: true })
  await write(2, 'edited', before)
  await pin(2)
  world.crash(1)
  world.lagging.set(lagging, [])
  await write(2, 'edited', { name: 'renamed' })
  await world.clock.advance(1_000)
  expect((await world.run(world.first.cluster.status(cidOf('edited')))).replication?.isStored).toBe(is)
})

describe('an untrusted Go peer', () => {
  /** It has missed one of two pins. */
  async function start(): Promise<void> {
    world = await World.start(2, (index) => ({ followerMode: index === 1 }), [], { isLeaderless: true })
    world.untrusted.add(lagging)
    await pin(2, 'old')
    world.lagging.set(lagging, [])
    await pin(2, 'new')
    actAsGo(world, world.peer(1))
  }

  it('confirms no pin that it had missed before its first report', async () => {
    await start()
    for (const _ of [1, 2]) expect([await underReplicated(), await isReplicated('new')]).toEqual([1, false])
    world.sync(lagging)
    await world.clock.advance(1_000)
    expect([await underReplicated(), await isReplicated('new')]).toEqual([0, true])
  })

  it('neither holds up the count nor is taken for down while it lists its pins', async () => {
    await start()
    const { local } = world.peer(1)
    const statusAll = local.statusAll.bind(local)
    const listing = Promise.withResolvers<void>()
    let listings = 0
    local.statusAll = async function* (filter, options) {
      if (filter & TrackerStatus.pinned && ++listings) await listing.promise
      yield* statusAll(filter, options)
    }
    await world.clock.advance(200_000)
    const { underReplicated: meanwhile } = await world.run(world.first.cluster.replicaHealth(), 5_000)
    expect([meanwhile, world.first.deps.holdings.downtimeOf(lagging)]).toEqual([1, undefined])
    world.sync(lagging)
    listing.resolve()
    await world.clock.advance(1_000)
    expect([await underReplicated(), listings]).toEqual([0, 1])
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

  it('does not confirm an edit by listing the earlier pin', async () => {
    world = await World.start(2)
    await write(2, 'edited', { mode: 'direct' })
    await pin(2)
    world.lagging.set(lagging, [])
    await pin(2, 'edited')
    actAsGo(world, world.peer(1))
    expect(await underReplicated()).toBe(1)
    const { wipe } = await world.run(world.first.cluster.peerCheck(world.first.id))
    expect(wipe.isSafe).toBe(false)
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
