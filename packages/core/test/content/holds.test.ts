import { type BulkChange, ClusterError, errorText, IpfsPinStatus, pinOf } from '@cluster/interface'
import { defaultHistorySettings } from '@cluster/peer-kit'
import { dagOf, noise } from '@cluster/replica/harness'
import { cidOf, file } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { actAsGo } from '../support/act-as.ts'
import { PEERS, World, type WorldOptions } from '../support/world.ts'

const GRACE_MS = 240_000
const [A, B] = PEERS
const dag = await dagOf(file('file', noise('content', 3_000)))
const blocks = [...dag.blocks.keys()].toSorted()
let world: World
afterEach(() => world.stop())

const only = (peer: string) => ({ replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [peer] })

/** The first of two peers stores the content. */
async function start({ autoGc = false, followerMode = false } = {}, options: WorldOptions = {}) {
  const history = { ...defaultHistorySettings, gracePeriodMs: GRACE_MS }
  world = await World.start(2, (index) => ({ autoGc, history, followerMode: followerMode && index === 0 }), [], options)
  for (const [cid, data] of dag.blocks) world.first.ipfs.blocks.set(cid, data)
  return world.first
}

async function pinOn(peer: string, through = world.first): Promise<void> {
  const pin = await through.cluster.pin({ ...pinOf(dag.cid, only(peer)), allocations: [peer] })
  expect(pin.allocations).toEqual([peer])
  await world.clock.advance(30_000)
}

async function removeInBulk(through = world.first): Promise<void> {
  const changes = ReadableStream.from<BulkChange>([{ type: 'unpin', cid: dag.cid }])
  await world.run(Array.fromAsync(through.cluster.bulk(changes)))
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

  it('does the same on a crdt follower', async () => {
    const { ipfs } = await start({ followerMode: true }, { isLeaderless: true })
    await pinOn(A, world.peer(1))
    await removeInBulk(world.peer(1))
    expect(ipfs.pinned.delete(dag.cid)).toBe(true)
    expect(await collect()).toEqual({ isPinned: false, kept: unlessForced })
  })

  it('leaves a pin that the cluster has not created', async () => {
    const { ipfs, cluster } = await start()
    ipfs.pinned.set(dag.cid, IpfsPinStatus.recursive)
    await world.run(Array.fromAsync(cluster.recoverAll({})))
    expect(await collect()).toMatchObject({ isPinned: true })
  })

  it('first pins stored content that is waiting for a retry', async () => {
    const { ipfs } = await start()
    ipfs.failingPins.set(dag.cid, new ClusterError('IPFS_FAILED', { why: 'too busy' }))
    await pinOn(A)
    await world.clock.advance(600_000)
    ipfs.failingPins.clear()
    ipfs.journal.length = 0
    expect(await collect()).toMatchObject({ isPinned: true })
    expect(ipfs.journal.indexOf(`pin ended ${dag.cid}`)).toBeLessThan(ipfs.journal.indexOf('gc'))
  })

  it.each(['a current', 'a Go'])(
    'keeps the blocks of a pin that %s peer has not learned of, unless it is forced',
    async (peer) => {
      await start()
      if (peer === 'a Go') actAsGo(world, world.peer(1))
      await world.clock.advance(30_000)
      world.lagging.set(B, [])
      await pinOn(B)
      expect(await collect()).toEqual({ isPinned: false, kept: unlessForced })
    },
  )

  it('does not keep the blocks of a pin that a Go peer has', async () => {
    await start()
    actAsGo(world, world.peer(1))
    await pinOn(B)
    expect(await collect()).toEqual({ isPinned: false, kept: [] })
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

it('nothing is collected while IPFS fails to pin stored content', async () => {
  const { ipfs } = await start()
  ipfs.failingPins.set(dag.cid, new ClusterError('IPFS_FAILED', { why: 'too busy' }))
  await pinOn(A)
  await COLLECTIONS.full()
  expect(JSON.stringify(await COLLECTIONS.manual().catch(errorText))).toContain(`${dag.cid} is not pinned: too busy`)
  expect(ipfs.journal).not.toContain('gc')
})

it('a replica stays if its pin is edited and then moved while IPFS is down, until its new peer has one', async () => {
  const { ipfs } = await start()
  await pinOn(A)
  ipfs.away = true
  const pin = { ...pinOf(dag.cid, { ...only(A), name: 'edited' }), allocations: [A] }
  await world.first.deps.consensus.logPin(pin)
  await world.clock.advance(1_000)
  world.peer(1).ipfs.stuck.add(dag.cid)
  await pinOn(B)
  ipfs.away = false
  await world.clock.advance(60_000)
  expect(ipfs.pinned.has(dag.cid)).toBe(true)
  world.peer(1).ipfs.heal()
  await world.clock.advance(600_000)
  expect(ipfs.pinned.has(dag.cid)).toBe(false)
})

it('of the unwanted IPFS pins, a recovery removes only those that the cluster created', async () => {
  const byHand = cidOf('pinned by hand')
  const { ipfs, ledger, cluster } = await start()
  for (const cid of [byHand, dag.cid]) ipfs.pinned.set(cid, IpfsPinStatus.recursive)
  await ledger.set(dag.cid, 'held')
  await world.run(Array.fromAsync(cluster.recoverAll({})))
  await world.clock.advance(1_000)
  expect([...ipfs.pinned.keys()]).toEqual([byHand])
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
