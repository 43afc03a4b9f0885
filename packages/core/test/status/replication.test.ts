import { pinOf, TrackerStatus } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const [old, next] = [cidOf('old'), cidOf('next')]
let world: World
afterEach(() => world.stop())

const on = (...peers: string[]) => ({
  replicationFactorMin: peers.length,
  replicationFactorMax: peers.length,
  userAllocations: peers,
})
const underReplicated = async () => (await world.run(world.first.cluster.replicaHealth())).underReplicated

/** Also asserts that a listing gives the same verdict. */
async function verdictOn(cid: string) {
  const { cluster } = world.first
  const { replication } = await world.run(cluster.status(cid))
  const filter = TrackerStatus.pinned | TrackerStatus.pinning | TrackerStatus.clusterError
  const listed = await world.run(Array.fromAsync(cluster.statusAll(filter, { withReplication: true })))
  expect(listed.flat().find((info) => info.cid === cid)?.replication).toEqual({
    ...replication,
    fault: replication?.fault && expect.any(String),
  })
  return replication
}

describe.each([
  ['with a leader', false],
  ['without a leader', true],
])('%s', (_, isLeaderless) => {
  async function start(peers: number, options = {}, prepare = () => {}) {
    world = await World.start(peers, { disableRepinning: true }, [], { isLeaderless })
    await world.clock.advance(2_000)
    prepare()
    await world.first.cluster.pin(pinOf(old, options))
    await world.clock.advance(5_000)
  }

  async function crash(...indexes: number[]) {
    const { sync, peers } = world.first.deps.consensus
    const before = peers.storagePeers()
    Object.assign(sync ?? {}, { offlinePeers: () => before.filter((peer) => !peers.storagePeers().includes(peer)) })
    for (const index of indexes) world.crash(index)
    await world.clock.advance(60_000)
  }

  it('factor -1 skips and names an unreachable peer', async () => {
    await start(3)
    await crash(2)
    expect(await verdictOn(old)).toEqual({
      status: 'pinned',
      confirmed: 2,
      required: 2,
      isStored: true,
      unreachable: ['peer2'],
    })
    expect(await underReplicated()).toBe(0)
  })

  it('factor -1 skips a peer whose IPFS node is down, where pins fail or stay queued', async () => {
    await start(3, {}, () => Object.assign(world.peer(2).ipfs, { away: true }))
    const { cluster } = world.first
    await cluster.pin(pinOf(next))
    await world.clock.advance(1_000)
    for (const cid of [old, next])
      expect((await world.run(cluster.status(cid))).replication).toMatchObject({
        status: 'pinned',
        unreachable: ['peer2'],
      })
    expect(await underReplicated()).toBe(0)
  })

  it('factor -1 waits for every reachable peer, but is stored before', async () => {
    await start(3, {}, () => world.peer(2).ipfs.stuck.add(old))
    expect(await verdictOn(old)).toMatchObject({ status: 'pinning', required: 3, isStored: true })
    expect(await underReplicated()).toBe(1)
  })

  it.each([[[1]], [[1, 2]]])('without the peers %j, one copy is not enough, and replaces nothing', async (down) => {
    await start(down.length + 1)
    await crash(...down)
    await world.run(world.first.cluster.replace(old, pinOf(next)))
    await world.clock.advance(60_000)
    expect(world.first.state.pins.has(old)).toBe(true)
    const short = { status: 'pinning', confirmed: 1, required: 2, fault: expect.stringContaining('peer1') }
    expect(await verdictOn(old)).toMatchObject({ ...short, isStored: true })
    expect(await verdictOn(next)).toMatchObject({ ...short, isStored: false })
    expect(await underReplicated()).toBe(2)
  })

  it.each([
    ['factor -1', {}],
    ['factor 2', on(PEERS[0], PEERS[1])],
  ])('with %s, what only the survivor of two peers has ever held is not stored', async (_, options) => {
    await start(2, options, () => world.peer(1).ipfs.stuck.add(old))
    await crash(1)
    expect(await verdictOn(old)).toMatchObject({ status: 'pinning', isStored: false })
  })

  it('a listing fails, instead of denying that anything is stored, if no peer reports its statuses', async () => {
    await start(2)
    await crash(1)
    vi.spyOn(world.first.tracker, 'statusAll').mockImplementation(() => {
      throw new Error('not synced')
    })
    const filter = TrackerStatus.pinned | TrackerStatus.clusterError
    const listing = world.first.cluster.statusAll(filter, { withReplication: true })
    await expect(world.run(Array.fromAsync(listing))).rejects.toThrow('not synced')
  })

  it.each([true, false])('a pin whose only peer is down is stored if that peer had it: %s', async (isStored) => {
    await start(3, on(PEERS[2]), () => isStored || world.peer(2).ipfs.stuck.add(old))
    await crash(2)
    expect(await verdictOn(old)).toMatchObject({ confirmed: 0, isStored })
  })

  it('factor 2 is not stored while a reachable peer still fetches the second replica', async () => {
    await start(2, on(PEERS[0], PEERS[1]), () => world.peer(1).ipfs.stuck.add(old))
    expect(await verdictOn(old)).toMatchObject({ confirmed: 1, isStored: false })
  })

  it('verify reports a peer that is down', async () => {
    await start(3)
    await crash(2)
    const checks = (await world.run(Array.fromAsync(world.first.cluster.verify()))).flat()
    expect(checks.filter(({ error }) => error !== '')).toMatchObject([{ peer: PEERS[2] }])
  })

  it('maintenance silences the count, but does not end a wait', async () => {
    await start(3, on(PEERS[0], PEERS[2]))
    await world.first.cluster.peerMaintenance(PEERS[2], 3_600_000)
    await crash(2)
    expect(await verdictOn(old)).toMatchObject({ status: 'pinning', confirmed: 1, required: 2, isStored: true })
    expect(await underReplicated()).toBe(0)
  })
})
