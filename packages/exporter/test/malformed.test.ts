import { buffer } from 'node:stream/consumers'
import { type BlockDisk, readBack, unixFsOf } from '@cluster/connector-kit'
import { createImporter } from '@cluster/importer'
import { file, importZeros, upload } from '@cluster/importer/harness'
import { type AddSource, ClusterError } from '@cluster/interface'
import { VirtualClock } from '@cluster/testkit'
import { CarReader } from '@ipld/car'
import * as dagPb from '@ipld/dag-pb'
import * as fc from 'fast-check'
import { UnixFS } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { describe, expect, it } from 'vitest'
import { carOf, fileContent, listingOf, nodeOf, resolvePath, tarOf } from '../src/index.ts'
import { type Garbage, malform } from './malformed.ts'
import { rangesOf, Store } from './store.ts'
import type { Variant } from './variants.ts'

const MIB = 1 << 20
const BALANCED = { chunker: `size-${MIB}`, layout: 'balanced', cidVersion: 1 } as const
const byteAt = (offset: number) => (offset % MIB) % 251
const paint = (chunk: Uint8Array) => {
  for (let i = 0; i < chunk.length; i++) chunk[i] = byteAt(i)
}

/** Bytes that a decoder takes for nothing, for an endless number, for a valid size, for content, for another type, for further sizes and for a mode. */
const TELLING = [
  [0, 0, 0, 0],
  [0xff, 0xff, 0xff, 0xff],
  [0x80, 0x80, 0x80, 0x09],
  [0x12, 0x02, 0x41, 0x41],
  [0x08, 0x01, 0x08, 0x01],
  [0x20, 0x01, 0x20, 0x01],
  [0x38, 0x01, 0x38, 0x01],
].map((bytes) => Uint8Array.from(bytes))
const garbages = fc
  .iterator(fc.oneof(fc.constantFrom(...TELLING), fc.uint8Array({ minLength: 4, maxLength: 4 })), {
    minLength: Infinity,
  })
  .map(
    (stream): Garbage =>
      () =>
        stream.next().value as Uint8Array,
  )
const zeros: Garbage = () => new Uint8Array(4)

async function largeFile(size: number, variant: Variant) {
  const store = new Store()
  return { store, right: await importZeros(size, variant, store.put, paint) }
}

async function folderOf(store: Store, ...sources: AddSource[]): Promise<CID> {
  const options = { preserveMode: true, preserveMtime: true, chunker: 'size-100' }
  const sink = { put: store.put, emit: async () => {}, link: () => {} }
  const [root] = await createImporter(options)(upload(...sources), sink)
  return CID.parse(root?.cid ?? '')
}

const listed = async ({ get }: Store, cid: CID) =>
  (await Array.fromAsync(listingOf({ cid, name: '', blocks: [], get }, { isRecursive: true }))).flat()

function verify({ get }: Store, cid: CID, options: Parameters<typeof readBack>[2] = {}) {
  const refuse = () => Promise.reject(new Error('nothing is damaged'))
  const disk: BlockDisk = { clock: new VirtualClock(), read: get, replace: refuse, fetch: refuse }
  return readBack(disk, { cid: `${cid}`, maxDepth: -1 }, { isWhole: true, maxPaths: 20, ...options })
}

describe('a large file that 1.3.0 has stored malformed', () => {
  it.each<[string, number, Variant]>([
    ['its own size', 2_200_000_200, BALANCED],
    ['that of its last subtree', 174 * 174 * MIB + 2_200_000_200, BALANCED],
    ['its own size and that of a subtree', 2 ** 31 + 200, { ...BALANCED, cidVersion: 0, maxFileLinks: 46 }],
    ['those of several subtrees', 3 * 2 ** 31 + 2 ** 30 + 200, { ...BALANCED, maxFileLinks: 2 }],
    ['those below a root that is intact', 2 ** 33 + 200, { ...BALANCED, maxFileLinks: 2 }],
    ['those of a trickle DAG', 9_000_000_200, { ...BALANCED, layout: 'trickle', maxFileLinks: 100 }],
  ])('is listed, and read at any offset, if it has lost %s', async (_, size, variant) => {
    const { store, right } = await largeFile(size, variant)
    const property = fc.property(garbages, fc.maxSafeNat(), async (garbage, at) => {
      const root = await malform(store, right, garbage)
      expect(`${root}`).not.toBe(`${right}`)
      expect((await listed(store, root)).map(({ size, mode }) => [size, mode])).toEqual([[BigInt(size), undefined]])
      for (const { start, end } of [...rangesOf(size), { start: at % size, end: (at % size) + 1 }]) {
        const expected = Uint8Array.from({ length: end - start }, (_, i) => byteAt(start + i))
        expect((await store.read(root, { start, end })).equals(expected)).toBe(true)
      }
    })
    await fc.assert(property, { numRuns: 8 })
  })

  describe('in a folder', () => {
    const SIZE = 3 * 2 ** 31 + 200
    async function stored(garbage = zeros) {
      const { store, right } = await largeFile(SIZE, { ...BALANCED, maxFileLinks: 46 })
      const film = { ...file('home/film', ''), stored: { cid: `${right}`, size: SIZE } }
      const root = await malform(store, await folderOf(store, film, file('home/notes', 'last')), garbage)
      return { store, root, film: (await resolvePath(store.get, `/ipfs/${root}/film`)).cid }
    }

    it.each(TELLING.map((bytes) => [bytes]))(
      'is listed with its size and no mode, after the bytes %s',
      async (bytes) => {
        const { store, root } = await stored(() => bytes)
        const entries = await listed(store, root)
        expect(entries.map(({ size }) => size)).toEqual([BigInt(SIZE), 4n])
        expect(entries[0]).not.toHaveProperty('mode')
      },
    )

    it('is whole in an archive, and so is what follows it', async () => {
      const { store, root } = await stored()
      let [length, last] = [0, '']
      for await (const piece of tarOf(store.get, await store.node(root), new Date(0))) {
        length += piece.length
        if (piece.length === 4) last = Buffer.from(piece).toString()
      }
      expect([length, last]).toEqual([512 * (3 + Math.ceil(SIZE / 512) + 1 + 2), 'last'])
    })

    it('keeps its blocks as they are in a CAR file', async () => {
      const { store, film } = await stored()
      const car = carOf(store.get, await store.block(film), [], { entityBytes: { from: -1 } })
      const blocks = await Array.fromAsync((await CarReader.fromBytes(await buffer(car))).blocks())
      expect(blocks).toHaveLength(4)
      for (const { cid, bytes } of blocks) expect(Buffer.compare(bytes, await store.get(cid))).toBe(0)
    })

    it('is refused by nodeOf, which would give a wrong size', async () => {
      const { store, film } = await stored()
      const block = await store.block(film)
      expect(() => nodeOf(block)).toThrow('decode it with readNode')
    })

    it('fails with the error of a block that has a lost size', async () => {
      const { store, root, film } = await stored()
      const gone = (await store.node(film)).links[0]?.Hash
      const get: Store['get'] = async (cid) => (cid.equals(gone) ? Promise.reject(new Error('gone')) : store.get(cid))
      await expect(buffer(tarOf(get, await store.node(root), new Date(0)))).rejects.toThrow('gone')
    })

    it('costs only itself if such a block is unavailable, but an outage ends the archive', async () => {
      const { store, root, film } = await stored()
      const gone = (await store.node(film)).links[0]?.Hash
      const top = await store.node(root)
      const archived = (err: Error) => {
        const get: Store['get'] = async (cid) => (cid.equals(gone) ? Promise.reject(err) : store.get(cid))
        return buffer(tarOf(get, top, new Date(0), { skipsUnreadable: true }))
      }
      const unavailable = new ClusterError('CONTENT_UNAVAILABLE', { cid: 'it', why: 'no copy' })
      expect(`${await archived(unavailable)}`).toMatch(/no copy.*notes.*last/s)
      await expect(archived(new Error('gone'))).rejects.toThrow('gone')
    })

    it('is named by each check that reaches it, with the fix', async () => {
      const { store, root } = await stored()
      const pass = {}
      for (const found of [await verify(store, root, { pass }), await verify(store, root, { pass })])
        expect(found).toMatchObject({ bad: 0, malformed: { paths: ['/film'], why: expect.stringContaining('Fix:') } })
    })
  })

  it('is told from one that is right', async () => {
    const { store, right } = await largeFile(3 * 2 ** 31 + 200, { ...BALANCED, maxFileLinks: 46 })
    expect((await verify(store, right)).malformed).toBeUndefined()
    let length = 0
    for await (const piece of fileContent(store.get, nodeOf(await store.block(right)))) length += piece.length
    expect(length).toBe(3 * 2 ** 31 + 200)
  })
})

describe('entries that 1.3.0 has stored with a date after 2038', () => {
  const LONG = 'long'.repeat(100)
  const sourcesOf = (mtime: { secs: number; nsecs: number }): AddSource[] => [
    { type: 'directory', path: 'home/sub', mode: 0o700, mtime },
    { ...file('home/sub/long', LONG), mode: 0o600, mtime },
    { ...file('home/sub/short', 'short'), mode: 0o640, mtime },
    { type: 'symlink', path: 'home/sub/to', target: 'short', mtime },
    { ...file('home/sub/usual', 'usual'), mode: 0o644, mtime: { secs: 1_700_000_000, nsecs: 0 } },
  ]

  it('keep their content and modes, and lose only the date', async () => {
    const times = fc.record({ secs: fc.integer({ min: 0, max: 2 ** 31 - 1 }), nsecs: fc.constantFrom(0, 5) })
    const property = fc.property(times, garbages, async ({ secs, nsecs }, garbage) => {
      const store = new Store()
      const right = await folderOf(store, ...sourcesOf({ secs: secs + 2 ** 31, nsecs }))
      const root = await malform(store, right, garbage)
      const shown = async (cid: CID) => (await listed(store, cid)).map(({ cid, mtime, ...rest }) => rest)
      expect(await shown(root)).toEqual(await shown(right))
      for (const [name, text] of Object.entries({ long: LONG, short: 'short' }))
        expect(`${await store.read((await resolvePath(store.get, `/ipfs/${root}/sub/${name}`)).cid)}`).toBe(text)
    })
    await fc.assert(property)
  })

  it('show no wrong date, and are named by a check', async () => {
    const store = new Store()
    const right = await folderOf(store, ...sourcesOf({ secs: 2_208_988_800 + 128, nsecs: 0 }))
    const root = await malform(store, right, zeros)
    const dated = (await listed(store, root)).filter(({ mtime }) => mtime !== undefined)
    expect(dated.map(({ name }) => name)).toEqual(['sub/usual'])
    expect((await verify(store, root)).malformed?.paths).toEqual(['/sub', '/sub/long', '/sub/short', '/sub/to'])
    expect((await verify(store, right)).malformed).toBeUndefined()
  })
})

it.each<[string, Uint8Array, boolean]>([
  ['a file that lacks its block sizes', new UnixFS({ type: 'file' }).marshal(), true],
  ['a truncated message', Uint8Array.of(0x08, 0x02, 0x12, 0x05), true],
  ['data that is not UnixFS', Buffer.from('any data'), false],
])('a check decodes what it reads: %s', async (_, Data, isMalformed) => {
  const store = new Store()
  const Hash = await folderOf(store, file('leaf', 'leaf'))
  const bytes = dagPb.encode({ Data, Links: [{ Hash }] })
  const cid = CID.createV1(dagPb.code, await sha256.digest(bytes))
  await store.put(cid, bytes)
  expect((await verify(store, cid)).malformed?.why.includes('not valid UnixFS') ?? false).toBe(isMalformed)
})

it('decodes any data without throwing', async () => {
  const Hash = CID.parse('bafkqaaa')
  const links = fc.array(fc.constantFrom(0, 2 ** 31, 2 ** 35).map((Tsize) => ({ Hash, Tsize })))
  const bytes = fc.array(fc.constantFrom(0, 1, 2, 6, 11, 0x08, 0x12, 0x15, 0x18, 0x20, 0x42, 0x80, 0xff))
  const property = fc.property(bytes, links, (rest, Links) => {
    const lostSizes = unixFsOf({ Data: Uint8Array.of(0x08, 0x02, ...rest), Links })?.lostSizes ?? []
    expect(lostSizes.every((i) => i < Links.length)).toBe(true)
  })
  await fc.assert(property, { numRuns: 2_000 })
})
