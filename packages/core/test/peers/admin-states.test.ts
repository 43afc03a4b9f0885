import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type PeerDrain, pinOf } from '@cluster/interface'
import { amongMembers } from '@cluster/peer-kit/harness'
import { jsonFilesIn } from '@cluster/runtime/files'
import { cidOf, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { AdminRecords, AdminStates, NEVER_EXPIRES, WHOLE_CLUSTER } from '../../src/membership/peers/admin-states.ts'
import { PEERS, World } from '../support/world.ts'

const factors = (count: number) => ({ replicationFactorMin: count, replicationFactorMax: count })
const MINUTE = 60_000

describe('a drained peer', () => {
  let world: World
  afterEach(() => world.stop())

  /** Advances the clock until the drain has finished. */
  async function drain(peer: string, options = {}): Promise<PeerDrain | undefined> {
    let last: PeerDrain | undefined
    let isDone = false
    const run = async () => {
      for await (const [progress] of world.first.cluster.peerDrain(peer, options)) last = progress
    }
    const running = run().finally(() => {
      isDone = true
    })
    running.catch(() => undefined)
    for (let i = 0; i < 100 && !isDone; i++) await world.clock.advance(1_000)
    await running
    return last
  }

  it('has its pins reallocated and stays a member', async () => {
    world = await World.start(3)
    for (let i = 0; i < 50; i++) await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), factors(2)))
    await world.first.cluster.pin(pinOf(cidOf('on all')))
    await settle()
    const held = [...world.first.state.pins.values()].filter((pin) => pin.allocations.includes(PEERS[2])).length
    expect(held).toBeGreaterThan(0)
    const plan = { moved: 0, pending: held, short: 0, why: '', everywhere: 1 }
    expect(await drain(PEERS[2], { isDryRun: true })).toEqual(plan)
    expect(world.first.cluster.adminStates()).toEqual([])
    expect(await drain(PEERS[2])).toEqual({ moved: held, pending: 0, short: 0, why: '', everywhere: 1 })
    for (const { allocations } of world.first.state.pins.values()) expect(allocations).not.toContain(PEERS[2])
    expect(world.members).toContain(PEERS[2])
  })

  it('gets no new pins from any peer until it is undrained', async () => {
    world = await World.start(3)
    await drain(PEERS[2])
    for (let i = 0; i < 20; i++) await world.peer(1).cluster.pin(pinOf(cidOf(`pin ${i}`), factors(1)))
    for (const { allocations } of world.first.state.pins.values()) expect(allocations).not.toContain(PEERS[2])
    await expect(world.peer(1).cluster.pin(pinOf(cidOf('many'), factors(3)))).rejects.toMatchObject({
      code: 'NOT_ENOUGH_PEERS',
      message: expect.stringContaining('it is drained'),
    })
    await world.peer(1).cluster.peerUndrain(PEERS[2])
    await settle()
    expect((await world.first.cluster.pin(pinOf(cidOf('many'), factors(3)))).allocations).toContain(PEERS[2])
  })

  it('publishes no free space, so Go peers allocate nothing to it either, and raises no alert', async () => {
    world = await World.start(3)
    await drain(PEERS[2])
    await world.clock.advance(5 * MINUTE)
    expect(world.first.monitor.latest('freespace').map(({ peer }) => peer)).not.toContain(PEERS[2])
    expect(world.first.monitor.latest('ping').map(({ peer }) => peer)).toContain(PEERS[2])
    expect(world.first.cluster.alerts()).toEqual([])
  })

  it('keeps its pins if too few other peers remain, unless the drain is forced', async () => {
    world = await World.start(2)
    await world.first.cluster.pin(pinOf(cidOf('a'), factors(2)))
    expect(await drain(PEERS[1], { isDryRun: true })).toMatchObject({ pending: 0, short: 1 })
    await expect(drain(PEERS[1])).rejects.toMatchObject({ code: 'PEER_NEEDED' })
    expect(world.first.cluster.adminStates()).toEqual([])
    expect(await drain(PEERS[1], { isForced: true })).toMatchObject({ short: 1 })
  })
})

describe('a peer in maintenance', () => {
  let world: World
  afterEach(() => world.stop())

  it('keeps its pins and raises no alerts while offline, and counts as failed once maintenance ends', async () => {
    world = await World.start(4)
    for (let i = 0; i < 20; i++) await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), factors(2)))
    // Until the peer has confirmed its replicas.
    await world.clock.advance(5_000)
    const held = () => [...world.first.state.pins.values()].filter((pin) => pin.allocations.includes(PEERS[3])).length
    const before = held()
    expect(before).toBeGreaterThan(0)
    await world.first.cluster.peerMaintenance(PEERS[3], 15 * MINUTE)
    await settle()
    world.crash(3)
    await world.clock.advance(14 * MINUTE)
    expect(held()).toBe(before)
    expect(world.peer(1).cluster.alerts()).toEqual([])
    expect(world.peer(1).cluster.peerStatus().replicas?.underReplicated).toBe(0)
    await world.clock.advance(5 * MINUTE)
    expect(held()).toBe(0)
    expect(world.peer(1).cluster.alerts()).not.toEqual([])
  })

  it('becomes known to a peer that was offline when maintenance was set', async () => {
    world = await World.start(3)
    world.crash(2)
    await world.first.cluster.peerMaintenance(PEERS[1], 120 * MINUTE)
    await world.clock.advance(MINUTE)
    expect(world.peer(2).cluster.adminStates()).toEqual([])
    world.revive(2)
    await world.clock.advance(MINUTE)
    expect(world.peer(2).cluster.adminStates()).toMatchObject([{ peer: PEERS[1], isDrained: false }])
  })

  it('must be a member', async () => {
    world = await World.start(2)
    await expect(world.first.cluster.peerMaintenance(PEERS[3], MINUTE)).rejects.toMatchObject({ code: 'NOT_A_MEMBER' })
  })
})

describe('admin records', () => {
  let folder: string
  afterEach(() => rm(folder, { recursive: true, force: true }))
  const logger = new MemoryLogger()
  const open = async (clock = new VirtualClock()) => {
    const adminStates = new AdminStates({
      records: new AdminRecords(clock),
      files: jsonFilesIn(folder),
      members: () => PEERS,
      policy: amongMembers(() => PEERS),
      clock,
      logger,
    })
    await adminStates.load()
    return adminStates
  }

  it('survive a restart', async () => {
    folder = await mkdtemp(join(tmpdir(), 'upkeep-'))
    await (await open()).set('drain', PEERS[1], NEVER_EXPIRES)
    expect((await open()).peers('drain')).toEqual([PEERS[1]])
  })

  it('keep the pause and the limit for good', async () => {
    folder = await mkdtemp(join(tmpdir(), 'upkeep-'))
    const clock = new VirtualClock()
    const adminStates = await open(clock)
    await adminStates.set('pause', WHOLE_CLUSTER, NEVER_EXPIRES)
    await adminStates.set('limit', WHOLE_CLUSTER, NEVER_EXPIRES, { bytesPerSecond: 5 })
    await clock.advance(30 * 24 * 60 * MINUTE)
    adminStates.revokeRecordsOf(() => true)
    await adminStates.set('drain', PEERS[1], NEVER_EXPIRES)
    expect((await open(clock)).records).toMatchObject([{ what: 'pause' }, { bytesPerSecond: 5 }, { what: 'drain' }])
  })

  it('are recovered from other peers when their file is corrupt', async () => {
    folder = await mkdtemp(join(tmpdir(), 'upkeep-'))
    await writeFile(join(folder, 'upkeep.json'), '{"format":1,')
    const adminStates = await open()
    expect(adminStates.list()).toEqual([])
    adminStates.merge([{ peer: PEERS[1], what: 'drain', until: NEVER_EXPIRES, saidAt: 1 }])
    await adminStates.stop()
    expect((await open()).peers('drain')).toEqual([PEERS[1]])
  })

  it('are replaced only by newer valid records, regardless of arrival order', async () => {
    folder = await mkdtemp(join(tmpdir(), 'upkeep-'))
    const adminStates = await open()
    const record = { peer: PEERS[1], what: 'drain' }
    adminStates.merge([{ ...record, until: 0, saidAt: 5 }, 7, null, { ...record, until: 'x', saidAt: 9 }])
    adminStates.merge([{ ...record, until: NEVER_EXPIRES, saidAt: 4 }])
    expect(adminStates.peers('drain')).toEqual([])
    adminStates.merge([{ ...record, until: NEVER_EXPIRES, saidAt: 6 }])
    expect(adminStates.peers('drain')).toEqual([PEERS[1]])
    await adminStates.stop()
  })

  it('can be revoked on a peer whose clock is behind', async () => {
    folder = await mkdtemp(join(tmpdir(), 'upkeep-'))
    const adminStates = await open()
    adminStates.merge([{ peer: PEERS[1], what: 'drain', until: NEVER_EXPIRES, saidAt: Date.now() * 2 }])
    await adminStates.set('drain', PEERS[1], 0)
    expect(adminStates.peers('drain')).toEqual([])
  })
})
