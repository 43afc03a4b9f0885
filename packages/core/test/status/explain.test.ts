import { ClusterError, IpfsPinStatus, type PeerExplanation, pinOf, TrackerStatus } from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
let world: World
afterEach(() => world.stop())

const explained = async (index = 0): Promise<PeerExplanation> => {
  const { peers } = await world.first.cluster.explain(a)
  const found = peers.find(({ peer }) => peer === PEERS[index])
  if (found === undefined) throw new Error(`no explanation for peer ${index}`)
  return found
}

describe('explaining a pin', () => {
  it('reports no cause for a healthy pin', async () => {
    world = await World.start(2)
    await world.first.cluster.pin(pinOf(a))
    await settle()
    expect(await explained()).toMatchObject({
      allocated: true,
      allocation: 'its replication factor is -1: every peer pins it',
      status: TrackerStatus.pinned,
      inPinset: true,
      ipfs: 'recursive',
      tracker: { ledger: 'held', operation: undefined },
      cause: '',
    })
  })

  it('reports the IPFS pin state even if the pin is unallocated, in progress or not in the pinset', async () => {
    world = await World.start(2)
    const { cluster } = world.first
    for (const { ipfs } of world.peers.values()) ipfs.pinned.set(a, IpfsPinStatus.direct)
    expect(await explained()).toMatchObject({ inPinset: false, status: TrackerStatus.unpinned, ipfs: 'direct' })
    world.first.ipfs.stuck.add(a)
    await cluster.pin(pinOf(a, { replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [PEERS[0]] }))
    await settle()
    expect(await explained()).toMatchObject({ status: TrackerStatus.pinning, ipfs: 'direct' })
    world.peer(1).ipfs.away = true
    const other = { inPinset: true, status: TrackerStatus.remote, ipfs: expect.stringContaining('connection refused') }
    expect(await explained(1)).toMatchObject(other)
  })

  it('reports a timeout for a hanging IPFS, and everything else as usual', async () => {
    world = await World.start(2)
    await world.first.cluster.pin(pinOf(a))
    await settle()
    world.peer(1).ipfs.hung = true
    const hung = explained(1)
    await settle()
    await world.clock.advance(15_000)
    expect(await hung).toMatchObject({ inPinset: true, ipfs: 'timed out after 10s', tracker: { ledger: 'held' } })
  })

  it('reports why an unpin failed, and that it is retried', async () => {
    world = await World.start(2)
    await world.first.cluster.pin(pinOf(a))
    await settle()
    world.peer(1).ipfs.failingUnpins.set(a, new ClusterError('IPFS_FAILED', { why: 'disk is read-only' }))
    await world.first.cluster.unpin(a)
    await settle()
    expect(await explained(1)).toMatchObject({
      inPinset: false,
      status: TrackerStatus.unpinError,
      cause: 'disk is read-only',
      ipfs: 'recursive',
    })
  })

  it('reports that a peer has not applied a pin yet', async () => {
    world = await World.start(2)
    world.lagging.set(PEERS[1], [])
    await world.first.cluster.pin(pinOf(a))
    await settle()
    expect(await explained(1)).toMatchObject({
      inPinset: false,
      status: TrackerStatus.unpinned,
      cause: 'the pinset on this peer differs from that on the peer you queried: one of the two peers is behind',
    })
  })

  it('reports that a CID is not in the pinset', async () => {
    world = await World.start(1)
    const { pin, peers } = await world.first.cluster.explain(a)
    expect(pin).toBeUndefined()
    expect(peers).toMatchObject([{ allocated: false, allocation: 'it is not in the pinset' }])
  })

  it('reports why a peer is not allocated', async () => {
    world = await World.start(2)
    world.peer(1).ipfs.repo = { repoSize: 1n, storageMax: 1n }
    await world.clock.advance(60_000)
    await world.first.cluster.pin(pinOf(a, { replicationFactorMin: 1, replicationFactorMax: 2 }))
    expect((await explained(1)).allocation).toBe(
      'another peer was chosen (min 1, max 2); this peer cannot be chosen because it publishes no valid freespace metric',
    )
  })

  it('reports that a peer has left, and how to reallocate its pins', async () => {
    world = await World.start(2, { disableRepinning: true })
    const one = { replicationFactorMin: 1, replicationFactorMax: 1 }
    await world.first.cluster.pin(pinOf(a, { ...one, userAllocations: [PEERS[1]] }))
    world.members.splice(1, 1)
    expect(await explained(1)).toMatchObject({
      allocation: 'it was chosen, but is no longer a member',
      cause: expect.stringContaining('its pins were not reallocated'),
    })
    // Check that the fix suggested by the explanation, `recover`, works.
    await world.first.cluster.recover(a)
    expect(world.first.state.pins.get(a)?.allocations).toEqual([PEERS[0]])
  })

  it('claims nothing about providers if IPFS reports no search', async () => {
    world = await World.start(2)
    world.first.ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a))
    await settle()
    world.first.ipfs.progress.get(a)?.({ blocks: 3, bytes: undefined })
    await world.clock.advance(60_000)
    expect(await explained()).toMatchObject({
      cause: '3 blocks so far, none for 60 s: no reachable IPFS node seems to have the content',
      fix: expect.stringContaining('--origins'),
      tracker: { operation: { stalled: true, attempts: 1 } },
    })
  })

  it('does not guess a cause if IPFS reports no progress information', async () => {
    world = await World.start(1)
    world.first.ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a))
    await settle()
    world.first.ipfs.progress.get(a)?.({ blocks: undefined, bytes: undefined })
    for (const ms of [20_000, 200_000]) {
      await world.clock.advance(ms)
      expect((await explained()).cause).toBe('the CID is being pinned or unpinned')
    }
  })

  it('reports an unreachable IPFS', async () => {
    world = await World.start(1)
    world.first.ipfs.away = true
    await world.first.cluster.pin(pinOf(a))
    await settle()
    expect((await explained()).cause).toContain('IPFS on this peer is unreachable')
  })

  it('reports the last error and its fix', async () => {
    world = await World.start(1)
    world.first.ipfs.failingPins.set(a, new ClusterError('IPFS_NO_PROGRESS', { cid: a, afterMs: 120_000 }))
    await world.first.cluster.pin(pinOf(a))
    await settle()
    expect(await explained()).toMatchObject({
      cause: expect.stringContaining('no block of'),
      fix: expect.stringContaining('pin_timeout'),
      tracker: { operation: { lastErrorCode: 'IPFS_NO_PROGRESS', nextTryAt: world.clock.now() + 10_000 } },
    })
  })

  it('reports the position in the queue', async () => {
    world = await World.start(1)
    const others = Array.from({ length: 15 }, (_, i) => cidOf(`other ${i}`))
    for (const cid of [...others, a]) world.first.ipfs.stuck.add(cid)
    for (const cid of [...others, a]) {
      await world.first.cluster.pin(pinOf(cid))
      await settle()
    }
    const slot = 'for a search slot: no cluster peer is known to hold the content'
    expect((await explained()).cause).toBe(`it is queued behind 5 others ${slot}`)
    for (const cid of others.slice(10)) await world.first.cluster.unpin(cid)
    await settle()
    expect((await explained()).cause).toBe(`it is next in the queue ${slot}`)
  })

  it('includes the explanations of the other peers that reply', async () => {
    world = await World.start(3)
    world.peer(1).ipfs.failingPins.set(a, new ClusterError('IPFS_NO_PROGRESS', { cid: a, afterMs: 120_000 }))
    await world.first.cluster.pin(pinOf(a))
    await settle()
    world.crash(2)
    expect(await explained(1)).toMatchObject({
      cause: expect.stringContaining('no block of'),
      fix: expect.stringContaining('pin_timeout'),
      tracker: { operation: { lastErrorCode: 'IPFS_NO_PROGRESS', attempts: 1 } },
    })
    const gone = await explained(2)
    expect(gone).toMatchObject({ status: TrackerStatus.clusterError, tracker: undefined })
    expect(gone.cause).toContain('cannot reach')
  })

  it('reports a pin that IPFS has lost', async () => {
    world = await World.start(1)
    await world.first.cluster.pin(pinOf(a))
    await settle()
    world.first.ipfs.pinned.clear()
    expect((await explained()).cause).toBe('it is no longer pinned in IPFS')
  })
})
