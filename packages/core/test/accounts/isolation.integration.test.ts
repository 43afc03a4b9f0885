import { account, cidsOf } from '@cluster/account-service/harness'
import { targetOf } from '@cluster/accounts'
import {
  type AccountView,
  ClusterError,
  IpfsPinStatus,
  type Operations,
  PinType,
  pinOf,
  requestersOf,
  TrackerStatus,
} from '@cluster/interface'
import { addOptions, cidOf, eventually, flat, once } from '@cluster/testkit'
import { describe, expect, it, vi } from 'vitest'
import { Peers } from '../history/peers.ts'
import { LibraryPeer } from '../support/library-peer.ts'
import { onePeer, reaches } from './support.ts'

const [shared, fresh] = [cidOf('shared'), cidOf('fresh')]
const ONE = { replicationFactorMin: 1, replicationFactorMax: 1 }

async function addSharded(cluster: Operations, shardSize = 1_000_000n): Promise<string> {
  async function* file() {
    yield { type: 'file', path: 'file', content: once(new Uint8Array(600_000)) } as const
  }
  const added = await Array.fromAsync(cluster.add(file(), addOptions({ shard: true, shardSize })))
  return added.findLast(({ name }) => name === 'file')?.cid ?? ''
}

describe('a request for a CID that another has pinned', () => {
  it('is accepted by a full cluster, since it takes no space', async () => {
    const { cluster, internals } = await onePeer()
    const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
    await alice.pin(pinOf(shared, ONE))
    vi.spyOn(internals.capacity, 'isFull').mockReturnValue(true)
    await expect(bob.pin(pinOf(fresh, ONE))).rejects.toMatchObject({ code: 'NOT_ENOUGH_PEERS', data: { refused: [] } })
    expect(await bob.pin(pinOf(shared, ONE))).toMatchObject({ cid: shared })
    expect(await alice.pin(pinOf(shared, { ...ONE, name: 'renamed' }))).toMatchObject({ name: 'renamed' })
  })

  it.each(['alice', 'the administrator'])('does not inherit the failure of the pin of %s', async (other) => {
    const { cluster, ipfs } = await onePeer()
    const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
    ipfs.failingPins.set(shared, new ClusterError('IPFS_FAILED', { why: 'no providers' }))
    await (other === 'alice' ? alice : cluster).pin(pinOf(shared))
    await eventually(async () =>
      (await cluster.status(shared)).peerMap.values().every(({ status }) => status === TrackerStatus.pinError),
    )
    ipfs.failingPins.clear()
    ipfs.stuck.add(shared)
    await reaches(bob, (await bob.requests.create({ cid: shared })).id, 'pinning')
  })

  it('does not wait for missing children if it is direct', async () => {
    const { cluster, ipfs } = await onePeer()
    const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
    const pinRoot = ipfs.pin.bind(ipfs)
    vi.spyOn(ipfs, 'pin').mockImplementation((pin, options) =>
      pin.maxDepth === 0 ? pinRoot(pin, options) : Promise.reject(new ClusterError('IPFS_FAILED', { why: 'no child' })),
    )
    const { id } = await alice.requests.create({ cid: shared })
    await reaches(alice, id, 'failed')
    await reaches(bob, (await bob.requests.create({ cid: shared, mode: 'direct' })).id, 'pinned')
    expect([ipfs.pinned.get(shared), (await alice.requests.get(id)).status]).toEqual([IpfsPinStatus.direct, 'failed'])
    await Promise.all([alice.unpin(shared), bob.unpin(shared)])
    await eventually(() => expect(ipfs.pinned.size).toBe(0))
  })

  it('is charged only the root of sharded content if it is direct', async () => {
    const { cluster, ipfs } = await onePeer()
    const bob = await account(cluster, 'bob')
    const cid = await addSharded(cluster)
    const { id } = await bob.requests.create({ cid, mode: 'direct' })
    await reaches(bob, id, 'pinned')
    expect((await bob.requests.get(id)).size).toBe((await ipfs.blockGet(cid)).length)
  })

  it.each(['meta', 'clusterDag', 'shard'] as const)('gets a wrapper for a %s pin', async (type) => {
    const { cluster, ipfs } = await onePeer()
    const bob = await account(cluster, 'bob')
    const root = await addSharded(cluster)
    const sharded = await flat(cluster.pins(PinType.all))
    const cid = sharded.find((pin) => pin.type === PinType[type])?.cid ?? ''
    const wrapper = targetOf({ cid, mode: 'recursive', isWrapped: true }).cid
    ipfs.stuck.add(wrapper)
    const [request, other] = [await bob.requests.create({ cid }), await bob.requests.create({ cid: fresh })]
    expect(request).toEqual({ ...other, cid, id: request.id, createdAt: request.createdAt })
    await bob.unpin(fresh)
    const requested = { code: 'PIN_REQUESTED', data: { cid, accounts: ['bob'] } }
    await expect(cluster.unpin(root), 'while the shards are the only source').rejects.toMatchObject(requested)
    if (cid !== root) await expect(addSharded(cluster, 300_000n), 'in other shards').rejects.toMatchObject(requested)
    ipfs.release(wrapper)
    await reaches(bob, request.id, 'pinned')
    expect(await flat(cluster.pins(PinType.all & ~PinType.data))).toMatchObject(sharded)

    expect(requestersOf(await cluster.unpin(root))).toEqual(cid === root ? ['bob'] : [])
    await expect(cluster.unpin(cid)).rejects.toMatchObject(requested)
    await eventually(() => expect([...ipfs.pinned.keys()]).toEqual([wrapper]))
    expect(await addSharded(cluster)).toBe(root)
    await bob.unpin(cid)
    expect(await cidsOf(cluster)).toEqual(sharded.map((pin) => pin.cid).sort())
  })

  it('does not wait for a holder that is away for maintenance', async () => {
    const [{ running }, , away] = await LibraryPeer.three()
    const { cluster } = running
    const bob = await account(cluster, 'bob')
    await cluster.pin(pinOf(shared, { ...ONE, userAllocations: [away.id] }))
    await cluster.peerMaintenance(away.id, 600_000)
    await away.stop()
    await eventually(() => !running.internals.isConnected(away.id))
    await reaches(bob, (await bob.requests.create({ cid: shared, ...ONE })).id, 'pinned')
  })
})

it('the delegates are all peers, or the best candidates for a new pin', async () => {
  const [{ running }] = await LibraryPeer.three()
  const { cluster } = running
  const { requests } = await account(cluster, 'bob')
  await eventually(() => expect(requests.delegates(3).flat()).toHaveLength(3))
  await eventually(() => running.internals.placement.bestCandidates(3).length === 3)
  // The peers are equal, so they take turns: two replicas leave one best candidate.
  await requests.create({ cid: shared, replicationFactorMin: 2, replicationFactorMax: 2 })
  const best = new Set(Array.from({ length: 20 }, () => requests.delegates(1)[0]?.[0]?.split('/').at(-1)))
  await requests.create({ cid: fresh, ...ONE })
  expect((await cluster.pinGet(fresh)).allocations).toEqual([...best])
})

it("a request for missing content fails after its own timeout, whenever another account's search began", async () => {
  const TIMEOUT_MS = 120_000
  const peers = await Peers.start(1)
  const ipfs = Object.assign(peers.ipfs(0), { pinTimeoutMs: TIMEOUT_MS })
  const [shared, alone] = [cidOf('shared'), cidOf('alone')]
  ipfs.stuck.add(shared).add(alone)
  const { cluster } = peers.at(0)
  const [alice, bob] = [await peers.run(account(cluster, 'alice')), await peers.run(account(cluster, 'bob'))]
  const statuses = async (view: AccountView) =>
    (await peers.run(view.requests.list({}))).requests.map(({ status }) => status)
  await peers.run(bob.requests.create({ cid: shared }))
  await peers.pass(TIMEOUT_MS / 2)
  for (const cid of [shared, alone]) await peers.run(alice.requests.create({ cid }))
  await peers.pass(TIMEOUT_MS - 5_000)
  expect([await statuses(bob), await statuses(alice)]).toEqual([['failed'], ['pinning', 'pinning']])
  await peers.pass(20_000)
  expect(await statuses(alice)).toEqual(['failed', 'failed'])
})
