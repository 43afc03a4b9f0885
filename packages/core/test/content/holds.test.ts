import { type BulkChange, IpfsPinStatus, pinOf } from '@cluster/interface'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { defaultHistorySettings } from '../../../peer-kit/src/settings/history.ts'
import { dagOf, noise } from '../../../replica/test/capacity/dags.ts'
import { file } from '../../../replica/test/support/uploads.ts'
import { PEERS, World } from '../support/world.ts'

const GRACE_MS = 240_000
const [A, B] = PEERS
const dag = await dagOf(file('file', noise('content', 3_000)))
const blocks = [...dag.blocks.keys()].toSorted()
let world: World
afterEach(() => world.stop())

const only = (peer: string) => ({ replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [peer] })

/** The first of two peers stores the content. */
async function start({ autoGc = false } = {}) {
  world = await World.start(2, { autoGc, history: { ...defaultHistorySettings, gracePeriodMs: GRACE_MS } })
  for (const [cid, data] of dag.blocks) world.first.ipfs.blocks.set(cid, data)
  return world.first
}

async function pinOn(peer: string): Promise<void> {
  const pin = await world.first.cluster.pin({ ...pinOf(dag.cid, only(peer)), allocations: [peer] })
  expect(pin.allocations).toEqual([peer])
  await world.clock.advance(30_000)
}

async function removeInBulk(): Promise<void> {
  const changes = ReadableStream.from<BulkChange>([{ type: 'unpin', cid: dag.cid }])
  await world.run(Array.fromAsync(world.first.cluster.bulk(changes)))
  await world.clock.advance(1_000)
}

const COLLECTIONS = {
  manual: () => world.run(world.first.cluster.repoGc({ local: true })),
  forced: () => world.run(world.first.cluster.repoGc({ local: true, isForced: true })),
  full() {
    world.first.deps.capacity.garbage.overflowed()
    return world.clock.advance(20_000)
  },
}

describe.each(['manual', 'full', 'forced'] as const)('a %s collection', (kind) => {
  const unlessForced = kind === 'forced' ? [] : blocks
  async function collect() {
    const { ipfs } = world.first
    await COLLECTIONS[kind]()
    expect(ipfs.journal).toContain('gc')
    return { isPinned: ipfs.pinned.has(dag.cid), kept: ipfs.kept.toSorted() }
  }

  it('leaves the pin of a removal that can be undone', async () => {
    await start()
    await pinOn(A)
    await removeInBulk()
    expect(await collect()).toEqual({ isPinned: true, kept: [] })
  })

  it('keeps the blocks of such a removal if IPFS has lost its pin, unless it is forced', async () => {
    const { ipfs } = await start()
    await pinOn(A)
    await removeInBulk()
    ipfs.pinned.delete(dag.cid)
    expect(await collect()).toEqual({ isPinned: false, kept: unlessForced })
  })

  it('keeps the blocks of a pin that its peer has not learned of, unless it is forced', async () => {
    await start()
    await world.clock.advance(30_000)
    world.lagging.set(B, [])
    await pinOn(B)
    expect(await collect()).toEqual({ isPinned: false, kept: unlessForced })
  })

  it('leaves the pin of a replica that its new peer has not confirmed', async () => {
    await start()
    await pinOn(A)
    world.peer(1).ipfs.stuck.add(dag.cid)
    await pinOn(B)
    expect(await collect()).toMatchObject({ isPinned: true })
  })

  it('keeps the only copy of a new pin of another peer, unless it is forced', async () => {
    await start()
    world.peer(1).ipfs.stuck.add(dag.cid)
    await pinOn(B)
    expect(await collect()).toEqual({ isPinned: false, kept: unlessForced })
  })
})

describe('explaining a CID', () => {
  /** Asks the second peer about the first. */
  async function holds(through = 1) {
    const { peers } = await world.run(world.peer(through).cluster.explain(dag.cid))
    return peers.find(({ peer }) => peer === A)?.holds
  }
  const reasons = async (through?: number) => (await holds(through))?.map(({ reason }) => reason)
  const afterGrace = () => expect.closeTo(world.clock.now() + GRACE_MS, -4)

  it('follows a removal from its grace period to its collection', async () => {
    const { ipfs } = await start()
    await pinOn(A)
    expect(await holds()).toBeUndefined()
    await removeInBulk()
    const fix = expect.stringContaining('history --purge')
    expect(await holds()).toMatchObject([{ reason: 'undo', until: afterGrace(), fix }])
    await world.clock.advance(2 * GRACE_MS)
    expect(await holds()).toMatchObject([{ reason: 'collection-pending', fix: expect.stringContaining('ipfs gc') }])
    ipfs.blocks.clear()
    expect(await holds()).toEqual([])
  })

  it('says until when automatic collections spare it', async () => {
    const { cluster } = await start({ autoGc: true })
    expect(await reasons()).toEqual(['unknown-age'])
    await pinOn(A)
    await cluster.unpin(dag.cid)
    await world.clock.advance(1_000)
    expect(await holds()).toMatchObject([{ reason: 'grace-period', until: afterGrace() }])
  })

  it('names a handover, without changing the ledger', async () => {
    const { ledger } = await start()
    await pinOn(A)
    world.peer(1).ipfs.stuck.add(dag.cid)
    await pinOn(B)
    const set = vi.spyOn(ledger, 'set')
    expect(await reasons()).toEqual(['handover'])
    expect(set).not.toHaveBeenCalled()
  })

  it('names the only copy of a pin whose peer is down', async () => {
    await start()
    await pinOn(B)
    expect(await reasons()).toEqual(['collection-pending'])
    world.crash(1)
    expect(await reasons(0)).toEqual(['unconfirmed'])
  })

  it('names a pin that the cluster has not created', async () => {
    const { ipfs } = await start()
    ipfs.pinned.set(dag.cid, IpfsPinStatus.recursive)
    expect(await reasons()).toEqual(['foreign-pin'])
  })

  it('names a pin that IPFS has lost', async () => {
    const { ipfs } = await start()
    await pinOn(A)
    await removeInBulk()
    ipfs.pinned.delete(dag.cid)
    expect(await holds()).toMatchObject([{ reason: 'lost-pin', until: afterGrace() }])
  })

  it('says if only the unpin is missing', async () => {
    const { cluster, ipfs } = await start()
    await pinOn(A)
    ipfs.failingUnpins.set(dag.cid, new Error('read-only'))
    await cluster.unpin(dag.cid)
    await world.clock.advance(1_000)
    expect(await reasons()).toEqual(['unpin-pending'])
  })
})
