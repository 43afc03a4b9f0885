import { type PeerId, PinType, pinOf } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { a, first, MINUTE, pin, second, slowReads, start, third, world } from '../holdings/support.ts'
import { PEERS } from '../support/world.ts'

const fourth = PEERS[3]
const REFUSAL = { code: 'ONLY_COPY', data: { pins: 1, cids: [a] } }
const ONE_COPY = { allowsOneCopy: true }

const remove = async (peer: PeerId, how = {}, through = 0) =>
  (await Array.fromAsync(world.peer(through).cluster.peerRemoval(peer, how))).flat().at(-1)
const outcomeOf = (removal: Promise<unknown>) =>
  removal.then(
    () => 'removed',
    (err: { code: string }) => err.code,
  )

describe.each<[string, () => Promise<void>]>([
  ['every peer stores', () => pin(a)],
  ['has two replicas', () => pin(a, 2, first, second)],
  ['has one or two replicas', () => pin(a, 1, first, second)],
])('removing one of two peers, with a pin that %s,', (_, prepare) => {
  it.each<[string, () => Promise<unknown>]>([
    ['a removal', () => remove(second)],
    ["Go's removal", () => world.first.cluster.peerRemove(second)],
    ["a member's call", () => world.first.local.peerRemove(second, { from: second })],
  ])('is refused for %s, which changes nothing', async (_, command) => {
    await start(2)
    await prepare()
    await expect(world.run(command())).rejects.toMatchObject(REFUSAL)
    await world.clock.advance(MINUTE)
    expect([world.members, world.first.cluster.adminStates()]).toEqual([[first, second], []])
  })

  it('still waits until the last copy was read, if one copy is allowed', async () => {
    await start(2)
    await prepare()
    slowReads(world.first, MINUTE)
    const removal = remove(second, ONE_COPY)
    await world.clock.advance(MINUTE / 2)
    expect(world.members).toContain(second)
    expect(await world.run(removal, 10 * MINUTE)).toMatchObject({ isRemoved: true })
  })

  it.each<[string, () => Promise<unknown>]>([
    ['force', () => remove(second, { isForced: true })],
    ['leave_on_shutdown', () => world.peer(1).cluster.leave({})],
  ])('succeeds with %s', async (_, command) => {
    await start(2)
    await prepare()
    await world.run(command())
    expect(world.members).toEqual([first])
  })
})

it.each<[string, () => Promise<unknown>]>([
  ['without pins', async () => undefined],
  ['whose pin asks for one replica', () => pin(a, 1, second)],
  [
    'for the index of sharded content, which is pinned everywhere',
    () =>
      world.first.deps.consensus.logPin({
        ...pinOf(a, { replicationFactorMin: -1, replicationFactorMax: -1 }),
        type: PinType.clusterDag,
      }),
  ],
])('a cluster needs no consent to shrink to one peer %s', async (_, prepare) => {
  await start(2)
  await prepare()
  await world.run(remove(second))
  expect(world.members).toEqual([first])
})

describe('of three peers that store everything', () => {
  it('the first is removed, and the second is refused', async () => {
    await start(3)
    await pin(a)
    await world.run(remove(third))
    await expect(world.run(remove(second))).rejects.toMatchObject(REFUSAL)
  })

  it.each([
    [0, 0],
    [1, 2],
    [2, 1],
  ])('two are not removed at the same time (through the peers %i and %i)', async (one, other) => {
    await start(3)
    await pin(a)
    const outcomes = await world.run(Promise.all([remove(second, {}, one), remove(third, {}, other)].map(outcomeOf)))
    await world.clock.advance(MINUTE)
    expect(outcomes).toContain('ONLY_COPY')
    expect(world.members).toHaveLength(3 - outcomes.filter((outcome) => outcome === 'removed').length)
    expect(world.first.cluster.adminStates()).toEqual([])
  })

  it('one leaves only when both others have their copy', async () => {
    await start(3)
    world.peer(1).ipfs.stuck.add(a)
    await pin(a)
    const removal = remove(third)
    await world.clock.advance(MINUTE)
    expect(world.members).toContain(third)
    world.peer(1).ipfs.release(a)
    expect(await world.run(removal)).toMatchObject({ isRemoved: true })
  })

  it('a removal that has begun waits if another peer is drained, until one copy is allowed', async () => {
    await start(3)
    await pin(a)
    slowReads(world.first, MINUTE)
    const stalls: unknown[] = []
    const watching = (async () => {
      for await (const [update] of world.first.cluster.peerRemoval(third)) stalls.push(update?.stall?.fix)
    })()
    await world.clock.advance(10_000)
    await world.first.deps.adminStates.set('drain', second, Number.MAX_SAFE_INTEGER)
    await world.clock.advance(5 * MINUTE)
    expect([world.members.length, stalls.at(-1)]).toEqual([3, expect.stringContaining('--allow-one-copy')])
    await world.run(Promise.all([watching, remove(third, ONE_COPY)]), 10 * MINUTE)
    expect(world.members).toEqual([first, second])
  })

  it('a peer whose IPFS node is down does not count as a copy', async () => {
    await start(3)
    await pin(a)
    world.peer(1).ipfs.away = true
    await world.clock.advance(MINUTE)
    await expect(world.run(remove(third))).rejects.toMatchObject(REFUSAL)
  })
})

describe('a dead peer', () => {
  const crash = async (index: number) => {
    world.crash(index)
    await world.clock.advance(MINUTE)
  }

  it('needs no consent if its pins can get a second copy again', async () => {
    await start(4)
    await pin(a, 2, first, fourth)
    await crash(3)
    expect(await world.run(remove(fourth))).toMatchObject({ isRemoved: true })
  })

  it('needs it if the only other peer is full', async () => {
    await start(3)
    await pin(a, 2, first, third)
    world.peer(1).ipfs.repo = { repoSize: 10n, storageMax: 10n }
    await world.clock.advance(MINUTE)
    await crash(2)
    await expect(world.run(remove(third))).rejects.toMatchObject(REFUSAL)
    expect(await world.run(remove(third, ONE_COPY))).toMatchObject({ isRemoved: true })
  })

  it('keeps a last replica, even if one copy is allowed', async () => {
    await start(3)
    await pin(a, 1, third)
    await crash(2)
    await expect(world.run(remove(third, ONE_COPY))).rejects.toMatchObject({ code: 'LAST_REPLICA' })
  })

  it('is retired from a cluster of two without a membership only with consent', async () => {
    await start(2, {}, [], { isLeaderless: true })
    await world.clock.advance(2_000)
    await pin(a)
    await crash(1)
    Object.assign(world.first.deps.consensus.sync ?? {}, { offlinePeers: () => [second] })
    await expect(world.run(remove(second))).rejects.toMatchObject(REFUSAL)
    expect(world.first.deps.adminStates.has('evict', second)).toBe(false)
    expect(await world.run(remove(second, ONE_COPY))).toMatchObject({ isRemoved: true })
  })
})
