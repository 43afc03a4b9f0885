import { ClusterError, type GlobalPinInfo, pinOf, TrackerStatus } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { cidOf } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { PEERS, World } from './support/world.ts'

describe('in a cluster of three', () => {
  const [a, b] = [cidOf('a'), cidOf('b')]
  const on = (...peers: string[]) => ({
    replicationFactorMin: peers.length,
    replicationFactorMax: peers.length,
    userAllocations: peers,
  })
  let world: World
  beforeEach(async () => {
    world = await World.start(3, { disableRepinning: true })
    await world.first.cluster.pin(pinOf(a, on(PEERS[0], PEERS[2])))
    await world.first.cluster.pin(pinOf(b, on(PEERS[0], PEERS[1])))
    await world.clock.advance(20_000)
  })
  afterEach(() => world.stop())

  const listed = async <T>(lists: AsyncIterable<readonly T[]>) => (await Array.fromAsync(lists)).flat()
  const onThird = (infos: readonly GlobalPinInfo[]) => infos.find(({ cid }) => cid === a)?.peerMap.get(PEERS[2])
  const timedOut = { status: TrackerStatus.clusterError, error: 'timed out after 15s' }

  it('listing the peers makes none of them publish its metrics', async () => {
    const published = vi.spyOn(world.peer(1).deps.monitoring.push, 'now')
    expect(await Array.fromAsync(world.first.cluster.peers())).toHaveLength(3)
    expect(published).not.toHaveBeenCalled()
  })

  it('counts the replica that a former peer retains, before that peer has announced it', async () => {
    await world.peer(1).deps.status.health.stop()
    await world.first.cluster.pin(pinOf(cidOf('moved'), on(PEERS[1])))
    await world.clock.advance(5_000)
    world.peer(2).ipfs.stuck.add(cidOf('moved'))
    await world.first.cluster.pin({ ...pinOf(cidOf('moved'), on(PEERS[2])), allocations: [PEERS[2]] })
    await world.clock.advance(1_500)
    expect(world.first.cluster.peerStatus().replicas).toMatchObject({ underReplicated: 0, unavailable: 0 })
  })

  describe('a frozen peer', () => {
    beforeEach(() => void world.frozen.add(PEERS[2]))

    it('does not delay the status of a pin that is not allocated to it', async () => {
      const { peerMap } = await world.run(world.first.cluster.status(b), 0)
      expect(peerMap.get(PEERS[2])?.status).toBe(TrackerStatus.remote)
    })

    it('delays a series of status lookups only once, and is asked again when it is back', async () => {
      const { cluster } = world.first
      const series = async () => {
        for (let n = 0; n < 50; n++) expect(onThird([await cluster.status(a)])).toMatchObject(timedOut)
      }
      await world.run(series(), 16_000)
      world.frozen.clear()
      await world.clock.advance(14_000)
      expect(onThird([await world.run(cluster.status(a), 0)])?.status).toBe(TrackerStatus.pinned)
    })

    it.each([
      ['all statuses', 0],
      ['the errors', TrackerStatus.clusterError | TrackerStatus.pinError],
    ])('shows as an error in the list of %s after 15 s', async (_, filter) => {
      const infos = await world.run(listed(world.first.cluster.statusAll(filter)), 15_000)
      expect(onThird(infos)).toMatchObject(timedOut)
      expect(infos).toHaveLength(filter === 0 ? 2 : 1)
    })

    it('delays the recovery of all pins by 25 s, if none of its pins can move', async () => {
      world.first.ipfs.failingPins.set(a, new ClusterError('IPFS_FAILED', { why: 'no' }))
      await world.first.cluster.pin(pinOf(a, on(...PEERS.slice(0, 3))))
      world.first.ipfs.pinned.delete(a)
      expect(onThird(await world.run(listed(world.first.cluster.recoverAll()), 25_000))).toMatchObject(timedOut)
    })

    it('is reported by the peer list, the overview and the graph', async () => {
      const { cluster } = world.first
      const peers = await world.run(Array.fromAsync(cluster.peers()), 15_000)
      expect(peers.map(({ error }) => error)).toEqual(['', '', timedOut.error])
      const overview = await world.run(cluster.overview(), 1_500)
      expect(overview.peers.map(({ error }) => error)).toEqual(['', '', 'timed out after 1.5s'])
      const { clusterLinks } = await world.run(cluster.connectGraph(), 20_000)
      expect([...clusterLinks.values()]).toEqual([[PEERS[1]], [PEERS[0]], []])
    })

    it('fails its part of a verification or a purge after a minute', async () => {
      const { cluster } = world.first
      const failed = { peer: PEERS[2], error: 'timed out after 60s' }
      // A verification ends with a count of the replicas, which tries that peer once more.
      const [checks, purges] = await world.run(Promise.all([listed(cluster.verify()), cluster.purge()]), 75_000)
      expect(checks).toContainEqual(expect.objectContaining(failed))
      expect(purges).toContainEqual(expect.objectContaining(failed))
    })
  })

  describe('a slow peer', () => {
    it('completes a filtered listing that takes minutes to find its first match', async () => {
      const { state, ipfs } = world.peer(2)
      const list = state.list.bind(state)
      const slow = vi.spyOn(state, 'list').mockImplementation(async function* (options) {
        for (let chunk = 0; chunk < 10; chunk++) yield await pause(world.clock, 10_000, options?.signal).then(() => [])
        yield* list(options)
      })
      ipfs.pinned.delete(a)
      ipfs.stuck.add(a)
      const infos = await world.run(listed(world.first.cluster.statusAll(TrackerStatus.unexpectedlyUnpinned)))
      slow.mockRestore()
      expect(onThird(infos)?.status).toBe(TrackerStatus.unexpectedlyUnpinned)
    })

    it('completes a garbage collection that takes minutes, while a frozen peer is skipped', async () => {
      const { local } = world.peer(1)
      const repoGcLocal: typeof local.repoGcLocal = (to) =>
        pause(world.clock, 100_000).then(() => local.repoGcLocal(to))
      world.peer(1).local = { ...local, repoGcLocal }
      world.frozen.add(PEERS[2])
      const results = await world.run(world.first.cluster.repoGc(), 200_000)
      expect(results.map(({ error }) => error)).toEqual(['', '', 'timed out after 60s'])
    })
  })
})
