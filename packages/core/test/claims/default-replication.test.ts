import { ALL, account } from '@cluster/account-service/harness'
import { ADMIN_ACCOUNT, type Factors, type Pin, PUBLIC_BACKUPS, pinOf } from '@cluster/interface'
import { cidOf, flat, once } from '@cluster/testkit'
import { run } from '@cluster/testkit/harness'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Footprint } from '../../src/claims/defaults/footprint.ts'
import { SETTING } from '../../src/claims/defaults/setting.ts'
import type { Cluster } from '../../src/node/cluster.ts'
import { backupOf } from '../accounts/support.ts'
import { Peers } from '../history/peers.ts'
import { actAsGo } from '../support/act-as.ts'
import { virtualPeer } from '../support/virtual-peer.ts'
import { PEERS, testSettings, World, type WorldOptions } from '../support/world.ts'

const exactly = (count: number): Factors => ({ min: count, max: count })
const [ONE, TWO, THREE, EVERY] = [exactly(1), exactly(2), exactly(3), exactly(-1)]
const EXISTING = { includesExisting: true }
const [a, b, c] = [cidOf('a'), cidOf('b'), cidOf('c')]
const MB = 1_000_000

const optionsOf = ({ min, max }: Factors) => ({ replicationFactorMin: min, replicationFactorMax: max })
const factorsOf = (pin: Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax'>): Factors => ({
  min: pin.replicationFactorMin,
  max: pin.replicationFactorMax,
})
const set = (cluster: Cluster, factors: Factors, options = {}) => flat(cluster.replicationSet(factors, options))
const defaultOf = async (cluster: Cluster) => factorsOf(await cluster.pinDryRun(pinOf(cidOf('new'))))

async function start(count: number, factors = EVERY, options: WorldOptions = {}) {
  const world = await World.start(count, optionsOf(factors), [], options)
  onTestFinished(() => world.stop())
  const space = async (repoSize: number, storageMax: number) => {
    for (const { ipfs } of world.peers.values())
      ipfs.repo = { repoSize: BigInt(repoSize), storageMax: BigInt(storageMax) }
    await world.clock.advance(61_000)
  }
  for (const { deps } of world.peers.values()) vi.spyOn(deps.capacity, 'sizeOf').mockResolvedValue(100 * MB)
  await space(200 * MB, 100_000 * MB)
  const { cluster } = world.first
  const holders = (cid: string) => [...world.peers.values()].filter(({ ipfs }) => ipfs.pinned.has(cid))
  const stored = async (cid: string) => factorsOf(await cluster.pinGet(cid))
  const pin = async (cid: string, given?: Factors) => {
    await world.run(cluster.pin(pinOf(cid, given && optionsOf(given))))
    await world.clock.advance(2_000)
  }
  return { world, cluster, holders, stored, pin, space }
}

describe.each([
  ['with a leader', {}],
  ['without a leader', { isLeaderless: true }],
])('the default replication %s', (_, options) => {
  it('overrides the configuration of every peer until it is unset', async () => {
    const { world, cluster } = await start(3, EVERY, options)
    await world.run(set(cluster, TWO))
    const other = world.peer(1)
    other.deps.replicationSetting.configure({ ...testSettings, ...optionsOf(ONE) })
    for (const peer of world.peers.values()) expect(await defaultOf(peer.cluster)).toEqual(TWO)
    expect((await world.run(cluster.replication())).peers).toMatchObject(
      [EVERY, ONE, EVERY].map((configured) => ({ source: 'cluster', factors: TWO, configured })),
    )
    await expect(cluster.unpin(SETTING.cid)).rejects.toThrow('ipfs-cluster-ctl replication')
    await world.run(cluster.replicationUnset())
    expect([await defaultOf(cluster), await defaultOf(other.cluster)]).toEqual([EVERY, ONE])
  })

  it('lowers the pins that follow it, and moves counts their surplus until it is gone', async () => {
    const { world, cluster, holders, stored, pin } = await start(3, EVERY, options)
    await pin(a)
    await pin(b, THREE)
    await pin(PUBLIC_BACKUPS.cid)
    expect((await world.run(cluster.replicationPlan(TWO, EXISTING))).existing).toEqual({
      from: [EVERY],
      pins: 1,
      others: 1,
      bytes: 300 * MB,
      plannedBytes: 200 * MB,
    })
    expect(await world.run(set(cluster, TWO, { ...EXISTING, isDryRun: true }))).toMatchObject([{ cid: a }])
    expect([await stored(a), await defaultOf(cluster)]).toEqual([EVERY, EVERY])

    for (const { ipfs } of world.peers.values()) ipfs.failingUnpins.set(a, new Error('not yet'))
    await world.run(set(cluster, TWO, EXISTING))
    await world.clock.advance(1_000)
    expect((await world.run(cluster.moves())).surplus).toEqual({ pins: 1, bytes: 100 * MB })
    for (const { ipfs } of world.peers.values()) ipfs.failingUnpins.clear()
    await world.clock.advance(120_000)
    expect((await world.run(cluster.moves())).surplus).toBeUndefined()
    expect([holders(a).length, holders(b).length]).toEqual([2, 3])
    expect([await stored(a), await stored(b), await stored(PUBLIC_BACKUPS.cid)]).toEqual([TWO, THREE, EVERY])
  })
})

it('reaches a peer that joins later', async () => {
  const { world, cluster } = await start(2)
  await world.run(set(cluster, ONE))
  await world.join()
  await world.clock.advance(1_000)
  expect(await defaultOf(world.peer(2).cluster)).toEqual(ONE)
})

it('reaches a peer that was off, and survives a restart', async () => {
  const peers = await Peers.start(3)
  await peers.stop(2)
  await peers.run(set(peers.at(0).cluster, TWO))
  expect((await peers.run(peers.at(0).cluster.replication())).peers.map(({ source }) => source)).toContain('unknown')
  await peers.resume(2)
  await peers.stop(1)
  await peers.resume(1)
  for (const index of [1, 2]) expect(await peers.run(defaultOf(peers.at(index).cluster))).toEqual(TWO)
})

it('completes a change later, without the pins that have asked for the former default since', async () => {
  const { world, cluster, stored, pin } = await start(3)
  await pin(a)
  await world.run(set(cluster, TWO))
  await world.clock.advance(2_000)
  await pin(b, EVERY)
  await world.run(set(cluster, TWO, EXISTING))
  expect([await stored(a), await stored(b)]).toEqual([TWO, EVERY])
})

it.each(['at once', 'later'])('changes the pins of a default that was unset, %s', async (when) => {
  const { world, cluster, holders, stored, pin } = await start(3)
  await pin(a)
  await world.run(set(cluster, ONE, EXISTING))
  await world.run(cluster.replicationUnset())
  await world.clock.advance(120_000)
  expect([holders(a).length, (await world.run(cluster.replication())).isSet]).toEqual([1, false])
  await pin(b)
  await pin(c, ONE)
  await world.run(cluster.replicationUnset())
  if (when === 'later') await world.run(set(cluster, TWO))
  await world.run(set(cluster, TWO, EXISTING))
  await world.clock.advance(5_000)
  expect([await stored(a), await stored(b), await stored(c)]).toEqual([TWO, TWO, ONE])
  expect(holders(a)).toHaveLength(2)
})

it('counts the pins that stay below the minimum, and raises them without lowering any', async () => {
  const { world, cluster, holders, stored, pin } = await start(3, ONE)
  const [wide, other] = [cidOf('wide'), cidOf('other')]
  await pin(a)
  await pin(b, THREE)
  await pin(c, EVERY)
  await pin(wide, { min: 1, max: 3 })
  await pin(other, { min: 1, max: 2 })
  const below = async (scope = {}) => (await world.run(cluster.replicationPlan(TWO, scope))).belowMinimum
  expect([await below(), await below(EXISTING), await below({ raises: true })]).toEqual([3, 2, 0])
  await world.run(set(cluster, TWO, { raises: true }))
  await world.clock.advance(5_000)
  expect(await Promise.all([a, b, c, wide, other].map(stored))).toEqual([TWO, THREE, EVERY, { min: 2, max: 3 }, TWO])
  expect([holders(a).length, await below()]).toEqual([2, 0])
})

it.each(['ours', 'Go'])('keeps the only readable replica, on a peer of %s', async (kind) => {
  const { world, cluster, pin } = await start(3)
  const last = world.peer(2)
  if (kind === 'Go') actAsGo(world, last)
  const cids = [a, b, c]
  for (const cid of cids) await pin(cid)
  await world.run(cluster.replicaHealth())
  for (const index of [0, 1]) for (const cid of cids) world.peer(index).ipfs.corrupt.add(cid)
  await world.run(set(cluster, ONE, EXISTING))
  await world.clock.advance(120_000)
  for (const cid of cids) {
    expect(last.ipfs.pinned.has(cid)).toBe(true)
    // A Go peer would unpin it without asking.
    if (kind === 'Go') expect((await cluster.pinGet(cid)).allocations).toContain(last.id)
  }
})

it('names a Go peer, which keeps its own default', async () => {
  const { world, cluster } = await start(3)
  actAsGo(world, world.peer(2))
  const { peers } = await world.run(cluster.replication())
  expect(peers.filter(({ source }) => source === 'unsupported')).toMatchObject([{ peer: PEERS[2] }])
})

it('refuses too few peers, and existing pins that do not fit, and then changes nothing', async () => {
  const { world, cluster, holders, stored, pin, space } = await start(3, ONE)
  await expect(world.run(set(cluster, exactly(4)))).rejects.toThrow('need 4 peers, but only 3')
  await expect(world.run(set(cluster, { min: 3, max: 2 }))).rejects.toThrow('not 3-2')
  await pin(a)
  await space(200 * MB, 260 * MB)
  await expect(world.run(set(cluster, THREE, EXISTING))).rejects.toThrow('need 200 MB more')
  expect([await stored(a), await defaultOf(cluster)]).toEqual([ONE, ONE])
  await space(200 * MB, 1_000 * MB)
  await world.run(set(cluster, THREE, EXISTING))
  await world.clock.advance(5_000)
  expect(holders(a)).toHaveLength(3)
})

it('plans with what the peers have stored since their last report', async () => {
  const { world, cluster, pin, space } = await start(2, ONE)
  await space(0, 280 * MB)
  for (const cid of [a, b, c]) await pin(cid)
  for (const { ipfs } of world.peers.values())
    ipfs.repo = { ...ipfs.repo, repoSize: BigInt(100 * MB * [a, b, c].filter((cid) => ipfs.pinned.has(cid)).length) }
  expect(await world.run(cluster.replicationPlan(TWO, EXISTING))).toMatchObject({
    existing: { bytes: 300 * MB, plannedBytes: 600 * MB },
    refusal: expect.stringContaining('need 300 MB more'),
  })
})

it('gives no estimate if no size is known', async () => {
  const { world, cluster, pin } = await start(2, ONE)
  for (const { deps } of world.peers.values()) {
    vi.spyOn(deps.capacity, 'sizeOf').mockResolvedValue(undefined)
    vi.spyOn(deps.capacity.sizes.known, 'cached').mockResolvedValue([])
  }
  await pin(a)
  const { existing } = await world.run(cluster.replicationPlan(TWO, EXISTING))
  expect([existing.pins, existing.bytes, existing.plannedBytes]).toEqual([1, undefined, undefined])
})

it('takes the full size of pins that their peers have yet to fetch', () => {
  const footprint = new Footprint([
    { peer: PEERS[0], usedBytes: 0, roomBytes: 500 },
    { peer: PEERS[1], usedBytes: 0, roomBytes: 50 },
  ])
  footprint.add({ ...pinOf(a, optionsOf(ONE)), allocations: [PEERS[0]] }, 100, TWO)
  expect(footprint.estimate()).toEqual({ bytes: 100, plannedBytes: 200, neededBytes: 100, availableBytes: 50 })
})

it('does not count the blocks that versions share once for each of them', () => {
  const footprint = new Footprint([
    { peer: PEERS[0], usedBytes: 100, roomBytes: 0 },
    { peer: PEERS[1], usedBytes: 0, roomBytes: 150 },
  ])
  for (const cid of [a, b, c]) footprint.add({ ...pinOf(cid, optionsOf(ONE)), allocations: [PEERS[0]] }, 100, TWO)
  expect(footprint.estimate()).toEqual({ bytes: 100, plannedBytes: 200, neededBytes: 100, availableBytes: 100 })
})

it('is named by a full cluster and an empty rebalance, and frees space on every peer', async () => {
  const { world, cluster, holders, pin, space } = await start(3)
  const cids = Array.from({ length: 12 }, (_, i) => cidOf(`pin ${i}`))
  for (const cid of cids) await pin(cid)
  await space(1_200 * MB, 1_200 * MB)
  const fixes = async () =>
    (await world.run(cluster.overview())).conditions?.flatMap(({ name, fix }) =>
      name === 'ClusterDiskSpaceLow' ? fix : [],
    )
  expect(await fixes()).toEqual(Array(3).fill(expect.stringContaining('replication set N --existing')))
  expect(await world.run(flat(cluster.rebalance({ isDryRun: true })))).toMatchObject([{ isEverywhere: true }])
  await world.run(set(cluster, TWO, EXISTING))
  await world.clock.advance(120_000)
  expect(cids.map((cid) => holders(cid).length)).toEqual(Array(12).fill(2))
  for (const { ipfs } of world.peers.values()) expect(cids.some((cid) => !ipfs.pinned.has(cid))).toBe(true)
  expect(await fixes()).toEqual(Array(3).fill(expect.not.stringContaining('replication set')))
})

it('changes the requests of all accounts within their quotas, as one operation that can be undone', async () => {
  const peers = await Peers.start(3)
  const { cluster } = peers.at(0)
  const alice = await peers.run(account(cluster, 'alice'))
  const bob = await peers.run(account(cluster, 'bob', { replication: 1 }))
  const admin = cluster.viewOf(ADMIN_ACCOUNT, ALL)
  const cids = Array.from({ length: 9 }, (_, i) => cidOf(`request ${i}`))
  for (const cid of [...cids, a, b]) for (const index of [0, 1, 2]) peers.ipfs(index).blocks.set(cid, Buffer.from('x'))
  for (const cid of cids) await peers.run(alice.pin(pinOf(cid)))
  await peers.run(bob.pin(pinOf(a)))
  await peers.run(admin.requests.set({ cid: b, name: 'backup' }, { keep: 3 }))
  await peers.pass(2_000)
  const maxima = () =>
    Promise.all(
      [alice, bob, admin].map(async (view) => (await view.requests.list({})).requests[0]?.replicationFactorMax),
    )

  const results = await peers.run(set(cluster, TWO, EXISTING))
  expect(results.map(({ error }) => error)).toEqual(Array(10).fill(''))
  expect(await peers.run(maxima())).toEqual([2, 1, 2])
  await peers.pass(20_000)
  const held = [0, 1, 2].map((index) => cids.filter((cid) => peers.ipfs(index).pinned.has(cid)).length)
  expect([held.reduce((sum, count) => sum + count), held.includes(cids.length)]).toEqual([18, false])

  await peers.all(cluster.undo(results[0]?.operation ?? ''))
  expect(await peers.run(maxima())).toEqual([-1, 1, -1])
})

it('returns with the backup of a lost cluster', async () => {
  const [lost, fresh] = [await virtualPeer(), await virtualPeer()]
  await run(set(lost.cluster, ONE))
  await run(flat(fresh.cluster.restore(once(await run(backupOf(lost.cluster))), {})))
  expect(await run(fresh.cluster.replication())).toMatchObject({ isSet: true, factors: ONE })
})
