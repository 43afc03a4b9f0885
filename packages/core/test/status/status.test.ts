import { ClusterError, type GlobalPinInfo, type PinInfo, PinType, pinOf, TrackerStatus } from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { globalOf } from '../../src/status/status.ts'
import { mergeStatuses } from '../../src/status/status-merge.ts'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
const b = cidOf('b')
let world: World

afterEach(() => world.stop())

const statuses = ({ peerMap }: GlobalPinInfo) =>
  Object.fromEntries([...peerMap].map(([peer, { status }]) => [`peer${PEERS.indexOf(peer as never)}`, status]))
const everything = async (lists: AsyncIterable<readonly GlobalPinInfo[]>) => (await Array.fromAsync(lists)).flat()

describe('status of one CID', () => {
  it('is unpinned for every member when it is not in the pinset', async () => {
    world = await World.start(2)
    const info = await world.first.cluster.status(a)
    expect(statuses(info)).toEqual({ peer0: TrackerStatus.unpinned, peer1: TrackerStatus.unpinned })
    expect(info.created).toBeDefined()
  })

  it('queries the allocated peers and reports remote for the rest', async () => {
    world = await World.start(3)
    await world.first.cluster.pin(
      pinOf(a, { name: 'A', replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [PEERS[1]] }),
    )
    await settle()
    world.crash(2)
    const info = await world.first.cluster.status(a)
    expect(info).toMatchObject({ cid: a, name: 'A', allocations: [PEERS[1]] })
    expect(statuses(info)).toEqual({
      peer0: TrackerStatus.remote,
      peer1: TrackerStatus.pinned,
      peer2: TrackerStatus.remote,
    })
    expect(info.peerMap.get(PEERS[1])?.peername).toBe('peer1')
  })

  it('is cluster_error for an unreachable peer, with the details from its last ping', async () => {
    world = await World.start(2)
    await world.first.cluster.pin(pinOf(a))
    await settle()
    world.crash(1)
    const info = await world.first.cluster.status(a)
    expect(statuses(info)).toEqual({ peer0: TrackerStatus.pinned, peer1: TrackerStatus.clusterError })
    expect(info.peerMap.get(PEERS[1])).toMatchObject({
      peername: 'peer1',
      ipfsPeerId: `ipfs of ${PEERS[1]}`,
      error: expect.stringContaining('cannot reach'),
    })
  })

  it('times out on a hanging peer after 15 s', async () => {
    world = await World.start(2)
    await world.first.cluster.pin(pinOf(a))
    await settle()
    world.peer(1).ipfs.hung = true
    const asking = world.first.cluster.status(a)
    await settle()
    await world.clock.advance(15_000)
    const info = await asking
    expect(statuses(info)).toEqual({ peer0: TrackerStatus.pinned, peer1: TrackerStatus.clusterError })
    expect(info.peerMap.get(PEERS[1])?.error).toBe('timed out after 15s')
  })

  it('is sharded for a meta pin', async () => {
    world = await World.start(2)
    await world.first.cluster.pin({ ...pinOf(a), type: PinType.meta, reference: b })
    expect(statuses(await world.first.cluster.status(a))).toEqual({
      peer0: TrackerStatus.sharded,
      peer1: TrackerStatus.sharded,
    })
  })

  it('covers only this peer with the local option, and in follower mode', async () => {
    world = await World.start(2)
    await world.first.cluster.pin(pinOf(a))
    await settle()
    expect(statuses(await world.first.cluster.status(a, { local: true }))).toEqual({ peer0: TrackerStatus.pinned })
    await world.stop()
    world = await World.start(2, { followerMode: true })
    expect(statuses(await world.first.cluster.status(a))).toEqual({ peer0: TrackerStatus.unpinned })
  })
})

describe('statuses of all pins', () => {
  it('are one object per CID with every peer', async () => {
    world = await World.start(3)
    await world.first.cluster.pin(pinOf(a, { name: 'A' }))
    await world.first.cluster.pin(
      pinOf(b, { replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [PEERS[2]] }),
    )
    await settle()
    const all = await everything(world.first.cluster.statusAll(0))
    const byCid = new Map(all.map((info) => [info.cid, statuses(info)]))
    expect(byCid.get(a)).toEqual({
      peer0: TrackerStatus.pinned,
      peer1: TrackerStatus.pinned,
      peer2: TrackerStatus.pinned,
    })
    expect(byCid.get(b)).toEqual({
      peer0: TrackerStatus.remote,
      peer1: TrackerStatus.remote,
      peer2: TrackerStatus.pinned,
    })
    expect(all).toHaveLength(2)
  })

  it('have cluster_error for the pins allocated to a peer that is down', async () => {
    world = await World.start(3)
    await world.first.cluster.pin(pinOf(a))
    await world.first.cluster.pin(
      pinOf(b, { replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [PEERS[2]] }),
    )
    await settle()
    world.crash(1)
    const byCid = new Map(
      (await everything(world.first.cluster.statusAll(0))).map((info) => [info.cid, statuses(info)]),
    )
    expect(byCid.get(a)?.peer1).toBe(TrackerStatus.clusterError)
    expect(byCid.get(b)?.peer1).toBe(TrackerStatus.remote)
  })

  it('time out on a hanging peer', async () => {
    world = await World.start(2)
    await world.first.cluster.pin(pinOf(a))
    await settle()
    world.peer(1).ipfs.hung = true
    const listing = everything(world.first.cluster.statusAll(0))
    await settle()
    await world.clock.advance(60_000)
    const [info] = await listing
    expect(info && statuses(info)).toEqual({ peer0: TrackerStatus.pinned, peer1: TrackerStatus.clusterError })
    expect(info?.peerMap.get(PEERS[1])?.error).toBe('timed out after 30s')
  })

  it('are filtered on each peer', async () => {
    world = await World.start(2)
    world.peer(1).ipfs.failingPins.set(a, new ClusterError('IPFS_FAILED', { why: 'no' }))
    await world.first.cluster.pin(pinOf(a))
    await world.first.cluster.pin(pinOf(b))
    await settle()
    const failed = await everything(world.first.cluster.statusAll(TrackerStatus.pinError))
    expect(failed.map((info) => [info.cid, statuses(info)])).toEqual([[a, { peer1: TrackerStatus.pinError }]])
  })
})

describe('recover', () => {
  it('requeues failed pins on every peer, and reports only those', async () => {
    world = await World.start(2)
    const { ipfs } = world.peer(1)
    ipfs.failingPins.set(a, new ClusterError('IPFS_FAILED', { why: 'no' }))
    await world.first.cluster.pin(pinOf(a))
    await world.first.cluster.pin(pinOf(b))
    await settle()
    ipfs.failingPins.clear()
    const recovered = await everything(world.first.cluster.recoverAll())
    expect(recovered.map(({ cid, peerMap }) => [cid, [...peerMap.keys()]])).toEqual([[a, [PEERS[1]]]])
    await settle()
    expect(ipfs.pinned.has(a)).toBe(true)
  })

  it('reaches the allocated peers of a single CID', async () => {
    world = await World.start(2)
    world.peer(1).ipfs.failingPins.set(a, new ClusterError('IPFS_FAILED', { why: 'no' }))
    await world.first.cluster.pin(pinOf(a))
    await settle()
    world.peer(1).ipfs.failingPins.clear()
    await world.first.cluster.recover(a)
    await settle()
    expect(world.peer(1).ipfs.pinned.has(a)).toBe(true)
  })

  it('retries the failed unpins of a CID that is no longer in the pinset', async () => {
    world = await World.start(2)
    const { ipfs } = world.peer(1)
    await world.first.cluster.pin(pinOf(a))
    await settle()
    ipfs.failingUnpins.set(a, new ClusterError('IPFS_FAILED', { why: 'no' }))
    await world.first.cluster.unpin(a)
    await settle()
    ipfs.failingUnpins.clear()
    const recovered = await world.first.cluster.recover(a)
    expect(statuses(recovered).peer0).toBe(TrackerStatus.unpinned)
    expect([TrackerStatus.unpinQueued, TrackerStatus.unpinning]).toContain(statuses(recovered).peer1)
    await settle()
    expect(ipfs.pinned.has(a)).toBe(false)
  })

  it('fails for an unknown CID only with the local option', async () => {
    world = await World.start(2)
    await expect(world.first.cluster.recover(a, { local: true })).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
    expect(statuses(await world.first.cluster.recover(a))).toEqual({
      peer0: TrackerStatus.unpinned,
      peer1: TrackerStatus.unpinned,
    })
  })
})

describe('merging streams', () => {
  const infoOf = (peer: string, cid: string): PinInfo => ({
    cid,
    name: '',
    peer,
    allocations: [],
    origins: [],
    created: undefined,
    metadata: {},
    peername: peer,
    ipfsPeerId: undefined,
    ipfsPeerAddresses: [],
    status: TrackerStatus.pinned,
    timestamp: undefined,
    error: '',
    attemptCount: 0,
    priorityPin: false,
  })
  const cids = Array.from({ length: 10_000 }, (_, i) => `cid ${i}`)
  const options = () => ({
    globalOf,
    failed: async () => undefined,
    onFailure: () => {},
    clock: world.clock,
    idleMs: 30_000,
  })

  it('applies backpressure to a peer that is far ahead', async () => {
    world = await World.start(1)
    let fast = 0
    let slow = 0
    let mostAhead = 0
    const merged = mergeStatuses(
      ['fast', 'slow'],
      async function* (peer) {
        for (const cid of cids) {
          if (peer === 'fast') fast++
          else if (slow++ % 100 === 0) await settle()
          mostAhead = Math.max(mostAhead, fast - slow)
          yield [infoOf(peer, cid)]
        }
      },
      options(),
    )
    let count = 0
    for await (const infos of merged) {
      count += infos.length
      for (const { peerMap } of infos) expect(peerMap.size).toBe(2)
    }
    expect(count).toBe(cids.length)
    expect(mostAhead).toBeLessThan(5_000)
  })

  it('does not deadlock when peers list in different orders', async () => {
    world = await World.start(1)
    const merged = mergeStatuses(
      ['up', 'down'],
      async function* (peer) {
        for (const cid of peer === 'up' ? cids : [...cids].reverse()) yield [infoOf(peer, cid)]
      },
      options(),
    )
    const seen = new Set<string>()
    for await (const infos of merged) {
      // Here the statuses of thousands of CIDs become complete at once. Each batch is processed synchronously, so it
      // must stay small.
      expect(infos.length).toBeLessThanOrEqual(256)
      for (const { cid, peerMap } of infos) {
        seen.add(cid)
        expect(peerMap.size).toBe(2)
      }
    }
    expect(seen.size).toBe(cids.length)
  })

  it('closes the streams when the consumer stops reading', async () => {
    world = await World.start(1)
    let ended = 0
    const merged = mergeStatuses(
      ['one', 'two'],
      async function* (peer) {
        try {
          for (const cid of cids) yield [infoOf(peer, cid)]
        } finally {
          ended++
        }
      },
      options(),
    )
    for await (const _ of merged) break
    await settle()
    expect(ended).toBe(2)
  })
})
