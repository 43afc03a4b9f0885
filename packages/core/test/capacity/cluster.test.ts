import { type AddOptions, ClusterError, type Pin, pinOf } from '@cluster/interface'
import { type Dag, dagOf, noise } from '@cluster/replica/harness'
import { addOptions, cidOf, collect, file, upload } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { candidatesFor } from '../../src/placement/allocation.ts'
import { PEERS, type Peer, World } from '../support/world.ts'

const [A, B, C] = PEERS
/** The identity CID of an empty dag-cbor map. */
const CBOR = 'bafyqaana'

let world: World
beforeEach(async () => {
  world = await World.start(3)
})
afterEach(() => world.stop())

const factors = (min: number, max = min) => ({ replicationFactorMin: min, replicationFactorMax: max })
const on = (cid: string, ...peers: string[]): Pin => pinOf(cid, { ...factors(peers.length), userAllocations: peers })
const store = ({ ipfs }: Peer, { blocks }: Dag) => {
  for (const [cid, data] of blocks) ipfs.blocks.set(cid, data)
}
const add = async (options: Partial<AddOptions>, content = 'text') =>
  (await collect(world.first.cluster.add(upload(file('file', content)), addOptions(options)))).at(-1)

/** Gives the peers empty repositories of these sizes, and waits for their metrics. */
async function disks(...bytes: readonly number[]): Promise<void> {
  for (const [i, size] of bytes.entries()) world.peer(i).ipfs.repo = { repoSize: 0n, storageMax: BigInt(size) }
  await world.clock.advance(30_000)
}

/** The size of the only pin, as reported by each of the four APIs that show it. */
async function shown({ cluster }: Peer, cid: string): Promise<(number | undefined)[]> {
  const [pins, statuses] = [await Array.fromAsync(cluster.pins(0)), await Array.fromAsync(cluster.statusAll(0))]
  return [pins[0]?.[0], statuses[0]?.[0], await cluster.pinGet(cid), await cluster.status(cid)].map((one) => one?.size)
}

async function expectShown(cid: string, size: number): Promise<void> {
  for (const peer of world.peers.values()) expect(await shown(peer, cid)).toEqual([size, size, size, size])
}

describe('the size of a pin', () => {
  it('is known on the uploading peer immediately, and on all other peers within a second', async () => {
    const { cid = '', size } = (await add({ ...factors(1), userAllocations: [B] })) ?? {}
    expect((await world.first.cluster.pinGet(cid)).size).toBe(Number(size))
    await world.clock.advance(1_000)
    await expectShown(cid, Number(size))
  })

  it('costs the peers that receive an upload no request to IPFS or to another peer', async () => {
    const lookups = [...world.peers.values()].flatMap(({ ipfs, deps }) => [
      vi.spyOn(ipfs, 'blockGet'),
      vi.spyOn(deps.capacity.sizes, 'answer'),
    ])
    const { cid = '', size } = (await add(factors(-1))) ?? {}
    await expectShown(cid, Number(size))
    for (const lookup of lookups) expect(lookup).not.toHaveBeenCalled()
  })

  it('is read from the root block by the peer that holds it, without a log write', async () => {
    const dag = await dagOf(file('a', noise('a', 5_000)))
    store(world.peer(1), dag)
    await world.first.cluster.pin(on(dag.cid, B))
    await world.clock.advance(1_000)
    await expectShown(dag.cid, dag.size)
    expect(world.log.filter((line) => line.startsWith('pin'))).toHaveLength(1)
  })

  it('comes from the first completed replica for dag-cbor', async () => {
    const { ipfs } = world.peer(1)
    ipfs.stuck.add(CBOR)
    await world.first.cluster.pin(on(CBOR, B))
    await world.clock.advance(2_000)
    expect((await world.first.cluster.pinGet(CBOR)).size).toBeUndefined()
    ipfs.release(CBOR)
    await world.clock.advance(6_000)
    await expectShown(CBOR, 10)
  })

  it('depends on the depth, and is forgotten with the pin', async () => {
    const dag = await dagOf(file('a', noise('a', 5_000)))
    for (const peer of world.peers.values()) store(peer, dag)
    await world.first.cluster.pin(pinOf(dag.cid, { mode: 'direct' }))
    await world.clock.advance(1_000)
    await expectShown(dag.cid, dag.blocks.get(dag.cid)?.length ?? 0)
    await world.first.cluster.pin(pinOf(dag.cid))
    await world.clock.advance(1_000)
    await expectShown(dag.cid, dag.size)
    await world.first.cluster.unpin(dag.cid)
    await world.clock.advance(1_000)
    expect(await world.first.deps.capacity.sizes.known.cached([pinOf(dag.cid)])).toEqual([undefined])
  })

  it('is requested in batches, and not again from a peer that rejects the call', async () => {
    const pins = ['a', 'b', 'c'].map((name) => ({ ...pinOf(cidOf(name), factors(1)), allocations: [B] }))
    for (const [i, pin] of pins.entries()) if (i > 0) world.peer(1).deps.capacity.sizes.known.record(pin, i)
    const asked = vi.spyOn(world.peer(1).local, 'pinSizes')
    const sizes = () => Promise.all(pins.map((pin) => world.first.deps.capacity.sizeOf(pin)))
    expect(await sizes()).toEqual([undefined, 1, 2])
    expect(asked).toHaveBeenCalledTimes(1)
    asked.mockRejectedValue(new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Cluster.PinSizes' }))
    await sizes()
    await world.clock.advance(60_000)
    expect(await sizes()).toEqual([undefined, 1, 2])
    expect(asked).toHaveBeenCalledTimes(2)
  })

  it('does not delay a listing if the peer that knows it hangs', async () => {
    vi.spyOn(world.peer(1).local, 'pinSizes').mockReturnValue(new Promise(() => {}))
    await world.first.cluster.pin(on(cidOf('a'), B))
    await world.clock.advance(500)
    expect(await shown(world.first, cidOf('a'))).toEqual([undefined, undefined, undefined, undefined])
  })

  it('costs IPFS a bounded number of requests during bulk pinning', async () => {
    const reads = vi.spyOn(world.first.ipfs, 'blockGet')
    for (let i = 0; i < 300; i++) await world.first.cluster.pin(pinOf(cidOf(`${i}`)))
    await world.clock.advance(3_000)
    expect(reads.mock.calls.length).toBeGreaterThan(0)
    expect(reads.mock.calls.length).toBeLessThanOrEqual(3 * 50)
  })
})

describe('allocation', () => {
  it('sends an add to the peer with enough space, and accounts for bytes in flight', async () => {
    await disks(15_000, 62_000, 25_000)
    const chosen = []
    for (const name of ['a', 'b', 'c']) chosen.push((await add({ ...factors(1), sizeHint: 20_000 }, name))?.allocations)
    expect(chosen.flat().toSorted()).toEqual([B, B, C].toSorted())
    // A is too small for any of these adds. B and C only look full because of the bytes in flight, which may never
    // arrive, so they are still preferred.
    for (const name of ['d', 'e', 'f', 'g'])
      expect((await add({ ...factors(1), sizeHint: 20_000 }, name))?.allocations).not.toEqual([A])
  })

  it('stops counting bytes when they have arrived', async () => {
    await disks(1_000, 100_000, 1_000)
    const { deps } = world.first
    deps.inFlight.add([B], 50_000)
    expect(deps.placement.rooms().get(B)).toBe(45_000)
    world.peer(1).ipfs.repo = { repoSize: 50_000n, storageMax: 100_000n }
    await world.clock.advance(15_000)
    expect(deps.placement.rooms().get(B)).toBe(45_000)
  })

  it('does not reject an add because of its size hint, and keeps the peers that have space', async () => {
    expect((await add({ ...factors(3), sizeHint: 1e12 }))?.allocations).toHaveLength(3)
    await disks(15_000, 15_000, 25_000)
    for (const name of ['a', 'b', 'c', 'd', 'e', 'f'])
      expect((await add({ ...factors(2), sizeHint: 20_000 }, name))?.allocations).toContain(C)
  })

  it('reads the size of a pin from a locally stored root', async () => {
    await disks(15_000, 15_000, 60_000)
    const dag = await dagOf(file('a', noise('a', 20_000)))
    store(world.first, dag)
    expect(await world.first.cluster.pin(pinOf(dag.cid, factors(1, 3)))).toMatchObject({ allocations: [C] })
  })

  it('offers a replica to the peers with room, and otherwise to those without', async () => {
    await disks(10_000, 10_000, 20_000)
    const request = { count: 3, excluded: new Map([[A, 'it holds the pin']]) }
    const candidates = (size: number) => candidatesFor(world.first.deps, pinOf(cidOf('a')), { ...request, size })
    expect([9_500, 9_600, 20_000].map(candidates)).toEqual([[C, B], [C], [C, B]])
  })
})

describe('a peer that has reached its reserve', () => {
  const fill = async (free: bigint) => {
    world.peer(1).ipfs.repo = { repoSize: 10_000n - free, storageMax: 10_000n }
    await world.clock.advance(16_000)
  }

  it('is seen as full by all peers, warns, gets no pins, and publishes no free space until it has space again', async () => {
    await fill(400n)
    for (const { deps } of world.peers.values())
      expect([A, B, C].map((peer) => deps.capacity.isFull(peer))).toEqual([false, true, false])
    expect(JSON.stringify(world.peer(1).logger.lines.map(({ text }) => text))).toContain('this peer is full')
    await expect(world.first.cluster.pin(pinOf(cidOf('a'), factors(3)))).rejects.toThrow(`${B} (it is full)`)
    await world.clock.advance(30_000)
    expect(world.first.cluster.metrics('freespace').map(({ peer }) => peer)).not.toContain(B)
    await fill(600n)
    expect(world.first.deps.capacity.isFull(B)).toBe(false)
    expect(world.first.monitor.latestOf('freespace', B)?.value).toBe('600')
  })

  it('is distinguished from a drained or offline peer', async () => {
    await fill(400n)
    world.crash(1)
    await world.first.deps.adminStates.set('drain', C, Number.MAX_SAFE_INTEGER)
    await world.clock.advance(60_000)
    expect([B, C].map((peer) => world.first.deps.capacity.isFull(peer))).toEqual([false, false])
  })
})

it('a pin that does not fit raises one lasting alert on every peer', async () => {
  const dag = await dagOf(file('a', noise('a', 20_000)))
  const { ipfs, deps } = world.peer(1)
  ipfs.repo = { repoSize: 10_000n, storageMax: 10_000n }
  ipfs.stuck.add(dag.cid)
  await world.clock.advance(1_000)
  for (let i = 0; i < 2; i++)
    await expect(deps.capacity.ipfs.pin({ ...on(dag.cid, B), allocations: [B] })).rejects.toMatchObject({
      code: 'IPFS_NO_SPACE',
    })
  const expectAlert = () => {
    const value = `no space left for ${dag.cid}: the peer is full. It will be reallocated as soon as a peer has enough space`
    for (const { cluster } of world.peers.values())
      expect(cluster.alerts().filter(({ name }) => name === 'no_space')).toMatchObject([{ peer: B, value }])
  }
  await world.clock.advance(500)
  expectAlert()
  await disks(10_000, 50_000)
  await world.clock.advance(60_000)
  expectAlert()
})
