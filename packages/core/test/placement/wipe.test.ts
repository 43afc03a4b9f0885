import { type BulkLine, type PeerId, type PinsetSync, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const [A, B, C] = PEERS
const cid = cidOf('a')
let world: World
afterEach(() => world.stop())

const on = (...peers: PeerId[]) =>
  pinOf(cid, { replicationFactorMin: peers.length, replicationFactorMax: peers.length, userAllocations: peers })
const check = (peer: PeerId, at = 0) => world.run(world.peer(at).cluster.peerCheck(peer))
const all = async <T>(chunks: AsyncIterable<readonly T[]>) => (await world.run(Array.fromAsync(chunks))).flat()

it('drains a peer without waiting long for a scan for orphans that cannot finish', async () => {
  world = await World.start(3)
  await world.run(world.first.cluster.pin(on(C)))
  await world.clock.advance(2_000)
  vi.spyOn(world.peer(2).local, 'orphans').mockImplementation(
    (options) => new Promise((_, reject) => options?.signal?.addEventListener('abort', reject)),
  )
  const updates = await world.run(Array.fromAsync(world.first.cluster.peerDrain(C)), 12_000)
  expect(updates.flat().at(-1)).toMatchObject({ moved: 1, pending: 0 })
})

it('is unsafe to wipe the only holder of a pin while its IPFS node is rebuilding its index', async () => {
  world = await World.start(3)
  await world.run(world.first.cluster.pin(on(C)))
  await world.clock.advance(2_000)
  const { ipfs, tracker } = world.peer(2)
  Object.assign(ipfs, { indexVersion: () => Promise.reject(new Error('the index is being rebuilt')) })
  ipfs.pinned.clear()
  ipfs.stuck.add(cid)
  await world.run(tracker.recover(cid))
  await world.clock.advance(10_000)
  expect((await check(C)).wipe).toMatchObject({ isSafe: false, pins: { examples: [{ cid }] } })
})

describe('content that is kept for undo', () => {
  /** Returns the operation. */
  async function removeInBulk(...holders: PeerId[]): Promise<string> {
    world = await World.start(3)
    await world.run(world.first.cluster.pin(on(...holders)))
    await world.clock.advance(2_000)
    async function* lines(): AsyncGenerator<BulkLine> {
      yield { type: 'unpin', cid }
    }
    const [result] = await all(world.first.cluster.bulk(lines()))
    await world.clock.advance(2_000)
    return result?.operation ?? ''
  }

  it('makes a wipe of its only holder unsafe until it is purged', async () => {
    const operation = await removeInBulk(C)
    for (const at of [0, 2])
      expect(await check(C, at)).toMatchObject({
        stop: { isSafe: true },
        wipe: { isSafe: false, pins: { count: 1, examples: [{ cid, why: expect.stringContaining(operation) }] } },
      })
    expect((await check(B)).wipe.isSafe).toBe(true)
    await world.run(world.first.cluster.purge())
    expect((await check(C)).wipe.isSafe).toBe(true)
  })

  it('needs one other holder that answers', async () => {
    await removeInBulk(B, C)
    expect((await check(C)).wipe.isSafe).toBe(true)
    world.crash(1)
    expect((await check(C)).wipe.pins.count).toBe(1)
  })

  it('needs another holder that can read it', async () => {
    await removeInBulk(B, C)
    world.peer(1).ipfs.corrupt.add(cid)
    expect((await check(C)).wipe).toMatchObject({ isSafe: false, pins: { count: 1 } })
    expect((await check(B)).wipe.isSafe).toBe(true)
  })

  it('may be on a peer that is down', async () => {
    await removeInBulk(C)
    world.crash(2)
    expect((await check(C)).wipe.isSafe).toBe(false)
  })

  it('is reported by a drain and by a removal', async () => {
    await removeInBulk(C)
    const { cluster } = world.first
    expect((await all(cluster.peerDrain(C))).at(-1)).toMatchObject({ pending: 0, keptForUndo: { count: 1 } })
    expect((await all(cluster.peerRemoval(C))).at(-1)).toMatchObject({ isRemoved: true, keptForUndo: { count: 1 } })
  })
})

describe('writes in the open batch of a crdt peer', () => {
  /** B has acknowledged a pin that it stores itself. The others get it a second after B publishes it, if they can. */
  async function withOpenBatch({ canBeFetched = true } = {}): Promise<void> {
    world = await World.start(3, {}, [], { isLeaderless: true })
    await world.clock.advance(2_000)
    const before = `${world.log.length}`
    const pin = { ...on(B), allocations: [B], userAllocations: [] }
    const syncOf = (index: number): PinsetSync => world.peer(index).deps.consensus.sync ?? expect.unreachable()
    let state: 'open' | 'sealed' | 'fetched' = 'open'
    world.peer(1).state.pin(pin)
    vi.spyOn(syncOf(1), 'unpublished').mockImplementation(() => (state === 'open' ? [cid] : []))
    vi.spyOn(syncOf(1), 'version').mockImplementation(() => (state === 'open' ? before : 'next'))
    vi.spyOn(syncOf(1), 'publish').mockImplementation(() => {
      if (state !== 'open') return
      state = 'sealed'
      if (!canBeFetched) return
      world.clock.schedule(1_000, () => {
        for (const index of [0, 2]) world.peer(index).state.pin(pin)
        state = 'fetched'
      })
    })
    for (const index of [0, 1, 2])
      vi.spyOn(syncOf(index), 'includes').mockImplementation(
        async (version) => version !== 'next' || index === 1 || state === 'fetched',
      )
    await world.clock.advance(2_000)
  }

  it('count in the check of that peer', async () => {
    await withOpenBatch()
    expect(world.first.id).toBe(A)
    expect((await check(B)).wipe).toMatchObject({ isSafe: false, pins: { examples: [{ cid }] } })
  })

  it('are moved by a drain', async () => {
    await withOpenBatch()
    await all(world.first.cluster.peerDrain(B))
    expect([0, 2].some((index) => world.peer(index).ipfs.pinned.has(cid))).toBe(true)
  })

  it.each([0, 1])('make a wipe unsafe and a drain fail, on peer %i, while no other peer has them', async (at) => {
    await withOpenBatch({ canBeFetched: false })
    // An unpin leaves no replica that would be missed.
    world.peer(1).state.unpin(cid)
    const reason = expect.stringContaining('latest changes of the pinset')
    expect((await check(B, at)).wipe).toMatchObject({ isSafe: false, reasons: [reason] })
    await expect(all(world.peer(at).cluster.peerDrain(B))).rejects.toMatchObject({ message: reason })
  })
})
