import { account } from '@cluster/account-service/harness'
import { ClusterError, IpfsPinStatus, pinOf, TrackerStatus } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import type { FakeIpfs } from '@cluster/testkit'
import { cidOf, eventually } from '@cluster/testkit'
import { describe, expect, it, vi } from 'vitest'
import { collectUnattended } from '../../src/content/index.ts'
import { LibraryPeer } from '../support/library-peer.ts'
import { onePeer, reaches } from './support.ts'

const cid = cidOf('root')

/** Makes a node behave like Kubo with a DAG whose children nobody has. It can pin the root once that is in `blocks`. */
function loseChildren(ipfs: FakeIpfs): void {
  const [pin, pinLsCid] = [ipfs.pin.bind(ipfs), ipfs.pinLsCid.bind(ipfs)]
  vi.spyOn(ipfs, 'pin').mockImplementation(async (wanted, options) => {
    if (wanted.maxDepth === 0 && ipfs.blocks.has(cid)) return pin(wanted, options)
    throw options?.isOffline
      ? new ClusterError('CONTENT_NOT_HERE', { cid })
      : new ClusterError('IPFS_FAILED', { why: 'no providers' })
  })
  vi.spyOn(ipfs, 'pinLsCid').mockImplementation(async (wanted) =>
    wanted.maxDepth === 0 ? pinLsCid(wanted) : IpfsPinStatus.unpinned,
  )
  vi.spyOn(ipfs, 'readBack').mockImplementation(async ({ maxDepth }) => ({
    blocks: 1,
    bytes: 1,
    repaired: 0,
    ...(maxDepth === 0 ? { bad: 0, why: '' } : { bad: 1, why: 'a child is missing' }),
  }))
}

describe("a direct request for the CID of another account's recursive request", () => {
  it('does not wait for its download', async () => {
    const { cluster, ipfs } = await onePeer()
    const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
    const pin = ipfs.pin.bind(ipfs)
    const downloading = Promise.withResolvers<void>()
    vi.spyOn(ipfs, 'pin').mockImplementation((wanted, options = {}) => {
      if (wanted.maxDepth === 0) return pin(wanted, options)
      options.onProgress?.({ blocks: 1, bytes: 1 })
      downloading.resolve()
      return unlessAborted(new Promise<void>(() => {}), options.signal)
    })
    const { id } = await alice.requests.create({ cid })
    await downloading.promise
    await reaches(bob, (await bob.requests.create({ cid, mode: 'direct' })).id, 'pinned')
    await reaches(alice, id, 'pinning')
    expect(ipfs.pinned.get(cid)).toBe(IpfsPinStatus.direct)
  })

  it('keeps its only replica through a drain, until another peer has pinned the root', async () => {
    const peers = await LibraryPeer.three()
    const { cluster, internals } = peers[0].running
    const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
    const wanted = { cid, replicationFactorMin: 1, replicationFactorMax: 1 }
    await reaches(bob, (await bob.requests.create({ ...wanted, mode: 'direct' })).id, 'pinned')
    const holder = peers.find(({ ipfs }) => ipfs.pinned.has(cid))
    if (holder === undefined) throw new Error('no peer has the pin')
    holder.ipfs.blocks.set(cid, Uint8Array.of(1))
    for (const { ipfs } of peers) loseChildren(ipfs)
    await reaches(alice, (await alice.requests.create(wanted)).id, 'failed')
    const atRisk = async () => (await cluster.peerCheck(holder.id)).wipe.pins.count
    expect(await atRisk()).toBe(1)

    await internals.adminStates.set('drain', holder.id, Number.MAX_SAFE_INTEGER)
    const { ungatedTracker: tracker } = holder.running.internals
    await eventually(async () =>
      expect((await tracker.explain(cid)).operation).toMatchObject({ lastErrorCode: 'COPIES_PENDING' }),
    )
    expect([holder.ipfs.pinned.get(cid), await atRisk()]).toEqual([IpfsPinStatus.direct, 1])

    for (const { ipfs } of peers) ipfs.blocks.set(cid, Uint8Array.of(1))
    await eventually(async () => {
      await Promise.all(peers.map(({ running }) => running.cluster.recover(cid, { local: true })))
      expect(holder.ipfs.pinned.size).toBe(0)
    })
    expect(peers.filter(({ ipfs }) => ipfs.pinned.has(cid))).toHaveLength(1)
    await eventually(async () => expect(await atRisk()).toBe(0))
  })

  /** Both requests have failed, since the allocated peer cannot fetch even the root. */
  async function withoutRoot() {
    const peers = await LibraryPeer.three()
    const { cluster, internals } = peers[0].running
    for (const { ipfs } of peers) loseChildren(ipfs)
    const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
    const wanted = { cid, replicationFactorMin: 1, replicationFactorMax: 1 }
    const direct = await bob.requests.create({ ...wanted, mode: 'direct' })
    await reaches(bob, direct.id, 'failed')
    await reaches(alice, (await alice.requests.create(wanted)).id, 'failed')
    const pin = await internals.consensus.pinset.get(cid)
    const allocated = peers.find(({ id }) => pin?.allocations.includes(id))
    const other = peers.find((peer) => peer !== allocated)
    if (allocated === undefined || other === undefined) throw new Error('the pin is not allocated')
    return { allocated, other, removeDirect: () => bob.requests.remove(direct.id) }
  }

  it('does not block the drain of a peer that lacks the root', async () => {
    const { allocated, other } = await withoutRoot()
    await other.running.internals.adminStates.set('drain', allocated.id, Number.MAX_SAFE_INTEGER)
    const { ungatedTracker: tracker } = allocated.running.internals
    await eventually(async () => expect((await tracker.explain(cid)).operation).toBeUndefined())
    expect((await other.running.cluster.peerCheck(allocated.id)).wipe.pins.count).toBe(0)
  })

  it('does not block a drain after it is removed', async () => {
    const { allocated, other, removeDirect } = await withoutRoot()
    allocated.ipfs.blocks.set(cid, Uint8Array.of(1))
    await allocated.running.cluster.recover(cid, { local: true })
    await eventually(() => expect(allocated.ipfs.pinned.get(cid)).toBe(IpfsPinStatus.direct))
    await removeDirect()
    await other.running.internals.adminStates.set('drain', allocated.id, Number.MAX_SAFE_INTEGER)
    await eventually(() => expect(allocated.ipfs.pinned.size).toBe(0))
  })

  it('keeps its only copy from garbage collection, even on a full peer', async () => {
    const { other } = await withoutRoot()
    other.ipfs.blocks.set(cid, Uint8Array.of(1))
    await collectUnattended(other.running.internals.gcDeps, {})
    expect(other.ipfs.kept).toEqual([cid])
  })
})

it('assumes that a root is needed if the requests cannot be read', async () => {
  const { cluster, internals } = await onePeer()
  await (await account(cluster, 'alice')).requests.create({ cid })
  const { consensus, needs } = internals
  const pin = await consensus.pinset.get(cid)
  if (pin === undefined || consensus.accountLog === undefined) throw new Error('the request was not stored')
  expect(needs.needsRoot(pin)).toBe(false)
  vi.spyOn(consensus.accountLog.rows, 'get').mockImplementationOnce(() => {
    throw new ClusterError('DATA_DAMAGED', { file: 'the pin state', offset: 0, why: 'wrong checksum' })
  })
  expect(needs.needsRoot(pin)).toBe(true)
})

it("the only root of an administrator's direct pin is still at risk after the pin became recursive", async () => {
  const peers = await LibraryPeer.three()
  const [{ id, ipfs, running }] = peers
  for (const peer of peers) loseChildren(peer.ipfs)
  ipfs.blocks.set(cid, Uint8Array.of(1))
  const placed = { replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [id] }
  await running.cluster.pin(pinOf(cid, { ...placed, mode: 'direct' }))
  await eventually(() => ipfs.pinned.has(cid))
  await running.cluster.pin(pinOf(cid, placed))
  await eventually(async () => (await running.cluster.status(cid)).peerMap.get(id)?.status === TrackerStatus.pinError)
  for (const peer of peers) expect((await peer.running.cluster.peerCheck(id)).wipe.pins.count).toBe(1)
})
