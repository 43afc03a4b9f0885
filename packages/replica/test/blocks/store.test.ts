import { EventEmitter } from 'node:events'
import { keyOf } from '@cluster/connector-kit'
import { rawBlock, releasing, stream, tree } from '@cluster/connector-kit/testing'
import { type Block, type CidText, type IpfsConnector, type Pin, pinOf } from '@cluster/interface'
import { completeFake } from '@cluster/peer-kit/harness'
import { BATCH_BLOCKS, type BatchMessage } from '@cluster/peer-kit/rpc'
import { MemoryState } from '@cluster/pinset/harness'
import { unlessAborted, Workers } from '@cluster/runtime'
import { allocateBuffer, releaseBuffer } from '@cluster/runtime/buffers'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import { FakeIpfs, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { LEASE_MS, plainTerms } from '../../src/blocks/store/leases.ts'
import { BlockStore } from '../../src/blocks/store/store.ts'
import { refsOf } from '../../src/blocks/store/stored-copies.ts'
import { VerifiedBlocks } from '../../src/blocks/verified.ts'
import { Ledger } from '../../src/tracker/ledger.ts'
import { MemoryLedger } from '../../src/tracker/memory-ledger.ts'
import { DagIpfs } from '../support/dag-ipfs.ts'
import { FakeHolds } from '../support/holds.ts'

/** A minute, and the next sweep. */
const RUNS_OUT_MS = 66_000
const files = (count: number) => Array.from({ length: count }, (_, i) => rawBlock(`file ${i}`))
const [one, two, three] = files(3) as [Block, Block, Block]
const never = new Promise<never>(() => {})

async function* batch(
  upload: string,
  blocks: readonly Block[],
  sent: Iterable<Block> | AsyncIterable<Block> = blocks,
): AsyncGenerator<BatchMessage> {
  yield { header: { upload, blocks: refsOf(blocks), restBytes: 0 }, block: undefined }
  for await (const block of sent) yield { header: undefined, block }
}

/** A store, with a tracker that the test plays. */
class Peer {
  #workers: Workers | undefined
  readonly clock = new VirtualClock()
  readonly ipfs = new FakeIpfs()
  readonly node = new DagIpfs(this.ipfs)
  readonly ledger = new MemoryLedger()
  readonly state = new MemoryState()
  readonly busy = new Set<CidText>()
  readonly operations = Object.assign(new EventEmitter(), {
    has: (cid: CidText) => this.busy.has(cid),
    mayPinLocalContent: false,
  })
  isLeaving = false
  hasLeader = true
  room = 1e12
  /** What the other members supply. */
  supplied: readonly Block[] = []
  holds = new FakeHolds()
  store: BlockStore

  constructor(kind: Partial<IpfsConnector> = {}) {
    Object.assign(this.ipfs, kind)
    this.store = this.#start()
  }

  #start(): BlockStore {
    const { ipfs, state, operations, clock } = this
    const workers = new Workers({ clock, logger: new MemoryLogger() }).group()
    this.#workers = workers
    this.holds = new FakeHolds()
    const store = new BlockStore({
      holds: this.holds,
      workers,
      reader: {
        forPinning: () => ({
          pull: async () => this.supplied.map(({ data }) => data),
          allow: () => 0,
          [Symbol.dispose]() {},
        }),
      },
      self: 'me',
      ipfs: completeFake(ipfs),
      verified: new VerifiedBlocks({ ipfs: completeFake(), clock, logger: new MemoryLogger() }),
      capacity: {
        room: async () => this.room,
        sizes: { stored: () => {} },
        uploads: { admit: (_, __, write) => write(() => {}), recovered: () => {}, end: () => {} },
      },
      ledger: new Ledger(this.ledger),
      state,
      operations,
      throttle: { admit: async () => {} },
      policy: { catchUp: () => (this.hasLeader ? Promise.resolve() : Promise.reject(new Error('no leader'))) },
      isLeaving: () => this.isLeaving,
      clock,
      logger: new MemoryLogger(),
    })
    void workers.start()
    onTestFinished(async () => void (await Promise.all([workers.stop(), store.stop()])))
    return store
  }

  async restart(): Promise<void> {
    await Promise.all([this.#workers?.stop(), this.store.stop()])
    this.operations.removeAllListeners()
    this.store = this.#start()
  }

  commit(pin: Pin): void {
    this.busy.add(pin.cid)
    this.state.pin(pin)
    this.store.apply([{ type: 'pin', index: 1, pin }])
  }

  /** Records a pin without creating it, so that only a lease can protect its blocks. */
  async confirm(cid: CidText): Promise<void> {
    await this.ledger.set(cid, 'held')
    this.busy.delete(cid)
    this.operations.emit('done', cid)
    await settle()
    await this.clock.advance(1_000)
  }

  /** Collects garbage, and returns whether the block is left. `meanwhile` runs after the pinset has caught up. */
  async keeps({ cid }: Pick<Block, 'cid'>, meanwhile?: () => Promise<unknown>): Promise<boolean> {
    await this.store.whenRecovered({})
    using _ = this.holds.beginCollection({ isExclusive: !completeFake(this.ipfs).collectsConcurrently() })
    using collection = this.store.beginCollection()
    await meanwhile?.()
    await collection.endDueLeases({ endsInterrupted: false })
    if (this.holds.isExclusive) await collection.holdWrites({})
    const leased = await Array.fromAsync(this.holds.list())
    const kept = new Set(leased.map(({ root }) => keyOf(parseCid(root))))
    const spared = [...this.node.stored].filter(([key]) => kept.has(key))
    this.node.collect()
    for (const [key, data] of spared) this.node.stored.set(key, data)
    return this.node.has(cid)
  }
}

describe.each([
  ['a node that may collect unasked', {}],
  [
    'a node that removes only temporary pins',
    {
      keepsPins: true,
      canKeepBlocks: false,
      unpin: () => Promise.reject(new Error('disabled')),
      unpinTemporary: FakeIpfs.prototype.unpin,
    },
  ],
  ['an embedded node', { isEmbedded: true }],
  ['an embedded node with unpin_disable', { isEmbedded: true, keepsPins: true }],
])('with %s, a lease', (_, kind) => {
  describe.each<[string, (store: BlockStore) => Promise<unknown>]>([
    ['a stream', (store) => store.storeStream(stream([one]))],
    [
      'a small upload',
      async (store) => {
        await store.storeAll({ upload: 'u', blocks: [one] })
        await store.endUpload({ upload: 'u', roots: [one.cid] })
      },
    ],
    [
      'a large upload',
      async (store) => {
        await store.beginUpload(plainTerms('u'))
        await store.storeBatch(batch('u', [one, two, three]))
        await store.endUpload({ upload: 'u', roots: [one.cid] })
      },
    ],
  ])('of %s', (_, send) => {
    it('lasts until its root is pinned, and leaves nothing behind', async () => {
      const peer = new Peer(kind)
      await send(peer.store)
      expect(await peer.keeps(one)).toBe(true)
      peer.commit(pinOf(one.cid))
      await peer.clock.advance(2 * RUNS_OUT_MS)
      expect(await peer.keeps(one)).toBe(true)
      await peer.confirm(one.cid)
      expect([peer.ipfs.pinned.size, ...peer.ledger.marks.keys()]).toEqual([0, one.cid])
      expect(await peer.keeps(one)).toBe(false)
    })

    it('ends after a minute without a pin, but not during a collection that may have missed the pin', async () => {
      const peer = new Peer(kind)
      await send(peer.store)
      expect(await peer.keeps(one, () => peer.clock.advance(RUNS_OUT_MS))).toBe(true)
      expect(await peer.keeps(one)).toBe(false)
    })

    it('outlasts a restart by a minute, and until the local content is pinned', async () => {
      const peer = new Peer(kind)
      await send(peer.store)
      await peer.restart()
      expect(await peer.keeps(one)).toBe(true)
      peer.operations.mayPinLocalContent = true
      await peer.clock.advance(RUNS_OUT_MS)
      expect(await peer.keeps(one)).toBe(true)
      peer.operations.mayPinLocalContent = false
      await peer.clock.advance(RUNS_OUT_MS)
      expect([peer.ipfs.pinned.size, peer.ledger.marks.size]).toEqual([0, 0])
    })
  })

  it('of an upload that can be resumed outlasts a restart, until its day is over', async () => {
    const peer = new Peer(kind)
    await peer.store.beginUpload({ ...plainTerms('u'), key: '/k' })
    await peer.store.storeBatch(batch('u', [one]))
    await peer.restart()
    await settle()
    await peer.clock.advance(2 * RUNS_OUT_MS)
    expect(await peer.keeps(one)).toBe(true)
    await expect(peer.store.storeBatch(batch('u', [two]))).rejects.toThrow('has restarted')
    vi.spyOn(peer.clock, 'monotonic').mockReturnValue(peer.clock.monotonic() + LEASE_MS)
    expect(await peer.keeps(one)).toBe(false)
  })

  it.each([false, true])('of such an upload lasts a day whatever the clock does (restart: %s)', async (restarts) => {
    const peer = new Peer(kind)
    const start = peer.clock.now()
    const wall = vi.spyOn(peer.clock, 'now').mockReturnValue(start + 365 * LEASE_MS)
    await peer.store.beginUpload({ ...plainTerms('u'), key: '/k' })
    await peer.store.storeBatch(batch('u', [one]))
    wall.mockReturnValue(start)
    if (restarts) await peer.restart()
    await settle()
    await peer.clock.advance(2 * RUNS_OUT_MS)
    wall.mockReturnValue(start + 700 * LEASE_MS)
    expect(await peer.keeps(one)).toBe(true)
    wall.mockReturnValue(start + LEASE_MS)
    vi.spyOn(peer.clock, 'monotonic').mockReturnValue(start + 2 * RUNS_OUT_MS + LEASE_MS)
    expect(await peer.keeps(one)).toBe(false)
  })
})

describe('a lease', () => {
  it.each([
    ['a temporary pin', { 'ipfs-cluster-add': 'id' }, false],
    ['a plain upload', { 'ipfs-cluster-upload': 'u', key: '', expires: 9e15, bytes: 1, bytesMax: 9, number: 0 }, false],
    [
      'an incremental upload',
      { 'ipfs-cluster-upload': 'u', key: '/k', expires: 9e15, bytes: 1, bytesMax: 9, number: 0 },
      true,
    ],
  ])('is recovered from the node that 1.1.0 wrote for %s', async (_, fields, stays) => {
    const peer = new Peer()
    const data = dagCbor.encode({ ...fields, links: [CID.parse(one.cid)] })
    const cid = CID.createV1(dagCbor.code, await sha256.digest(data)).toString()
    await peer.ipfs.blockPut(stream([one, { cid, data }]))
    await peer.ipfs.pin(pinOf(cid))
    await peer.ledger.set(cid, 'adding')
    await peer.restart()
    expect(await peer.keeps(one)).toBe(true)
    await peer.clock.advance(RUNS_OUT_MS)
    expect(peer.ipfs.pinned.has(cid)).toBe(stays)
  })

  it.each([
    ['direct', { maxDepth: 0 }],
    ['allocated elsewhere', { allocations: ['other'] }],
  ])('is not ended by a pin that is %s', async (_, options) => {
    const peer = new Peer()
    const { root, blocks } = tree('content')
    await peer.store.storeAll({ upload: 'u', blocks })
    peer.commit({ ...pinOf(root), ...options })
    await peer.store.endUpload({ upload: 'u', roots: [root] })
    await peer.confirm(root)
    expect(await peer.keeps({ cid: root })).toBe(true)
  })

  it.each([
    ['lacks its pin', false],
    ['has an earlier pin of its root', true],
  ])('lasts while this peer is cut off from the leader, and %s', async (_, wasPinned) => {
    const peer = new Peer()
    if (wasPinned) peer.commit(pinOf(one.cid))
    await peer.confirm(one.cid)
    peer.hasLeader = false
    await peer.store.storeAll({ upload: 'u', blocks: [one] })
    await peer.store.endUpload({ upload: 'u', roots: [one.cid] })
    await peer.clock.advance(2 * RUNS_OUT_MS)
    expect(peer.ipfs.pinned.size).toBe(1)
    peer.hasLeader = true
    await peer.clock.advance(10_000)
    expect(peer.ipfs.pinned.size).toBe(0)
  })

  it('of an interrupted attempt is not given up while the upload is being resumed', async () => {
    const { store, ipfs, clock } = new Peer()
    await store.beginUpload({ ...plainTerms('first'), key: '/k' })
    await store.storeBatch(batch('first', [one]))
    await clock.advance(RUNS_OUT_MS)
    await store.beginUpload({ ...plainTerms('second'), key: '/k' })
    using collection = store.beginCollection()
    await collection.endDueLeases({ endsInterrupted: true })
    expect(ipfs.pinned.size).toBe(1)
  })

  it('is renewed by an empty batch, and its sender learns when it has run out', async () => {
    const { store, clock } = new Peer()
    await store.storeAll({ upload: 'u', blocks: [one] })
    for (let i = 0; i < 3; i++) await clock.advance(50_000).then(() => store.storeBatch(batch('u', [])))
    await clock.advance(RUNS_OUT_MS)
    expect(await store.endUpload({ upload: 'u', roots: [one.cid] })).toBe(false)
  })

  it('is unpinned once IPFS is back, and again if a cancelled write has pinned it late', async () => {
    const { store, ipfs, ledger, clock } = new Peer()
    const pin = vi.spyOn(ipfs, 'pin').mockRejectedValueOnce(new Error('cancelled'))
    vi.spyOn(ipfs, 'unpin').mockRejectedValueOnce(new Error('unreachable'))
    await expect(store.storeAll({ upload: 'u', blocks: [one] })).rejects.toThrow('cancelled')
    await clock.advance(10_000)
    await ipfs.pin(pin.mock.calls[0]?.[0] as Pin)
    await clock.advance(RUNS_OUT_MS)
    expect([ipfs.pinned.size, ledger.marks.size]).toEqual([0, 0])
  })

  it("keeps a connector's node until its request has ended", async () => {
    const { store, ledger, clock } = new Peer()
    const request = Promise.withResolvers<void>()
    await store.leaseNodes([{ cid: one.cid, links: [] }], request.promise)
    await clock.advance(RUNS_OUT_MS)
    expect(ledger.marks.size).toBe(1)
    request.resolve()
    await settle()
    expect(ledger.marks.size).toBe(0)
  })
})

describe('a nearly full peer', () => {
  const { root, blocks, leaves } = tree('night')
  async function complete(peer: Peer, stored: readonly Block[]): Promise<boolean> {
    await peer.ipfs.blockPut(stream(stored))
    await peer.store.beginUpload(plainTerms('u'))
    return peer.store.completeDags({ upload: 'u', roots: [root], bytesMax: Number.MAX_SAFE_INTEGER })
  }

  it('completes and leases an upload whose blocks it has', async () => {
    const peer = Object.assign(new Peer(), { room: 10 })
    expect([await complete(peer, blocks), await peer.keeps(leaves[0] ?? one)]).toEqual([true, true])
  })

  it('does not let IPFS fetch the others, which nothing would count', async () => {
    const [peer, other] = [Object.assign(new Peer(), { room: 1e6 }), new Peer()]
    await other.ipfs.blockPut(stream(blocks))
    peer.node.connectTo([other.node])
    expect([await complete(peer, blocks.slice(1)), peer.node.fetchedBytes]).toEqual([false, 0])
  })

  it.each([
    [24, true],
    [23, false],
  ])('pulls 12 missing bytes from the members if it has room for %i: %s', async (room, isComplete) => {
    const peer = Object.assign(new Peer(), { room, supplied: leaves.slice(0, 1) })
    const { pin } = peer.ipfs
    vi.spyOn(peer.ipfs, 'pin').mockImplementation(async (node, options) => {
      const run = await options?.members?.pull([], { bytesMax: 0, isNeeded: true })
      if (run?.length) await peer.ipfs.blockPut(stream(peer.supplied))
      return pin(node, options)
    })
    await peer.restart()
    expect(await complete(peer, blocks.slice(1))).toBe(isComplete)
  })
})

describe('a collection', () => {
  it('waits neither for a stalled stream nor for a stalled batch, and keeps what they have stored', async () => {
    const peer = new Peer()
    async function* stalled<T>(values: AsyncIterable<T>) {
      yield* values
      await never
    }
    void peer.store.storeStream(stalled(stream(files(BATCH_BLOCKS + 1))))
    await peer.store.beginUpload(plainTerms('u'))
    void peer.store.storeBatch(stalled(batch('u', [two])))
    await settle()
    await peer.clock.advance(2 * RUNS_OUT_MS)
    expect(await peer.keeps(one)).toBe(true)
  })

  it('interrupts a fetch, which goes on after it', async () => {
    const peer = new Peer()
    await peer.store.beginUpload(plainTerms('u'))
    const completing = peer.store.completeDags({ upload: 'u', roots: [one.cid], bytesMax: 1_000 })
    await settle()
    const other = new Peer()
    await other.ipfs.blockPut(stream([one]))
    peer.node.connectTo([other.node])
    await peer.keeps(one)
    expect([await completing, await peer.keeps(one)]).toEqual([true, true])
  })

  it('does not come between a write and its pin', async () => {
    const peer = new Peer()
    const { pin } = peer.ipfs
    const slow = Promise.withResolvers<void>()
    const spy = vi.spyOn(peer.ipfs, 'pin').mockImplementationOnce((...args) => slow.promise.then(() => pin(...args)))
    void peer.store.storeAll({ upload: 'u', blocks: [one] })
    while (spy.mock.calls.length === 0) await settle()
    const keeps = peer.keeps(one)
    await settle()
    slow.resolve()
    expect(await keeps).toBe(true)
  })

  it('holds back writes until it has ended', async () => {
    const { store, holds } = new Peer()
    const running = holds.beginCollection({ isExclusive: true })
    const collection = store.beginCollection()
    await collection.holdWrites({})
    const ended = vi.fn()
    void store.storeAll({ upload: 'u', blocks: [one] }).then(ended)
    await settle()
    expect(ended).not.toHaveBeenCalled()
    for (const each of [collection, running]) each[Symbol.dispose]()
    await settle()
    expect(ended).toHaveBeenCalledOnce()
  })

  it('makes a batch fail that leaves out a block which it has removed since the query', async () => {
    const peer = new Peer({ keepsPins: true })
    await peer.ipfs.blockPut(stream([one]))
    await peer.store.beginUpload(plainTerms('u'))
    await peer.store.missingBlocks(refsOf([one, two]))
    await peer.keeps(one)
    await expect(peer.store.storeBatch(batch('u', [one, two], [two]))).rejects.toMatchObject({
      code: 'CONTENT_NOT_HERE',
    })
  })

  it('is refused at once during an upload if IPFS can neither unpin nor keep blocks', async () => {
    const peer = new Peer({ keepsPins: true, canKeepBlocks: false })
    await peer.store.beginUpload({ ...plainTerms('u'), key: '/k' })
    await peer.store.storeBatch(batch('u', [one]))
    await expect(peer.keeps(one)).rejects.toMatchObject({ code: 'GC_MUST_WAIT' })
    await peer.store.storeBatch(batch('u', [two]))
    await peer.clock.advance(RUNS_OUT_MS)
    expect([await peer.keeps(one), peer.ipfs.pinned.size]).toEqual([false, 0])
  })
})

describe('small uploads', () => {
  const statusesOf = async (calls: readonly Promise<void>[]) =>
    (await Promise.allSettled(calls)).map(({ status }) => status)
  const send = ({ store }: Peer, block: Block, options = {}) =>
    store.storeAll({ upload: block.cid, blocks: [block] }, options)

  it('leave no block of their lease in IPFS, one after another', async () => {
    const peer = new Peer()
    for (const block of [one, two]) await peer.store.storeAll({ upload: block.cid, blocks: [three, block] })
    expect([...peer.ipfs.pinned.keys()].map((cid) => isIdentity(parseCid(cid)))).toEqual([true, true])
  })

  it('share a write and a node in bounded groups, until the last of them has ended', async () => {
    const peer = new Peer()
    await Promise.all(files(100).map((block) => send(peer, block)))
    expect(peer.ipfs.pinned.size).toBe(2)
    for (const { cid } of files(100)) if (cid !== two.cid) await peer.store.endUpload({ upload: cid, roots: [] })
    expect([await peer.keeps(two), peer.ipfs.pinned.size]).toEqual([true, 1])
  })

  it('share the next write if they arrive during one', async () => {
    const [peer, written] = [new Peer(), Promise.withResolvers<void>()]
    const { blockPut } = peer.ipfs
    const puts = vi.spyOn(peer.ipfs, 'blockPut').mockImplementationOnce(async (...args) => {
      await written.promise
      await blockPut(...args)
    })
    const sent: Promise<void>[] = []
    for (const block of [one, two, three]) {
      sent.push(send(peer, block))
      await settle()
    }
    written.resolve()
    await Promise.all(sent)
    expect(puts).toHaveBeenCalledTimes(2)
    expect([await peer.keeps(one), await peer.keeps(two), await peer.keeps(three)]).toEqual([true, true, true])
  })

  it('fail alone', async () => {
    const peer = new Peer()
    const { blockPut } = peer.ipfs
    vi.spyOn(peer.ipfs, 'blockPut').mockImplementation(async (source) => {
      const blocks = await Array.fromAsync(source)
      if (blocks.includes(two)) throw new Error('rejected')
      await blockPut(stream(blocks))
    })
    const sent = [one, two, three].map((block) => send(peer, block))
    expect(await statusesOf(sent)).toEqual(['fulfilled', 'rejected', 'fulfilled'])
    expect(await peer.keeps(three)).toBe(true)
  })

  it('wait only a second for a write that hangs, and are cancelled alone', async () => {
    const peer = new Peer()
    vi.spyOn(peer.ipfs, 'blockPut').mockImplementationOnce((_, options) => unlessAborted(never, options?.signal))
    const [hanging, cancelled] = [new AbortController(), new AbortController()]
    const first = statusesOf([send(peer, one, hanging)])
    await vi.waitFor(() => expect(peer.ipfs.blockPut).toHaveBeenCalled(), { interval: 1 })
    const { pin } = peer.ipfs
    vi.spyOn(peer.ipfs, 'pin').mockImplementationOnce((...args) => {
      cancelled.abort()
      return pin(...args)
    })
    const next = statusesOf([send(peer, two, cancelled), send(peer, three)])
    await peer.clock.advance(1_000)
    expect(await next).toEqual(['rejected', 'fulfilled'])
    hanging.abort()
    expect([await first, await peer.keeps(three)]).toEqual([['rejected'], true])
  })
})

describe.each([{}, { isEmbedded: true, keepsPins: true }])('a batch whose sender stalls (%o)', (kind) => {
  /** Sends `one`, and `two` once the result is resolved. `three` is omitted. */
  async function stalled() {
    const [peer, rest] = [new Peer(kind), Promise.withResolvers<void>()]
    const { blockPut } = peer.ipfs
    // Only such a connector gets the blocks as they arrive.
    peer.ipfs.blockPut = Object.assign(blockPut, { keepsNoBytes: true })
    async function* blocks() {
      yield one
      await rest.promise
      yield two
    }
    await peer.store.storeAll({ upload: 'earlier', blocks: [three] })
    await peer.store.beginUpload(plainTerms('u'))
    const storing = peer.store.storeBatch(batch('u', [one, two, three], blocks()))
    await settle()
    return { peer, rest, storing }
  }

  it('has its first blocks written, lets a collection pass at once, and ends with all blocks leased', async () => {
    const { peer, rest, storing } = await stalled()
    expect(peer.node.has(one.cid)).toBe(true)
    expect(await peer.keeps(one)).toBe(true)
    rest.resolve()
    await storing
    await peer.store.endUpload({ upload: 'earlier', roots: [] })
    expect([await peer.keeps(one), await peer.keeps(two), await peer.keeps(three)]).toEqual([true, true, true])
  })

  it('ends its write after a second, and takes one more for the rest', async () => {
    const { peer, rest, storing } = await stalled()
    expect(peer.ledger.marks.size).toBe(1)
    await peer.clock.advance(1_000)
    await settle()
    expect(peer.ledger.marks.size).toBe(2)
    await peer.clock.advance(10_000)
    rest.resolve()
    await storing
    expect(peer.ledger.marks.size).toBe(3)
  })

  it('fails with its stream, and leases what has arrived', async () => {
    const { peer, rest, storing } = await stalled()
    rest.reject(new Error('reset'))
    await expect(storing).rejects.toThrow('reset')
    expect(await peer.keeps(one)).toBe(true)
  })

  it('fails if a collection has meanwhile removed a block that it leaves out', async () => {
    const { peer, rest, storing } = await stalled()
    await peer.store.endUpload({ upload: 'earlier', roots: [] })
    expect(await peer.keeps(three)).toBe(false)
    rest.resolve()
    await expect(storing).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
  })
})

it("neither calls a user's connector nor throws while that reads a batch", async () => {
  const { store, ipfs } = new Peer()
  const put = vi.spyOn(ipfs, 'blockPut')
  await store.beginUpload(plainTerms('u'))
  await expect(store.storeBatch(batch('u', [one, two], [one]))).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
  expect(put).not.toHaveBeenCalled()
})

describe('blocks that their owner frees', () => {
  const large = Array.from({ length: 40 }, (_, i) => rawBlock(`${i}`.padEnd(256 * 1024)))
  const sizesOf = (buffers: readonly Uint8Array[]) => new Set(buffers.map(({ length }) => length))

  it('stay whole in a connector that keeps them, also in place of a corrupt copy', async () => {
    const { store, node } = new Peer()
    const [batched, buffers] = [large.slice(0, 4), []]
    for (const { cid, data } of large.slice(3, 5)) node.stored.set(keyOf(parseCid(cid)), new Uint8Array(data.length))
    await store.beginUpload(plainTerms('u'))
    await store.storeBatch(batch('u', batched, releasing(batched, buffers)))
    await store.storeStream(releasing(large.slice(4), buffers))
    expect(sizesOf(buffers)).toEqual(new Set([0]))
    expect(large.filter(({ cid }) => !node.has(cid)).length).toBe(0)
  })

  it('do not fail the write that their aborted upload shares with another', async () => {
    const { store, node, ledger } = new Peer()
    const data = allocateBuffer(100_000).fill(' ')
    const [{ cid }, aborted] = [rawBlock(data.toString()), new AbortController()]
    const first = store.storeAll({ upload: 'a', blocks: [{ cid, data }] }, aborted).catch(() => releaseBuffer(data))
    const set = vi.spyOn(ledger, 'set').mockImplementationOnce(() => {
      aborted.abort()
      return first
    })
    await store.storeAll({ upload: 'b', blocks: [one] })
    expect([set.mock.calls.length, node.has(cid), node.has(one.cid), data.length]).toEqual([1, true, true, 0])
  })
})

it('says that IPFS has taken a batch only once it has all blocks, also those of a slow sender', async () => {
  const { store, node, clock } = new Peer()
  const rest = Promise.withResolvers<void>()
  async function* slowly() {
    yield one
    await rest.promise
    yield two
  }
  const onTaken = vi.fn()
  await store.beginUpload(plainTerms('u'))
  const storing = store.storeBatch(batch('u', [one, two], slowly()), { onTaken })
  await settle()
  await clock.advance(2_000)
  expect([node.has(one.cid), onTaken.mock.calls.length]).toEqual([true, 0])
  rest.resolve()
  await storing
  expect([node.has(two.cid), onTaken.mock.calls.length]).toEqual([true, 1])
})

it('replaces a corrupt copy of a block that is sent without a query', async () => {
  const { store, node } = new Peer()
  for (const { cid, data } of [one, two]) node.stored.set(keyOf(parseCid(cid)), new Uint8Array(data.length))
  await store.storeStream(stream([one]))
  await store.beginUpload(plainTerms('u'))
  await store.storeBatch(batch('u', [two]))
  expect([node.has(one.cid), node.has(two.cid)]).toEqual([true, true])
})

it('refuses an empty stream, and a batch with other blocks than its header', async () => {
  const { store } = new Peer()
  await expect(store.storeStream(stream([]))).rejects.toThrow('no blocks')
  await store.beginUpload(plainTerms('u'))
  await expect(store.storeBatch(batch('u', [one], [one, two]))).rejects.toMatchObject({ code: 'BAD_REQUEST' })
  for (const sent of [two, { cid: one.cid, data: new Uint8Array(100) }])
    await expect(store.storeBatch(batch('u', [one], [sent]))).rejects.toThrow('not among the 1 of its header')
})

it('a leaving peer begins no upload, awaits the pins of the others, and gives up those that have stalled', async () => {
  const peer = new Peer()
  const { store } = peer
  await store.beginUpload(plainTerms('stalled'))
  await peer.clock.advance(RUNS_OUT_MS)
  await store.storeStream(stream([one]))
  peer.isLeaving = true
  await expect(store.storeAll({ upload: 'new', blocks: [two] })).rejects.toThrow('is leaving')
  expect(await store.uploadsFinished({})).toBe(false)
  peer.commit(pinOf(one.cid))
  expect(await store.uploadsFinished({})).toBe(true)
  expect(await store.endUpload({ upload: 'stalled', roots: [two.cid] })).toBe(false)
})

it('looks up the pin of an upload equally often, however many uploads follow before IPFS pins it', async () => {
  const peer = new Peer()
  const lookups = vi.spyOn(peer.state, 'get')
  const blocks = files(20)
  for (const block of blocks) {
    await peer.store.storeAll({ upload: block.cid, blocks: [block] })
    peer.commit(pinOf(block.cid))
    await peer.store.endUpload({ upload: block.cid, roots: [block.cid] })
    await peer.clock.advance(1_000)
  }
  expect(new Set(blocks.map(({ cid }) => lookups.mock.calls.filter(([each]) => each === cid).length))).toEqual(
    new Set([2]),
  )
  expect(await peer.keeps(one)).toBe(true)
  await peer.confirm(one.cid)
  expect(await peer.keeps(one)).toBe(false)
})
