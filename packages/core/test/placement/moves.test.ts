import { ClusterError, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { assessDeparture } from '../../src/placement/reconciler/departure.ts'
import {
  allocatedTo,
  bytesOn,
  drain,
  failures,
  first,
  follow,
  fourth,
  MB,
  rebalance,
  replicasOf,
  second,
  sizes,
  slowDown,
  start,
  store,
  third,
  world,
} from './moving.ts'

describe('a rebalance', () => {
  it('balances bytes, not pin counts, and then has nothing to move', async () => {
    await start(2)
    await store(9, 3 * MB, [first])
    await store(18, MB / 2, [second])
    const seen = await rebalance()
    expect(Math.abs(bytesOn(first) - bytesOn(second))).toBeLessThanOrEqual(6 * MB)
    expect(seen[0]?.peers[0]).toMatchObject({ pins: 9, bytes: 27 * MB, plannedBytes: bytesOn(first) })
    expect(seen[0]?.progress?.bytesLeft).toBe(27 * MB - bytesOn(first))
    expect(await rebalance()).toMatchObject([{ moved: 0, left: 0 }])
  })

  it('takes a pin of unknown size to be of average size', async () => {
    await start(2)
    for (const cid of (await store(20, 5 * MB, [first])).slice(10)) sizes.delete(cid)
    expect((await rebalance({ isDryRun: true }))[0]?.peers[0]).toMatchObject({ bytes: 100 * MB, planned: 10 })
  })

  it('starts with a full peer, and moves nothing to it', async () => {
    await start(3)
    await store(30, MB, [first])
    await store(30, MB, [second])
    for (const { ipfs } of world.peers.values()) ipfs.repo = { repoSize: 0n, storageMax: BigInt(60 * MB) }
    world.peer(1).ipfs.repo = { repoSize: BigInt(30 * MB), storageMax: BigInt(30 * MB) }
    await world.clock.advance(60_000)
    const run = follow(world.first.cluster.rebalance({ perSecond: 1 }))
    await world.clock.advance(10_000)
    expect(allocatedTo(first)).toHaveLength(30)
    expect(allocatedTo(second).length).toBeLessThan(25)
    await world.clock.advance(60_000)
    expect([run.isDone, allocatedTo(second).length < 15]).toEqual([true, true])
  })

  it('drops a replica only when the new one exists, even above the minimum', async () => {
    await start(3)
    const cids = await store(12, MB, [first, second], 1)
    slowDown(2)
    const run = follow(world.first.cluster.rebalance())
    await world.clock.advance(60_000)
    expect(allocatedTo(third)).not.toEqual([])
    expect(new Set(cids.map(replicasOf))).toEqual(new Set([2]))
    world.peer(2).ipfs.heal()
    await world.clock.advance(30_000)
    expect([run.isDone, new Set(cids.map(replicasOf))]).toEqual([true, new Set([2])])
  })

  it('queues little on a slow target, so that it can be stopped', async () => {
    await start(2)
    await store(40, 100 * MB, [first])
    slowDown(1)
    follow(world.first.cluster.rebalance())
    await world.clock.advance(60_000)
    await world.first.cluster.rebalanceStop()
    world.peer(1).ipfs.heal()
    await world.clock.advance(60_000)
    expect(allocatedTo(second)).toHaveLength(3)
    expect(failures.splice(0)).toMatchObject([{ code: 'CANCELLED', data: { what: 'the rebalance' } }])
  })

  it('keeps its rate when the command is run again to watch', async () => {
    await start(2)
    await store(60, MB, [first])
    follow(world.first.cluster.rebalance({ perSecond: 1 }))
    await world.clock.advance(2_000)
    follow(world.peer(1).cluster.rebalance())
    await world.clock.advance(4_000)
    expect(allocatedTo(second).length).toBeLessThanOrEqual(6)
  })
})

describe('a drain', () => {
  it('does not report a copy as stuck that has a source, but gets no block for a while', async () => {
    await start(2)
    for (const cid of await store(1, 50 * MB, [second])) world.first.ipfs.stuck.add(cid)
    const { seen } = drain(second)
    await world.clock.advance(20_000)
    expect(seen.filter(({ stuck }) => stuck !== undefined)).toEqual([])
    expect(seen.at(-1)).toMatchObject({ pending: 1, progress: { bytesLeft: 50 * MB } })
  })

  it('counts a pin as pending while its replacement is fetching, even if the minimum is confirmed', async () => {
    await start(3)
    const [cid = ''] = await store(1, MB, [second, third], 1)
    slowDown(0)
    const pin = { ...pinOf(cid), replicationFactorMin: 1, replicationFactorMax: 2, allocations: [second, first, third] }
    for (const { state } of world.peers.values()) state.pin(pin)
    await world.clock.advance(2_000)
    const { deps } = world.first
    using survey = await world.run(deps.holdings.survey())
    const departure = await assessDeparture({ ...deps, versions: deps.placement.versions }, survey, third, {})
    expect(departure).toMatchObject({
      uncovered: { count: 0 },
      movable: 1,
      arriving: 1,
      copies: { sample: { bytes: MB } },
    })
  })

  it('reports the bytes and the time that are left', async () => {
    await start(2)
    await store(100, MB, [second])
    await world.first.cluster.movesLimit(2 * MB)
    const { seen } = drain(second)
    await world.clock.advance(20_000)
    const { bytesLeft = 0, bytesPerSecond = 0, secondsLeft = 0 } = seen.at(-1)?.progress ?? {}
    expect(bytesLeft / MB).toBeCloseTo(60, -1)
    expect(bytesPerSecond / MB).toBeCloseTo(2, 0)
    expect(secondsLeft).toBeCloseTo(30, -1)
  })
})

describe('the limit', () => {
  it.each([{}, { isLeaderless: true }])('holds for all moves of the cluster together (%o)', async (options) => {
    await start(3, options)
    await store(20, MB, [second])
    await store(20, MB, [third])
    await world.run(world.peer(1).cluster.movesLimit(MB))
    for (const peer of [second, third]) drain(peer)
    await world.clock.advance(20_000)
    expect(bytesOn(first) / MB).toBeGreaterThan(16)
    expect(bytesOn(first) / MB).toBeLessThan(24)
    await world.run(world.peer(1).cluster.movesLimit(undefined))
    await world.clock.advance(5_000)
    expect(bytesOn(first)).toBe(40 * MB)
  })

  it('lets a large pin through, and then waits accordingly', async () => {
    await start(2)
    await store(2, 100 * MB, [second])
    await world.first.cluster.movesLimit(MB)
    drain(second)
    await world.clock.advance(90_000)
    expect(allocatedTo(first)).toHaveLength(1)
    await world.clock.advance(20_000)
    expect(allocatedTo(first)).toHaveLength(2)
  })

  it('goes to the pins with the fewest replicas first', async () => {
    await start(4)
    await store(10, MB, [first, second, fourth])
    const urgent = await store(5, MB, [first, fourth])
    await world.first.cluster.movesLimit(MB / 10)
    world.crash(3)
    const isRepaired = (cid: string) => (world.first.state.pins.get(cid)?.allocations.includes(fourth) ? [] : [cid])
    const repaired = () => [...sizes.keys()].flatMap(isRepaired)
    for (let i = 0; i < 300 && repaired().length < urgent.length; i++) await world.clock.advance(1_000)
    expect(repaired()).toEqual(urgent)
  })

  it('does not delay a forced removal for long', async () => {
    await start(3)
    await store(100, MB, [second, third])
    await world.first.cluster.movesLimit(MB / 10)
    await world.run(Array.fromAsync(world.first.cluster.peerRemoval(third, { isForced: true })), 15_000)
    expect(world.members).toEqual([first, second])
  })
})

describe('the window of a target', () => {
  it('is not blocked by copies that stall or fail', async () => {
    await start(2)
    const cids = await store(6, 500 * MB, [second])
    const { ipfs } = world.first
    for (const cid of cids.slice(0, 3)) ipfs.stuck.add(cid)
    for (const cid of cids.slice(3)) ipfs.failingPins.set(cid, new ClusterError('IPFS_FAILED', { why: 'broken' }))
    drain(second)
    await world.clock.advance(150_000)
    expect(cids.filter((cid) => !ipfs.journal.includes(`pin ${cid}`))).toEqual([])
  })

  it('lets a repair pass the copies of a drain', async () => {
    await start(4)
    await store(3, 500 * MB, [second, third, fourth], 1)
    slowDown(0)
    drain(fourth)
    await world.clock.advance(5_000)
    const [lost = ''] = await store(1, MB, [second, third])
    world.crash(2)
    await world.clock.advance(5_000)
    expect(allocatedTo(first)).toHaveLength(1)
    await world.clock.advance(180_000)
    expect(world.first.ipfs.pinned.has(lost)).toBe(true)
  })
})

describe('a pause', () => {
  it('holds repairs, also under another coordinator, except that of `recover CID`', async () => {
    await start(4)
    const [cid = ''] = await store(5, MB, [first, second])
    await world.run(world.peer(2).cluster.movesPause())
    world.crash(0)
    await world.clock.advance(300_000)
    const { cluster } = world.peer(3)
    expect(await world.run(cluster.moves())).toEqual({
      copying: { pins: 0, bytes: 0 },
      waiting: { pins: 5, bytes: 5 * MB },
      bytesLeft: 5 * MB,
      isPaused: true,
    })
    await world.run(cluster.recover(cid))
    await world.clock.advance(5_000)
    expect((await world.run(cluster.moves())).waiting.pins).toBe(4)
    await cluster.movesResume()
    await world.clock.advance(5_000)
    expect(await world.run(cluster.moves())).toMatchObject({ waiting: { pins: 0 }, bytesLeft: 0, isPaused: false })
  })

  it('raises an alert on every peer', async () => {
    await start(3)
    const alerted = () =>
      [...world.peers.values()].map(({ cluster }) => cluster.alerts().some(({ name }) => name === 'moves_paused'))
    await world.run(world.first.cluster.movesPause())
    await world.clock.advance(3_000)
    expect(alerted()).toEqual([true, true, true])
    await world.peer(1).cluster.movesResume()
    await world.clock.advance(3_000)
    expect(alerted()).toEqual([false, false, false])
  })

  it('is reported by a drain, a removal and a rebalance, which finish after it', async () => {
    await start(4)
    for (const peer of [second, third, fourth]) await store(6, MB, [peer])
    await world.run(world.first.cluster.movesPause())
    const { cluster } = world.first
    const runs = [drain(third), follow(cluster.peerRemoval(fourth))] as const
    await world.clock.advance(1_000)
    const all = [...runs, follow(cluster.rebalance())]
    await world.clock.advance(30_000)
    for (const run of all) expect([run.isDone, run.seen.at(-1)?.progress?.isPaused]).toEqual([false, true])
    expect(allocatedTo(first)).toEqual([])
    await cluster.movesResume()
    await world.clock.advance(60_000)
    expect(all.map(({ isDone }) => isDone)).toEqual([true, true, true])
  })
})

it('counts a pin for all peers as being copied while one of them fetches it', async () => {
  await start(3)
  const cid = cidOf('everywhere')
  sizes.set(cid, MB)
  slowDown(2)
  await world.first.cluster.pin(pinOf(cid, { replicationFactorMin: -1, replicationFactorMax: -1 }))
  await world.clock.advance(5_000)
  expect((await world.run(world.first.cluster.moves())).copying).toEqual({ pins: 1, bytes: MB })
})
