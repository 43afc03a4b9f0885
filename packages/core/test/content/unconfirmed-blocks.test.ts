import { ClusterError, type GcOptions, type PeerId, PinType, pinOf } from '@cluster/interface'
import { dagOf, noise } from '@cluster/replica/harness'
import { cidOf, file } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { collectUnattended } from '../../src/content/index.ts'
import { PEERS, World } from '../support/world.ts'

const [A, B, C] = PEERS
const dag = await dagOf(file('file', noise('content', 3_000)))
const part = [dag.cid, ...[...dag.blocks.keys()].filter((cid) => cid !== dag.cid).slice(0, 1)].toSorted()
let world: World
afterEach(() => world.stop())

/** The first peer stores a part of the content, and cannot fetch the rest. */
beforeEach(async () => {
  world = await World.start(3)
  const { ipfs } = world.first
  for (const [cid, data] of dag.blocks) if (part.includes(cid)) ipfs.blocks.set(cid, data)
  ipfs.stuck.add(dag.cid)
  vi.spyOn(ipfs, 'readBack').mockResolvedValue({ blocks: 2, bytes: 2, repaired: 0, bad: 2, why: 'a block is missing' })
})

async function pinOn(...peers: PeerId[]): Promise<void> {
  const factors = { replicationFactorMin: peers.length, replicationFactorMax: peers.length }
  await world.first.cluster.pin(pinOf(dag.cid, { ...factors, userAllocations: peers }))
  await world.clock.advance(30_000)
}

async function keptByHand(options: { isForced?: boolean } = {}) {
  const results = await world.run(world.peer(2).cluster.repoGc(options))
  expect(results[0]).toEqual(expect.objectContaining({ error: '', ...options }))
  return world.first.ipfs.kept.toSorted()
}

async function keptWhenFull() {
  await world.run(collectUnattended(world.first.deps, {}))
  return world.first.ipfs.kept.toSorted()
}

describe('garbage collection', () => {
  it('keeps a partial download while its only source is down, unless it is forced', async () => {
    await pinOn(A, B)
    expect(await keptByHand()).toEqual([])
    world.crash(1)
    expect(await keptByHand()).toEqual(part)
    expect(await keptWhenFull()).toEqual(part)
    expect(await keptByHand({ isForced: true })).toEqual([])
  })

  it('keeps the blocks of a pin that only other peers are allocated to, until one of them has it', async () => {
    world.peer(1).ipfs.stuck.add(dag.cid)
    await pinOn(B)
    expect(await keptByHand()).toEqual(part)
    world.peer(1).ipfs.release(dag.cid)
    await world.clock.advance(1_000)
    expect(await keptByHand()).toEqual([])
  })

  it('unconfirms a replica and asks the other peers for a lost block, before force gives up those below it', async () => {
    const { ipfs, tracker } = world.first
    vi.mocked(ipfs.readBack).mockRestore()
    ipfs.release(dag.cid)
    await pinOn(A, B)
    for (const [cid, data] of dag.blocks) world.peer(1).ipfs.blocks.set(cid, data)
    const seen: unknown[] = [tracker.isRepairing(dag.cid)]
    async function* repoGc({ recover }: GcOptions = {}) {
      const copy = await recover?.({ cid: dag.cid, pin: dag.cid }, { signal: new AbortController().signal })
      seen.push(copy?.length, tracker.isRepairing(dag.cid))
      yield* []
    }
    vi.spyOn(ipfs, 'repoGc').mockImplementation(repoGc)
    await keptByHand({ isForced: true })
    expect(seen).toEqual([false, dag.blocks.get(dag.cid)?.length, true])
  })

  it('keeps a whole shard that IPFS cannot pin yet, even if it is forced, unless IPFS has no space for that', async () => {
    const { ipfs, cluster } = world.first
    await cluster.pin({ ...pinOf(dag.cid), type: PinType.shard, maxDepth: 1 })
    await world.clock.advance(30_000)
    expect(await keptByHand({ isForced: true })).toEqual([])
    for (const [cid, data] of dag.blocks) ipfs.blocks.set(cid, data)
    vi.mocked(ipfs.readBack).mockRestore()
    expect(await keptByHand({ isForced: true })).toEqual([...dag.blocks.keys()].toSorted())
    vi.spyOn(ipfs, 'repoGc').mockImplementationOnce(() => {
      throw new ClusterError('IPFS_NO_SPACE', { cid: '', why: 'no space left on device' })
    })
    expect(await keptByHand({ isForced: true })).toEqual([])
  })

  it('lets pins go on while it waits for a silent peer, and keeps a download that begins meanwhile', async () => {
    const { ipfs, cluster } = world.first
    vi.spyOn(world.peer(1).deps.holdings.reporter, 'report').mockImplementation(async function* () {
      yield* await new Promise<never[]>(() => {})
    })
    const collecting = cluster.repoGc({ local: true })
    await world.clock.advance(1_000)
    await cluster.pin(pinOf(cidOf('other')))
    await cluster.pin(pinOf(dag.cid, { replicationFactorMin: 2, replicationFactorMax: 2, userAllocations: [A, C] }))
    // Nobody is asked about the new pins either, since the tracker is paused by then.
    vi.spyOn(world.peer(2).tracker, 'status').mockReturnValue(new Promise(() => {}))
    await world.clock.advance(1_000)
    expect([ipfs.pinned.has(cidOf('other')), ipfs.journal.includes('gc')]).toEqual([true, false])
    expect(await Promise.race([collecting, world.clock.advance(9_000)])).toMatchObject([{ error: '' }])
    expect(ipfs.kept.toSorted()).toEqual(part)
  })

  it('looks for stored content only once IPFS has rebuilt its index', async () => {
    const { ipfs, cluster } = world.first
    ipfs.blocks.clear()
    await pinOn(A)
    const indexVersion = async () => {
      for (const [cid, data] of dag.blocks) ipfs.blocks.set(cid, data)
      return 7
    }
    const repoGc = vi.spyOn(Object.assign(ipfs, { indexVersion }), 'repoGc')
    await world.run(cluster.repoGc({ local: true }))
    expect(ipfs.kept).toHaveLength(dag.blocks.size)
    expect(repoGc).toHaveBeenCalledWith(expect.objectContaining({ indexVersion: 7 }))
  })

  it('waits while a corrupt root hides its leaves, even on a full peer', async () => {
    world.first.ipfs.stuck.clear()
    await pinOn(A)
    const { ipfs } = world.first
    vi.mocked(ipfs.readBack).mockRestore()
    ipfs.corrupt.add(dag.cid)
    await world.first.tracker.repair(dag.cid)
    const [result] = await world.run(world.first.cluster.repoGc({ local: true }))
    expect(result?.error).toContain(`block ${dag.cid} of ${dag.cid} is corrupt`)
    const unattended = world.run(collectUnattended(world.first.deps, {}))
    await expect(unattended).rejects.toThrow('is corrupt')
    await expect(unattended).rejects.toMatchObject({ code: 'GC_MUST_WAIT' })
    expect(ipfs.journal).not.toContain('gc')
  })

  it('says what to do if IPFS has no space left to protect the blocks', async () => {
    await pinOn(A)
    vi.spyOn(world.first.ipfs, 'repoGc').mockImplementation(() => {
      throw new ClusterError('IPFS_NO_SPACE', { cid: '', why: 'no space left on device' })
    })
    const [result] = await world.run(world.first.cluster.repoGc({ local: true }))
    expect(result?.error).toContain('IPFS needs a few kB')
  })

  it('is skipped if IPFS cannot keep blocks, but only on the peers that store some', async () => {
    for (const { ipfs } of world.peers.values()) ipfs.canKeepBlocks = false
    await pinOn(A)
    const results = await world.run(world.first.cluster.repoGc())
    expect(results.map(({ error }) => error)).toEqual([expect.stringContaining(`the only copy of ${dag.cid}`), '', ''])
    expect(world.first.ipfs.journal).not.toContain('gc')
  })
})

describe('a full peer', () => {
  it('releases the part of a pin that did not fit and that no peer holds', async () => {
    for (const { ipfs } of world.peers.values())
      vi.spyOn(ipfs, 'pin').mockImplementation(async ({ cid }, options) => {
        if (options?.isOffline) throw new ClusterError('CONTENT_NOT_HERE', { cid })
        throw new ClusterError('IPFS_NO_SPACE', { cid, why: 'the peer is full' })
      })
    await pinOn(A)
    expect(await keptWhenFull()).toEqual([])
  })

  it.each([
    ['another peer confirms its replica', async () => world.revive(1)],
    ['the pin is removed', () => world.first.cluster.unpin(dag.cid)],
  ])('collects again, to free the blocks that it had to keep, once %s', async (_, release) => {
    const { ipfs, deps } = world.first
    world.peer(2).ipfs.stuck.add(dag.cid)
    await pinOn(A, B)
    world.crash(1)
    const collections = () => ipfs.journal.filter((call) => call === 'gc').length
    deps.capacity.garbage.roomNeeded()
    await world.clock.advance(180_000)
    expect([collections(), ipfs.kept.toSorted()]).toEqual([1, part])

    await release()
    await world.clock.advance(180_000)
    expect([collections(), ipfs.kept]).toEqual([2, []])
  })

  it('keeps a complete copy that other peers have yet to fetch', async () => {
    const { ipfs } = world.first
    for (const [cid, data] of dag.blocks) ipfs.blocks.set(cid, data)
    vi.mocked(ipfs.readBack).mockRestore()
    world.peer(1).ipfs.stuck.add(dag.cid)
    await pinOn(B)
    expect(await keptWhenFull()).toEqual([...dag.blocks.keys()].toSorted())
  })
})
