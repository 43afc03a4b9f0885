import { keyOf } from '@cluster/connector-kit'
import {
  type AddOptions,
  ClusterError,
  type Denylist,
  nanosOf,
  type Pin,
  PinKey,
  PinType,
  pinOf,
  storedPinJson,
  withRequesters,
} from '@cluster/interface'
import type { PeerClient } from '@cluster/peer-kit/rpc'
// The peers import this on the first lookup, which must not take virtual time.
import { BlockIndex } from '@cluster/publishing/harness'
import { blocks, DagIpfs, directory, file as fileOf, leaf, put } from '@cluster/replica/harness'
import { NOT_FOUND } from '@cluster/rpc'
import { pause } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import { addOptions, collect, file, settle, upload } from '@cluster/testkit'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { World } from '../support/world.ts'

const [a, b] = [leaf('a'), leaf('b')]
const folder = directory(['a', a], ['b', b])
const root = directory(['folder', folder])
const DAG = [root, folder, a, b]
const stranger = leaf('unknown')
const asRaw = ({ multihash }: CID) => CID.createV1(0x55, multihash)
const bytesOf = (cid: CID) => Buffer.from(blocks.get(`${cid}`) ?? '')

const notFound = { code: 'CONTENT_NOT_FOUND' }
const unavailable = { code: 'CONTENT_UNAVAILABLE' }

/** Four peers. The tests read through the first, which holds nothing unless they say so. */
async function setUp(isLeaderless: boolean) {
  const calls: string[] = []
  /** The methods that a peer, by index, does not have. */
  const lacking = new Map<number, RegExp>()
  const tap = (client: PeerClient): PeerClient => ({
    ...client,
    async call(peer, name, arg, options) {
      const index = world.members.indexOf(peer)
      if (/PullBlocks|BlockGet|BlockOwners/.test(name)) calls.push(`${name} ${index}`)
      if (lacking.get(index)?.test(name)) throw new ClusterError('RPC_FAILED', { why: `${NOT_FOUND} method` })
      return client.call(peer, name, arg, options)
    },
  })
  const world: World = await World.start(4, {}, [], { isLeaderless, tap })
  onTestFinished(() => world.stop())
  const nodes = [0, 1, 2, 3].map((index) => new DagIpfs(world.peer(index).ipfs))
  const node = (index: number) => nodes[index] as DagIpfs
  const source = world.first.deps.publishing.gatewaySource
  let elapsedMs = 0
  /** Advances the clock in small steps, since the index needs turns of the event loop. */
  const run = async <T>(work: Promise<T>): Promise<T> => {
    let isOver = false
    const end = () => (isOver = true)
    work.then(end, end)
    await settle()
    for (elapsedMs = 0; !isOver && elapsedMs < 20_000; elapsedMs += 5) await world.clock.advance(5)
    return isOver ? work : Promise.reject(new Error('no result'))
  }
  const store = (holders: readonly number[], cids: readonly CID[]) => {
    for (const holder of holders) for (const cid of cids) node(holder).stored.set(keyOf(cid), bytesOf(cid))
  }
  const write = async (pin: Pin) => {
    await world.peer(1).deps.consensus.logPin(pin)
    await settle()
  }
  return {
    world,
    source,
    node,
    calls,
    lacking,
    run,
    store,
    write,
    elapsedMs: () => elapsedMs,
    async pin(holders: readonly number[], options: Partial<Pin> = {}, cids = DAG) {
      store(holders, cids)
      const allocations = holders.map((index) => world.peer(index).id)
      const factors = { replicationFactorMin: 1, replicationFactorMax: holders.length }
      await write({ ...pinOf(`${cids[0]}`, { ...factors, ...options }), allocations, ...options })
    },
    unpin: (cid: CID) => world.peer(1).deps.consensus.logUnpin(pinOf(`${cid}`)),
    get: (from: CID | string, cid = from, options = {}) =>
      run(source.open(`${from}`, options).then(async (read) => Buffer.from(await read(`${cid}`)))),
  }
}

describe.each([
  ['raft', false],
  ['crdt', true],
])('in %s mode', (_, isLeaderless) => {
  describe('a gateway serves', () => {
    it('a pin of other peers in each form of its CID, without storing it or looking it up', async () => {
      const { pin, get, node, calls } = await setUp(isLeaderless)
      await pin([1], {}, DAG)
      for (const form of [root, root.toV0(), asRaw(root)]) expect(await get(form)).toEqual(bytesOf(root))
      expect(await get(root.toV0(), a)).toEqual(bytesOf(a))
      expect(node(0).stored.size).toBe(0)
      expect(new Set(calls)).toEqual(new Set(['IPFSConnector.PullBlocks 1']))
    })

    it('a file that only has the name of a backup, even without its first chunk', async () => {
      const { pin, get } = await setUp(isLeaderless)
      const partial = fileOf(1, a, b)
      await pin([1], { name: 'pins-20260101T000000Z.backup' }, [partial, b])
      for (const cid of [partial, b]) expect(await get(partial, cid)).toEqual(bytesOf(cid))
    })

    it('a block inside a pin whose root it has never read, also of a later pin', async () => {
      const { pin, get } = await setUp(isLeaderless)
      await pin([2])
      expect(await get(b)).toEqual(bytesOf(b))
      expect(await get(folder.toV0(), a)).toEqual(bytesOf(a))
      await expect(get(stranger)).rejects.toMatchObject(notFound)
      await pin([3], {}, [directory(['new', stranger]), stranger])
      expect(await get(stranger)).toEqual(bytesOf(stranger))
    })

    it('block by block from members that cannot be asked for owners', async () => {
      const { pin, get, lacking } = await setUp(isLeaderless)
      lacking.set(2, /BlockOwners/)
      await pin([2])
      await expect(get(b)).rejects.toMatchObject(notFound)
      for (const cid of DAG) expect(await get(asRaw(cid))).toEqual(bytesOf(cid))
    })

    it('the content of a wrapper, and an inline block of a pin', async () => {
      const { store, write, get, world } = await setUp(isLeaderless)
      const inline = CID.createV1(0x55, identity.digest(Buffer.from('inline')))
      const wrapper = CID.createV1(dagCbor.code, identity.digest(dagCbor.encode([root, inline])))
      await expect(get(inline)).rejects.toMatchObject(notFound)
      store([3], DAG)
      await write({ ...pinOf(`${wrapper}`), allocations: [world.peer(3).id] })
      expect(await get(root, a)).toEqual(bytesOf(a))
      expect(`${await get(inline)}`).toBe('inline')
    })

    it('the blocks that members have of an incomplete pin, and fails at once at the others', async () => {
      const { pin, get, store, elapsedMs, world } = await setUp(isLeaderless)
      await pin([1], {}, [root])
      await expect(get(root, folder)).rejects.toMatchObject(unavailable)
      expect(elapsedMs()).toBe(0)
      await expect(get(a)).rejects.toMatchObject(notFound)
      store([1], [folder, a])
      await world.clock.advance(3_000)
      expect(await get(a)).toEqual(bytesOf(a))
      await expect(get(b)).rejects.toMatchObject(unavailable)
    })

    it('a block of a removed pin that another pin includes, even to an open reader', async () => {
      const { pin, unpin, source, run } = await setUp(isLeaderless)
      await pin([1], {}, [folder, a, b])
      await pin([2])
      const read = await source.open(`${folder}`)
      await unpin(folder)
      expect(await run(read(`${a}`))).toEqual(bytesOf(a))
    })

    it('without a leader, while all other peers are down', async () => {
      const { pin, get, world } = await setUp(isLeaderless)
      await pin([0, 1])
      world.hasLeader = false
      for (const index of [1, 2, 3]) world.crash(index)
      expect(await get(b)).toEqual(bytesOf(b))
    })

    it('a pin that it has not applied yet, as soon as it has', async () => {
      const { pin, get, world, source, run } = await setUp(isLeaderless)
      await expect(get(stranger)).rejects.toMatchObject(notFound)
      world.lagging.set(world.first.id, [])
      await pin([1])
      if (isLeaderless) world.clock.schedule(100, () => world.sync(world.first.id))
      await expect(run(source.open(`${root}`))).resolves.toBeTypeOf('function')
    })
  })

  describe('a gateway does not serve', () => {
    it('blocks that IPFS has for another reason', async () => {
      const { pin, store, get } = await setUp(isLeaderless)
      await pin([1])
      store([0, 1], [stranger])
      await expect(get(stranger)).rejects.toMatchObject(notFound)
    })

    it('anything of a pin from the moment of its removal, whatever is cached', async () => {
      const { pin, unpin, get, source } = await setUp(isLeaderless)
      await pin([1])
      for (const cid of DAG.toReversed()) await get(cid)
      const read = await source.open(`${root}`)
      await unpin(root)
      for (const cid of DAG) await expect(get(cid)).rejects.toMatchObject(notFound)
      await expect(read(`${a}`)).rejects.toMatchObject(notFound)
    })

    it('an expired pin that is still in the pinset', async () => {
      const { pin, get, world } = await setUp(isLeaderless)
      await pin([1], { expireAt: nanosOf(world.clock.now() + 5_000) })
      await get(a)
      await world.clock.advance(5_000)
      expect(world.first.state.pins.size).toBe(1)
      for (const cid of [root, a]) await expect(get(cid)).rejects.toMatchObject(notFound)
    })

    it('the children of a pin that is, or has become, direct', async () => {
      const { pin, get } = await setUp(isLeaderless)
      await pin([1])
      for (const cid of DAG) await get(cid)
      await pin([1], { mode: 'direct' })
      expect(await get(root)).toEqual(bytesOf(root))
      await expect(get(root, folder)).rejects.toMatchObject(notFound)
      await expect(get(folder)).rejects.toMatchObject(notFound)
    })

    it('what a pinned block links to under another codec', async () => {
      const { pin, store, get } = await setUp(isLeaderless)
      const disguised = put(0x55, bytesOf(folder))
      await pin([1], {}, [directory(['raw', disguised]), disguised])
      store([1], [a])
      expect(await get(folder)).toEqual(bytesOf(folder))
      await expect(get(folder, a)).rejects.toMatchObject(notFound)
    })

    it('a backup, however it or its chunks are pinned', async () => {
      const { pin, unpin, get, write, world } = await setUp(isLeaderless)
      const text = `${storedPinJson(pinOf(`${a}`))}\n`.repeat(1000)
      const chunks = [leaf(text.slice(0, 70_000)), leaf(text.slice(70_000, 140_000))]
      const backup = fileOf(70_000, ...chunks)
      const wrapper = directory(['a', a], ['backup', backup])
      for (const cid of [backup, backup.toV0(), put(0x55, bytesOf(backup)), wrapper, ...chunks]) {
        await pin([1], { name: 'before-upgrade' }, [cid, backup, ...chunks, a])
        for (const each of [backup, asRaw(backup), ...chunks]) await expect(get(each)).rejects.toMatchObject(notFound)
        await unpin(cid)
      }
      await pin([1], {}, [wrapper])
      await write(withRequesters(world.first.state.pins.get(`${wrapper}`) as Pin, ['alice'], undefined))
      for (const chunk of chunks) await expect(get(wrapper, chunk)).rejects.toMatchObject(notFound)
      expect(await get(wrapper, a)).toEqual(bytesOf(a))
    })
  })

  describe('a gateway that serves only what is published', () => {
    const published = (cid: CID) => ({ metadata: { [PinKey.published]: `${cid}` } })

    async function setUpBlocks() {
      const context = await setUp(isLeaderless)
      const blocked: string[] = []
      const denylist: Denylist = {
        isEmpty: false,
        blocks: (path) => blocked.includes(path),
        blocksBelow: (path) => blocked.some((each) => each.startsWith(`${path}/`)),
      }
      const block = (cid: CID, wanted = cid) =>
        context.run(
          context.source
            .openPublished(`${cid}`, { singleBlock: { denylist } })
            .then(async (read) => Buffer.from(await read(`${wanted}`))),
        )
      return { ...context, blocked, block }
    }

    it('follows a client from the root without a lookup, until the root is unpublished', async () => {
      const { pin, block, calls } = await setUpBlocks()
      await pin([1], published(root))
      for (const cid of [root.toV0(), folder.toV0(), folder, a, b])
        expect(await block(cid)).toEqual(bytesOf(cid.toV1()))
      expect(calls.filter((call) => call.includes('BlockOwners'))).toEqual([])
      await expect(block(folder, a)).rejects.toMatchObject(notFound)
      await pin([1])
      for (const cid of DAG) await expect(block(cid)).rejects.toMatchObject(notFound)
    })

    it('finds a block whose parent it has not served, among many pins that include it', async () => {
      const { pin, block, world } = await setUpBlocks()
      const others = Array.from({ length: 40 }, (_, i) => directory([`${i}`, a]))
      for (const other of others) await pin([1, 2], {}, [other, a])
      await pin([1, 2], {}, [a])
      await pin([1, 2], published(root))
      world.crash(1)
      expect(await block(a)).toEqual(bytesOf(a))
      for (const cid of [stranger, ...others.slice(0, 2)]) await expect(block(cid)).rejects.toMatchObject(notFound)
    })

    it('serves no block of a backup, or behind a node that is published as raw bytes', async () => {
      const { pin, block } = await setUpBlocks()
      const text = `${storedPinJson(pinOf(`${a}`))}\n`.repeat(1000)
      const chunks = [leaf(text.slice(0, 70_000)), leaf(text.slice(70_000, 140_000))]
      const backup = fileOf(70_000, ...chunks)
      const wrapper = directory(['backup', backup])
      const bytes = put(0x55, bytesOf(folder))
      await pin([1], published(wrapper), [wrapper, backup, ...chunks])
      await pin([1], published(bytes), [bytes])
      await pin([1])
      await block(wrapper)
      await block(bytes)
      for (const cid of [backup, ...chunks, folder, a]) await expect(block(cid)).rejects.toMatchObject(notFound)
    })

    it.each([`${root}`, `${root}/folder/a`, `${folder}`])('serves no block behind a takedown of %s', async (path) => {
      const { pin, block, blocked } = await setUpBlocks()
      await pin([1], published(root))
      blocked.push(`/ipfs/${path}`)
      await expect(block(a)).rejects.toMatchObject(notFound)
      blocked.pop()
      await block(a)
      blocked.push(`/ipfs/${path}`)
      await expect(block(a)).rejects.toMatchObject(notFound)

      const other = directory(['same', a])
      await pin([1], published(other), [other, a])
      await block(other)
      expect(await block(a)).toEqual(bytesOf(a))
    })
  })

  describe('a lookup', () => {
    it('of an unknown CID is short while peers are dead or frozen, and reads no block', async () => {
      const { pin, get, world, elapsedMs, calls } = await setUp(isLeaderless)
      await pin([1, 2])
      world.crash(1)
      world.frozen.add(world.peer(2).id)
      await expect(get(stranger)).rejects.toMatchObject(unavailable)
      expect(elapsedMs()).toBeLessThan(2_000)
      await expect(get(a)).rejects.toMatchObject(unavailable)
      expect(elapsedMs()).toBeLessThan(300)
      expect(calls.filter((call) => call.includes('PullBlocks'))).toEqual([])
    })

    it('needs no answer from a silent peer while another has indexed each of its pins', async () => {
      const { pin, get, world } = await setUp(isLeaderless)
      await pin([1, 2])
      world.frozen.add(world.peer(2).id)
      await get(a)
      await expect(get(stranger)).rejects.toMatchObject(notFound)
      await pin([2], {}, [directory(['new', stranger]), stranger])
      await expect(get(stranger)).rejects.toMatchObject(unavailable)
    })

    it('needs the answer of a silent holder while the other is still fetching the pin', async () => {
      const { pin, get, store, world } = await setUp(isLeaderless)
      store([2], DAG)
      await pin([1, 2], {}, [root])
      world.frozen.add(world.peer(2).id)
      for (const cid of [a, b]) await expect(get(cid)).rejects.toMatchObject(unavailable)
    })

    it('needs no answer from a Go peer, also once that is down', async () => {
      const { pin, get, world, lacking } = await setUp(isLeaderless)
      lacking.set(2, /Block/)
      await pin([2])
      await expect(get(stranger)).rejects.toMatchObject(notFound)
      await world.clock.advance(60_000)
      lacking.clear()
      world.crash(2)
      await expect(get(stranger)).rejects.toMatchObject(notFound)
    })

    it('fails with a retryable error while the holder pauses, and succeeds right afterwards', async () => {
      const { pin, get, world } = await setUp(isLeaderless)
      await pin([1])
      world.frozen.add(world.peer(1).id)
      await expect(get(a)).rejects.toMatchObject(unavailable)
      world.frozen.clear()
      expect(await get(a)).toEqual(bytesOf(a))
    })

    it("fails with a retryable error while the peer's own index is slow", async () => {
      const { pin, get } = await setUp(isLeaderless)
      await pin([0])
      using _ = vi.spyOn(BlockIndex.prototype, 'ownersOf').mockReturnValueOnce(new Promise(() => {}))
      await expect(get(a)).rejects.toMatchObject(unavailable)
    })

    it('asks each member once for many requests', async () => {
      const { source, run, get, calls } = await setUp(isLeaderless)
      await run(Promise.allSettled(Array.from({ length: 50 }, () => source.open(`${stranger}`))))
      await expect(get(stranger)).rejects.toMatchObject(notFound)
      expect(calls).toHaveLength(3)
    })

    it('is refused when too many are waiting', async () => {
      const { source, world } = await setUp(isLeaderless)
      world.frozen.add(world.peer(2).id)
      for (let i = 0; i < 1_024; i++) source.open(`${leaf(`${i}`)}`).catch(() => undefined)
      await settle()
      await expect(source.open(`${stranger}`)).rejects.toMatchObject({ code: 'BUSY' })
    })

    it('fails with a retryable error while the holder is indexing', async () => {
      const { pin, get, world } = await setUp(isLeaderless)
      await pin([1])
      const { ipfs } = world.peer(1)
      const { promise, resolve } = Promise.withResolvers<void>()
      const blockGet = ipfs.blockGet.bind(ipfs)
      ipfs.blockGet = (cid, options) => promise.then(() => blockGet(cid, options))
      await expect(get(stranger)).rejects.toMatchObject(notFound)
      await expect(get(a)).rejects.toMatchObject(unavailable)
      resolve()
      expect(await get(a)).toEqual(bytesOf(a))
    })
  })

  describe('a read', () => {
    type Context = Awaited<ReturnType<typeof setUp>>
    it.each<[string, (context: Context, holder: number) => void]>([
      ['is killed', ({ world }, holder) => world.crash(holder)],
      ['freezes', ({ world }, holder) => void world.frozen.add(world.peer(holder).id)],
      ['has lost the block', ({ node }, holder) => void node(holder).stored.delete(keyOf(folder))],
      [
        'sends wrong bytes',
        ({ world }, holder) => vi.spyOn(world.peer(holder).ipfs, 'blockGet').mockResolvedValue(bytesOf(b)),
      ],
    ])('goes on with another replica if a holder %s, and stays there', async (_, fail) => {
      const context = await setUp(isLeaderless)
      const { pin, get, calls, elapsedMs } = context
      await pin([1, 2])
      await get(root)
      const first = Number(calls[0]?.at(-1))
      fail(context, first)
      expect(await get(root, folder)).toEqual(bytesOf(folder))
      expect(elapsedMs()).toBeLessThan(600)
      calls.length = 0
      await get(root, a)
      expect(calls).toEqual([`IPFSConnector.PullBlocks ${3 - first}`])
    })

    it("goes on if the peer's own IPFS hangs, and then avoids it", async () => {
      const { pin, get, world, elapsedMs } = await setUp(isLeaderless)
      await pin([0, 1])
      world.first.ipfs.blockGet = () => new Promise(() => {})
      expect(await get(root)).toEqual(bytesOf(root))
      expect(await get(root, a)).toEqual(bytesOf(a))
      expect(elapsedMs()).toBe(0)
    })

    it("starts the repair of the peer's own corrupt replica, but not of one that it is fetching", async () => {
      const { pin, get, world, node, store } = await setUp(isLeaderless)
      const repair = vi.spyOn(world.first.tracker, 'repair')
      const fetching = directory(['new', stranger])
      store([1], [stranger])
      await pin([0, 1], {}, [fetching])
      await get(fetching, stranger)
      await pin([0, 1])
      node(0).stored.set(keyOf(a), bytesOf(b))
      expect(await get(root, a)).toEqual(bytesOf(a))
      await settle()
      expect(repair.mock.calls).toEqual([[`${root}`]])
    })

    it('uses IPFS only for a pin whose holders cannot be asked', async () => {
      const { pin, get, world, lacking } = await setUp(isLeaderless)
      const searched: string[] = []
      world.first.ipfs.blockGet = async (cid, { isOffline } = {}) => {
        if (isOffline) throw new ClusterError('CONTENT_NOT_HERE', { cid })
        searched.push(cid)
        return cid === `${b}` ? bytesOf(a) : bytesOf(parseCid(cid))
      }
      lacking.set(2, /Block/)
      const incomplete = directory(['lost', stranger])
      await pin([2])
      await pin([1], {}, [incomplete])
      searched.length = 0
      expect(await get(root, a)).toEqual(bytesOf(a))
      await expect(get(root, b)).rejects.toMatchObject(unavailable)
      await expect(get(incomplete, stranger)).rejects.toMatchObject(unavailable)
      expect(searched).toEqual([`${a}`, `${b}`])
    })

    it('with isLocal returns no block of another peer, even a cached one', async () => {
      const { pin, get, store } = await setUp(isLeaderless)
      await pin([1])
      await get(root)
      await expect(get(root, root, { isLocal: true })).rejects.toMatchObject(unavailable)
      store([0], [root])
      expect(await get(root, root, { isLocal: true })).toEqual(bytesOf(root))
    })

    it('is shared, and survives the abort of the request that started it', async () => {
      const { pin, source, calls } = await setUp(isLeaderless)
      await pin([1])
      const read = await source.open(`${root}`)
      const control = new AbortController()
      const [first, second] = [read(`${a}`, control), read(`${a}`)]
      control.abort(new Error('gone'))
      await expect(first).rejects.toThrow('gone')
      expect([await second, Buffer.from(await read(`${a}`))]).toEqual([bytesOf(a), bytesOf(a)])
      expect(calls).toHaveLength(1)
    })

    it('leaves most calls to a peer to others', async () => {
      const { pin, source, calls, world } = await setUp(isLeaderless)
      const leaves = Array.from({ length: 100 }, (_, i) => leaf(`${i}`))
      const wide = directory(...leaves.map((cid, i) => [`${i}`.padStart(2, '0'), cid] as const))
      await pin([1], {}, [wide, ...leaves])
      const read = await source.open(`${wide}`)
      world.frozen.add(world.peer(1).id)
      for (const cid of leaves) read(`${cid}`).catch(() => undefined)
      await settle()
      expect(calls).toHaveLength(16)
    })
  })
})

describe('over a slow link', () => {
  const CHUNK = 256 << 10
  const chunks = Array.from({ length: 48 }, (_, i) => put(0x55, Buffer.alloc(CHUNK, i)))
  const media = directory(...chunks.map((cid, i) => [`${10 + i}`, cid] as const))

  /** The holder sends one block at a time, and a chunk in a second. */
  async function setUpLink() {
    const context = await setUp(false)
    const { world, pin, source } = context
    await pin([1])
    await pin([1], {}, [media, ...chunks])
    const sent: string[] = []
    let freeAt = 0
    world.peer(1).ipfs.blockGet = async (cid) => {
      const [data, now] = [bytesOf(parseCid(cid)), world.clock.monotonic()]
      // The holder also reads the roots for itself, to learn the sizes of its pins.
      if (parseCid(cid).code === 0x55) sent.push(cid)
      freeAt = Math.max(freeAt, now) + (1_000 * data.length) / CHUNK
      await pause(world.clock, freeAt - now)
      return data
    }
    const control = new AbortController()
    const open = (cid: CID) => source.open(`${cid}`, { signal: control.signal, budgetBytes: 1 << 30 })
    return { ...context, sent, control, open }
  }

  it('no read times out behind the others', async () => {
    const { open, world } = await setUpLink()
    const reads = Promise.allSettled(chunks.map(async (cid) => (await open(media))(`${cid}`)))
    await settle()
    await world.clock.advance(50_000)
    expect((await reads).map(({ status }) => status)).not.toContain('rejected')
  })

  it('a page goes first, then the block that a download waits for, and read-ahead ends with its download', async () => {
    const { open, world, run, sent, control } = await setUpLink()
    const [player, page] = [await open(media), await open(root)]
    for (const cid of [media, chunks[0]]) await run(player(`${cid}`))
    for (const cid of chunks.slice(1, -1))
      player.readAhead?.pull([`${cid}`], { bytesMax: CHUNK, isNeeded: false }).catch(() => {})
    await settle()
    sent.length = 0
    await run(Promise.all([player(`${chunks[47]}`), page(`${a}`)]))
    control.abort()
    await world.clock.advance(50_000)
    expect(sent.slice(0, 2)).toEqual([`${a}`, `${chunks[47]}`])
    expect(sent.length).toBeLessThan(5)
  })

  it('all waiting reads fail after one timeout if the holder freezes', async () => {
    const { open, world, run } = await setUpLink()
    world.frozen.add(world.peer(1).id)
    const results = await run(Promise.allSettled(chunks.map(async (cid) => (await open(media))(`${cid}`))))
    expect(results).toMatchObject(chunks.map(() => ({ reason: unavailable })))
  })
})

describe('a download from the REST API', () => {
  it.each([
    ['a pin of another peer', [1], `${root}/folder/a`],
    ['a CID inside such a pin', [1], `${folder}/a`],
    ['a pin whose local replica is corrupt', [0, 1], `${root}/folder/a`],
  ])('reads %s, and has IPFS fetch nothing', async (_, holders, path) => {
    const { pin, world, node, run } = await setUp(false)
    await pin(holders)
    node(0).stored.set(keyOf(a), bytesOf(b))
    const blockGet = vi.spyOn(world.first.ipfs, 'blockGet')
    const { read } = await run(world.first.cluster.fileAt(`/ipfs/${path}`))
    expect(Buffer.concat(await Array.fromAsync(read()))).toEqual(bytesOf(a))
    expect(blockGet.mock.calls.filter(([, options]) => !options?.isOffline)).toEqual([])
  })
})

describe('sharded content', () => {
  const content = Buffer.from(Array.from({ length: 6 }, (_, i) => `${i}`.repeat(1_000)).join(''))
  const chunks = Array.from({ length: 6 }, (_, i) => leaf(`${i}`.repeat(1_000)))
  const SHARDED: Partial<AddOptions> = { shard: true, shardSize: 1_500n, chunker: 'size-1000', rawLeaves: true }

  it('is served from the holders of its shards, and only while its meta pin exists', async () => {
    const { world, get, run, unpin, node } = await setUp(false)
    const options = addOptions({ ...SHARDED, replicationFactorMin: 1, replicationFactorMax: 1 })
    const lines = await run(collect(world.peer(1).cluster.add(upload(file('big', content)), options)))
    const meta = lines.find(({ name }) => name === 'big')?.cid ?? ''
    // Each peer pins the cluster DAG, which the fake nodes do not fetch.
    const dag = keyOf(parseCid(world.first.state.pins.get(meta)?.reference ?? ''))
    for (const index of [0, 2, 3]) node(index).stored.set(dag, node(1).stored.get(dag) as Uint8Array)
    const stored = node(0).stored.size
    expect(await get(chunks[5] as CID)).toEqual(content.subarray(5_000))
    for (const chunk of chunks) expect(await get(meta, chunk)).toEqual(bytesOf(chunk))
    expect(node(0).stored.size).toBe(stored)
    await unpin(parseCid(meta))
    const shards = [...world.first.state.pins.values()].filter(({ type }) => type === PinType.shard)
    expect(shards.length).toBeGreaterThan(5)
    for (const cid of [meta, ...chunks, ...shards.map(({ cid }) => cid)])
      await expect(get(cid)).rejects.toMatchObject(notFound)
  })
})

describe('an untrusted peer', () => {
  it('supplies the blocks of a pin, but is not believed about which blocks those are', async () => {
    const { world, pin, get, calls } = await setUp(true)
    world.untrusted.add(world.peer(2).id)
    await pin([2])
    await expect(get(b)).rejects.toMatchObject(notFound)
    expect(calls).not.toContain('Gateway.BlockOwners 2')
    expect(await get(root, a)).toEqual(bytesOf(a))
  })
})
