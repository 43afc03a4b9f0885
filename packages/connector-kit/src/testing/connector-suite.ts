import {
  type Block,
  type CidText,
  ClusterError,
  type IpfsConnector,
  IpfsPinStatus,
  isClusterError,
  pinOf,
  type ReplicaSource,
} from '@cluster/interface'
// biome-ignore lint/correctness/noUndeclaredDependencies: the project that runs the suite supplies Vitest
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { node, rawBlock, releasing, stream, tree } from './content.ts'

const WAIT = { timeout: 20_000 }

/** Connectors to two IPFS nodes that are not connected to each other yet. */
export interface ConnectorWorld extends AsyncDisposable {
  a: IpfsConnector
  b: IpfsConnector
  /** Flips a bit of a block on `a`'s disk. Omit if the implementation cannot do that. */
  damage?: (cid: CidText) => Promise<void>
}

export interface ConnectorSuiteOptions {
  /** A pin fails after this long without a new block. */
  pinTimeoutMs: number
}

/** The conformance suite for IpfsConnector implementations. `open` is called once for all tests. */
export const connectorSuite = (
  open: (options: ConnectorSuiteOptions) => Promise<ConnectorWorld>,
  { pinTimeoutMs = 2_000 }: Partial<ConnectorSuiteOptions> = {},
): void => {
  let world: ConnectorWorld
  let a: IpfsConnector
  let b: IpfsConnector

  beforeAll(async () => {
    world = await open({ pinTimeoutMs })
    a = world.a
    b = world.b
  })
  afterAll(async () => {
    await world?.[Symbol.asyncDispose]()
  })

  /** Stores a tree with unique blocks in `a`. */
  const put = async (seed: string) => {
    const content = tree(seed)
    await a.blockPut(stream(content.blocks))
    return content
  }
  const failure = async (promise: Promise<unknown>): Promise<ClusterError> => {
    const err = await promise.then(
      () => new Error('expected a failure'),
      (err: unknown) => err,
    )
    expect(err).toBeInstanceOf(ClusterError)
    if (!isClusterError(err)) throw err
    return err
  }
  const listed = async (connector: IpfsConnector) =>
    new Map((await Array.fromAsync(connector.pinLs())).map((p) => [p.cid, p.status]))
  const recursive = (cid: string) => ({ cid, maxDepth: -1 })
  const direct = (cid: string) => ({ cid, maxDepth: 0 })

  describe('identity', () => {
    it('reports its peer id and dialable addresses', async () => {
      const { id, addresses, error } = await a.id()
      expect(error).toBe('')
      expect(addresses.length).toBeGreaterThan(0)
      for (const address of addresses) expect(address.endsWith(`/p2p/${id}`)).toBe(true)
    })

    it('returns configuration values and rejects unknown keys', async () => {
      expect(await a.configKey('Datastore/StorageMax')).toBe('10GB')
      expect(await failure(a.configKey('Datastore/Nothing'))).toMatchObject({ code: 'IPFS_FAILED' })
      expect(await failure(a.configKey(''))).toMatchObject({ code: 'BAD_REQUEST' })
    })
  })

  describe('blocks', () => {
    it('round-trips blocks of any codec and CID version', async () => {
      const leaf = rawBlock('roundtrip')
      const blocks = [leaf, node({ x: leaf }), node({ y: leaf }, 1)]
      await a.blockPut(stream(blocks))
      for (const { cid, data } of blocks) expect([...(await a.blockGet(cid))]).toEqual([...data])
    })

    it('accepts many blocks in one stream', async () => {
      const blocks = Array.from({ length: 500 }, (_, i) => rawBlock(`block ${i} ${'x'.repeat(i * 20)}`))
      await a.blockPut(stream(blocks))
      const last = blocks.at(-1)
      expect((await a.blockGet(last?.cid ?? '')).length).toBe(last?.data.length)
    })

    it.each([
      [3, true],
      [12, true],
      [12, false],
    ])(
      'stores %i large blocks, even if it lets their owner free each at once (pinsLast: %s)',
      async (count, pinsLast) => {
        const blocks = Array.from({ length: count }, (_, i) => rawBlock(`${count} ${pinsLast} ${i}`.padEnd(200_000)))
        const buffers: Uint8Array[] = []
        await a.blockPut('keepsNoBytes' in a.blockPut ? releasing(blocks, buffers) : stream(blocks), { pinsLast })
        for (const { cid, data } of blocks) expect(Buffer.compare(await a.blockGet(cid), data)).toBe(0)
        expect(buffers.filter(({ length }) => length > 0).length).toBe(0)
        await a.unpin(blocks.at(-1)?.cid ?? '')
      },
    )

    it('rejects an empty stream', async () => {
      expect(await failure(a.blockPut(stream([])))).toMatchObject({ code: 'BAD_REQUEST' })
    })

    it('rejects a block that does not match its CID', async () => {
      const wrong = { cid: rawBlock('said').cid, data: rawBlock('sent').data }
      await expect(a.blockPut(stream([rawBlock('fine'), wrong]))).rejects.toBeInstanceOf(ClusterError)
    })

    it('propagates an error from the source', async () => {
      const broken = async function* () {
        yield rawBlock('before the end')
        throw new RangeError('the disk of the uploader is gone')
      }
      await expect(a.blockPut(broken())).rejects.toThrow('the disk of the uploader is gone')
    })

    it('stops waiting for an unavailable block when aborted', async () => {
      const controller = new AbortController()
      const wait = a.blockGet(rawBlock('nobody has this block').cid, { signal: controller.signal })
      controller.abort(new RangeError('not wanted any more'))
      await expect(wait).rejects.toThrow('not wanted any more')
    })

    it('rejects an invalid CID', async () => {
      expect(await failure(a.blockGet('nonsense'))).toMatchObject({ code: 'BAD_REQUEST' })
      expect(await failure(a.pin(pinOf('nonsense')))).toMatchObject({ code: 'BAD_REQUEST' })
      expect(await failure(a.unpin('nonsense'))).toMatchObject({ code: 'BAD_REQUEST' })
    })
  })

  describe('reading back', () => {
    const copiesFrom = (blocks: readonly Block[]): ReplicaSource =>
      async function* (cid) {
        yield new TextEncoder().encode('a copy that is damaged, too')
        for (const block of blocks) if (block.cid === cid) yield block.data
      }

    it('reads all blocks of a pin, or one path from the root to a leaf', async () => {
      const { root, blocks } = await put('read back')
      const bytes = blocks.reduce((sum, { data }) => sum + data.length, 0)
      const whole = { blocks: 4, bytes, repaired: 0, bad: 0, why: '' }
      expect(await a.readBack?.(recursive(root), { isWhole: true })).toMatchObject(whole)
      expect(await a.readBack?.(recursive(root))).toMatchObject({ blocks: 2, bad: 0 })
      expect((await a.readBack?.(recursive(root), {}))?.isPartial).toBe(true)
      expect((await a.readBack?.(direct(root), {}))?.isPartial).toBeUndefined()
      expect(await a.readBack?.(direct(root), { isWhole: true })).toMatchObject({ blocks: 1, bad: 0 })
    })

    it('detects missing blocks and restores them from other replicas', async () => {
      const { root, blocks, leaves } = tree('lost leaves')
      await a.blockPut(stream(blocks.filter((block) => !leaves.slice(1).includes(block))))
      const found = await a.readBack?.(recursive(root), { isWhole: true })
      expect(found).toMatchObject({ blocks: 2, repaired: 0, bad: 2, why: expect.stringContaining('is missing') })
      const copiesOf = copiesFrom(blocks)
      expect(await a.readBack?.(recursive(root), { isWhole: true, copiesOf })).toMatchObject({ repaired: 2, bad: 0 })
      expect(await a.readBack?.(recursive(root), { isWhole: true })).toMatchObject({ blocks: 4, repaired: 0, bad: 0 })
      expect([...(await a.blockGet(leaves[2]?.cid ?? '', { isOffline: true }))]).toEqual([...(leaves[2]?.data ?? [])])
    })

    it('does not fetch a block in offline mode', async () => {
      expect(await failure(a.blockGet(rawBlock('not here').cid, { isOffline: true }))).toMatchObject({
        code: 'CONTENT_NOT_HERE',
      })
    })

    it('replaces corrupt blocks and keeps the pin', async ({ skip }) => {
      const { damage } = world
      if (damage === undefined) return skip('this implementation cannot corrupt a block')
      const { root, blocks, leaves } = await put('damaged')
      await a.pin(pinOf(root))
      for (const cid of [root, leaves[1]?.cid ?? '']) {
        await damage(cid)
        expect(await failure(a.blockGet(cid, { isOffline: true }))).toMatchObject({ code: 'CONTENT_NOT_HERE' })
        const found = await a.readBack?.(recursive(root), { isWhole: true })
        expect(found).toMatchObject({ bad: 1, why: expect.not.stringContaining('missing') })
        const copiesOf = copiesFrom(blocks)
        expect(await a.readBack?.(recursive(root), { isWhole: true, copiesOf })).toMatchObject({ repaired: 1, bad: 0 })
        expect(await a.readBack?.(recursive(root), { isWhole: true })).toMatchObject({ blocks: 4, repaired: 0, bad: 0 })
      }
      expect(await a.pinLsCid(recursive(root))).toBe(IpfsPinStatus.recursive)
    })
  })

  describe('pins', () => {
    it('pins a DAG recursively and reports progress', async () => {
      const { root, leaves } = await put('recursive')
      const reported: (number | undefined)[] = []
      expect(await a.pinLsCid(recursive(root))).toBe(IpfsPinStatus.unpinned)
      await a.pin(pinOf(root), { onProgress: ({ blocks }) => reported.push(blocks) })
      expect(reported.at(-1)).toBe(4)
      expect(await a.pinLsCid(recursive(root))).toBe(IpfsPinStatus.recursive)
      expect(await a.pinLsCid(recursive(leaves[0]?.cid ?? ''))).toBe(IpfsPinStatus.unpinned)
      await a.pin(pinOf(root))
    })

    it('pins a single block directly', async () => {
      const { root } = await put('direct')
      await a.pin(pinOf(root, { mode: 'direct' }))
      expect(await a.pinLsCid(direct(root))).toBe(IpfsPinStatus.direct)
      expect(await a.pinLsCid(recursive(root))).toBe(IpfsPinStatus.unpinned)
    })

    it('upgrades a direct pin to recursive, but does not downgrade a recursive pin', async () => {
      const { root } = await put('mode change')
      await a.pin(pinOf(root, { mode: 'direct' }))
      await a.pin(pinOf(root))
      expect((await listed(a)).get(root)).toBe(IpfsPinStatus.recursive)
      expect(await failure(a.pin(pinOf(root, { mode: 'direct' })))).toMatchObject({ code: 'IPFS_FAILED' })
      expect((await listed(a)).get(root)).toBe(IpfsPinStatus.recursive)
    })

    it('lists direct and recursive pins, but not indirect ones', async () => {
      const one = await put('listed recursive')
      const two = await put('listed direct')
      await a.pin(pinOf(one.root))
      await a.pin(pinOf(two.root, { mode: 'direct' }))
      const pins = await listed(a)
      expect(pins.get(one.root)).toBe(IpfsPinStatus.recursive)
      expect(pins.get(two.root)).toBe(IpfsPinStatus.direct)
      expect(pins.has(one.leaves[0]?.cid ?? '')).toBe(false)
    })

    it('unpins idempotently', async () => {
      const { root, leaves } = await put('unpinned')
      await a.pin(pinOf(root))
      await a.unpin(leaves[0]?.cid ?? '')
      await a.unpin(root)
      await a.unpin(root)
      expect(await a.pinLsCid(recursive(root))).toBe(IpfsPinStatus.unpinned)
    })

    it('updates a pin and keeps the old one', async () => {
      const old = await put('old version')
      const next = await put('new version')
      await a.pin(pinOf(old.root))
      await a.pin(pinOf(next.root, { pinUpdate: old.root }))
      expect(await a.pinLsCid(recursive(next.root))).toBe(IpfsPinStatus.recursive)
      expect(await a.pinLsCid(recursive(old.root))).toBe(IpfsPinStatus.recursive)
    })

    it('falls back to a normal pin when the pin to update does not exist', async () => {
      const next = await put('updates nothing')
      await a.pin(pinOf(next.root, { pinUpdate: rawBlock('was never pinned').cid }))
      expect(await a.pinLsCid(recursive(next.root))).toBe(IpfsPinStatus.recursive)
    })

    it('accepts a CID in any base and lists it in the canonical one', async () => {
      const block = rawBlock('another base')
      await a.blockPut(stream([block]))
      await a.pin(pinOf(block.cid.toUpperCase()))
      expect((await listed(a)).get(block.cid)).toBe(IpfsPinStatus.recursive)
    })
  })

  describe('remote content', () => {
    it('pins local content offline, and fails fast on incomplete content', async () => {
      const { root } = await put('offline')
      await a.pin(pinOf(root), { isOffline: true })
      expect(await a.pinLsCid(recursive(root))).toBe(IpfsPinStatus.recursive)
      const part = tree('offline, in part')
      await failure(a.pin(pinOf(part.root), { isOffline: true }))
      await a.blockPut(stream(part.blocks.filter(({ cid }) => cid === part.root)))
      await failure(a.pin(pinOf(part.root), { isOffline: true }))
      expect(await a.pinLsCid(recursive(part.root))).toBe(IpfsPinStatus.unpinned)
    })

    it('times out on unavailable content without blocking other pins', async () => {
      const missing = rawBlock('nobody has this').cid
      const stuck = failure(a.pin(pinOf(missing)))
      const { root } = await put('goes on')
      await a.pin(pinOf(root))
      expect(await stuck).toMatchObject({ code: 'IPFS_NO_PROGRESS', data: { cid: missing, afterMs: pinTimeoutMs } })
      expect(await a.pinLsCid(recursive(missing))).toBe(IpfsPinStatus.unpinned)
    })

    it('cancels a pin when aborted', async () => {
      const controller = new AbortController()
      const missing = rawBlock('cancelled').cid
      const pin = a.pin(pinOf(missing), { signal: controller.signal })
      controller.abort(new RangeError('unpinned meanwhile'))
      await expect(pin).rejects.toThrow('unpinned meanwhile')
      expect(await a.pinLsCid(recursive(missing))).toBe(IpfsPinStatus.unpinned)
    })

    it('connects to other nodes and ignores unreachable addresses', async () => {
      const [idA, idB] = [await a.id(), await b.id()]
      a.access?.trust([idB.id ?? ''])
      b.access?.trust([idA.id ?? ''])
      await b.connectSwarms([`/ip4/127.0.0.1/tcp/1/p2p/${idB.id}`, ...idA.addresses, 'nonsense'])
      expect(await b.swarmPeers()).toEqual([idA.id])
      await vi.waitFor(async () => expect(await a.swarmPeers()).toEqual([idB.id]), WAIT)
    })

    it('fetches and pins content from another node', async () => {
      const content = tree('from a to b', 60)
      await a.blockPut(stream(content.blocks))
      await b.pin(pinOf(content.root))
      expect(await b.pinLsCid(recursive(content.root))).toBe(IpfsPinStatus.recursive)
      for (const { cid, data } of content.blocks) expect([...(await b.blockGet(cid))]).toEqual([...data])
    })

    it('pins content that appears during the attempt or before the next one', async () => {
      const content = tree('arrives later')
      const pin = b.pin(pinOf(content.root)).catch(() => {})
      await a.blockPut(stream(content.blocks))
      await pin
      // Pin again, because the first attempt can fail: Kubo may miss a block that is stored on the other node at the
      // same moment as Kubo's request for it arrives.
      await b.pin(pinOf(content.root))
      expect(await b.pinLsCid(recursive(content.root))).toBe(IpfsPinStatus.recursive)
    })

    it('connects to the origins of a pin', async () => {
      const content = await put('has origins')
      const { addresses } = await a.id()
      await b.pin(pinOf(content.root, { origins: addresses }))
      expect(await b.pinLsCid(recursive(content.root))).toBe(IpfsPinStatus.recursive)
    })
  })

  describe('paths', () => {
    it('resolves a path to its CID', async () => {
      const leaf = rawBlock('at the end of a path')
      const folder = node({ file: leaf })
      const root = node({ folder })
      await a.blockPut(stream([leaf, folder, root]))
      expect(await a.resolve(`/ipfs/${root.cid}/folder/file`)).toBe(leaf.cid)
      expect(await a.resolve(`${root.cid}/folder`)).toBe(folder.cid)
      expect(await a.resolve(`/ipfs/${root.cid}`)).toBe(root.cid)
      expect(await a.resolve(root.cid)).toBe(root.cid)
      expect(await failure(a.resolve(`/ipfs/${root.cid}/folder/nothing`))).toMatchObject({ code: 'IPFS_FAILED' })
      expect(await failure(a.resolve('/ipfs/nonsense'))).toMatchObject({ code: 'BAD_REQUEST' })
    })
  })

  describe('the repository', () => {
    it('grows as blocks are stored', async () => {
      const before = await a.repoStat()
      const big = rawBlock('big '.repeat(50_000))
      await a.blockPut(stream([big]))
      // Kubo updates the reported size with a short delay.
      await vi.waitFor(async () => {
        const { repoSize } = await a.repoStat()
        expect(repoSize - before.repoSize).toBeGreaterThanOrEqual(BigInt(big.data.length))
      }, WAIT)
      expect(before.storageMax).toBe(10_000_000_000n)
    })

    it('garbage-collects unpinned blocks only', async () => {
      const kept = await put('kept')
      const lost = await put('lost')
      const top = await put('top only')
      await a.pin(pinOf(kept.root))
      await a.pin(pinOf(top.root, { mode: 'direct' }))
      const removed = await Array.fromAsync(a.repoGc())
      expect(removed.filter(({ error }) => error !== '')).toEqual([])
      expect(removed.map(({ key }) => key)).toEqual(expect.arrayContaining(lost.leaves.map(({ cid }) => cid)))
      for (const { cid, data } of kept.blocks) expect((await a.blockGet(cid)).length).toBe(data.length)
      expect((await a.blockGet(top.root)).length).toBeGreaterThan(0)
    })
  })
}
