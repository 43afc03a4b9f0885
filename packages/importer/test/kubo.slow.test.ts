import { chmodSync, lstatSync, lutimesSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type AddSource, encodeFileName } from '@cluster/interface'
import { Kubo, kuboMissing, SeededRandom, skipFor } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createImporter, type ImportOptions } from '../src/index.ts'
import { file, upload } from './uploads.ts'

const missing = await kuboMissing()

const random = new SeededRandom(42)
/** Seeded random bytes that include runs of equal values, so that the content-defined chunkers hit every case. */
const bytes = (length: number): Uint8Array => {
  const data = new Uint8Array(length)
  for (let at = 0; at < length;) {
    const run = random.int(1, 4000)
    const value = random.chance(0.2) ? random.int(0, 255) : undefined
    for (let i = 0; i < run && at < length; i++, at++) data[at] = value ?? (random.next() * 256) | 0
  }
  return data
}

const FILES: Record<string, Uint8Array> = {
  empty: new Uint8Array(),
  small: new TextEncoder().encode('hello\n'),
  'one chunk': bytes(262_144),
  'one chunk and a byte': bytes(262_145),
  'two levels of 256 KiB': bytes(262_144 * 3 + 7),
  large: bytes(2_500_000),
}

const VARIANTS: [string, Partial<ImportOptions>, string[]][] = [
  ['defaults', {}, []],
  ['trickle', { layout: 'trickle' }, ['--trickle']],
  ['raw leaves', { rawLeaves: true }, ['--raw-leaves']],
  ['trickle, raw leaves', { layout: 'trickle', rawLeaves: true }, ['--trickle', '--raw-leaves']],
  ['cid version 1', { cidVersion: 1 }, ['--cid-version=1']],
  ['cid version 1 without raw leaves', { cidVersion: 1, rawLeaves: false }, ['--cid-version=1', '--raw-leaves=false']],
  ['small chunks', { chunker: 'size-1000' }, ['--chunker=size-1000']],
  ['small chunks, trickle', { chunker: 'size-1000', layout: 'trickle' }, ['--chunker=size-1000', '--trickle']],
  ['tiny chunks, three levels', { chunker: 'size-50' }, ['--chunker=size-50']],
  ['1,024 links', { chunker: 'size-1000', maxFileLinks: 1024 }, ['--chunker=size-1000', '--max-file-links=1024']],
  ['2 links, trickle', { layout: 'trickle', maxFileLinks: 2 }, ['--trickle', '--max-file-links=2']],
  ['rabin', { chunker: 'rabin' }, ['--chunker=rabin']],
  ['rabin with an average', { chunker: 'rabin-50000' }, ['--chunker=rabin-50000']],
  ['rabin with bounds', { chunker: 'rabin-100-1000-10000' }, ['--chunker=rabin-100-1000-10000']],
  ['buzhash', { chunker: 'buzhash' }, ['--chunker=buzhash']],
  ['sha2-512', { cidVersion: 1, rawLeaves: true, hashFunction: 'sha2-512' }, ['--hash=sha2-512']],
  ['sha3-256', { cidVersion: 1, rawLeaves: true, hashFunction: 'sha3-256' }, ['--hash=sha3-256']],
  ['blake2b-256', { cidVersion: 1, rawLeaves: true, hashFunction: 'blake2b-256' }, ['--hash=blake2b-256']],
  ['blake2s-256', { cidVersion: 1, rawLeaves: true, hashFunction: 'blake2s-256' }, ['--hash=blake2s-256']],
  ['blake3', { cidVersion: 1, rawLeaves: true, hashFunction: 'blake3' }, ['--hash=blake3']],
]

/** All combinations of leaf format and CID options. */
const LEAVES: [string, Partial<ImportOptions>, string[]][] = [
  ['CID version 0', { rawLeaves: false }, ['--cid-version=0', '--raw-leaves=false']],
  ['CID version 0 and raw leaves', { rawLeaves: true }, ['--cid-version=0', '--raw-leaves']],
  ['CID version 1', { cidVersion: 1, rawLeaves: false }, ['--cid-version=1', '--raw-leaves=false']],
  ['CID version 1 and raw leaves', { cidVersion: 1, rawLeaves: true }, ['--cid-version=1', '--raw-leaves']],
  ['another hash function', { cidVersion: 1, rawLeaves: true, hashFunction: 'sha2-512' }, ['--hash=sha2-512']],
]

const rootOf = async (options: Partial<ImportOptions>, sources: readonly AddSource[]): Promise<string> => {
  const importFiles = createImporter(options)
  const roots = await importFiles(upload(...sources), { put: async () => {}, emit: async () => {} })
  return String(roots.at(-1)?.cid)
}

describe("the root CID matches Kubo's", skipFor(missing), () => {
  let kubo: Kubo
  let folder: string

  beforeAll(async () => {
    kubo = await Kubo.start()
    folder = await mkdtemp(join(tmpdir(), 'add-'))
    for (const [name, data] of Object.entries(FILES)) await writeFile(join(folder, name), data)
  })

  afterAll(async () => {
    await kubo?.[Symbol.asyncDispose]()
    await rm(folder, { recursive: true, force: true })
  })

  const kuboRoot = async (path: string, flags: readonly string[]): Promise<string> =>
    (await kubo.ipfs('add', '-Q', '-n', ...flags, path)).trim()

  it.each(VARIANTS)('%s', async (_, options, flags) => {
    const ours: Record<string, string> = {}
    const theirs: Record<string, string> = {}
    for (const [name, data] of Object.entries(FILES)) {
      ours[name] = await rootOf(options, [file(name, data)])
      theirs[name] = await kuboRoot(join(folder, name), flags)
    }
    expect(ours).toEqual(theirs)
  })

  it.each(LEAVES)('for a wrapped file and a wrapped directory, with %s', async (_, options, flags) => {
    const data = FILES['two levels of 256 KiB'] ?? new Uint8Array()
    await mkdir(join(folder, 'wrapped'), { recursive: true })
    await writeFile(join(folder, 'wrapped', 'data'), data)
    const directory = (): AddSource[] => [{ type: 'directory', path: 'wrapped' }, file('wrapped/data', data)]
    for (const layout of ['balanced', 'trickle'] as const) {
      const wrap = { ...options, layout, wrap: true }
      const more = [...flags, '-w', ...(layout === 'trickle' ? ['--trickle'] : [])]
      expect(await rootOf(wrap, [file('data', data)])).toBe(await kuboRoot(join(folder, 'wrapped', 'data'), more))
      expect(await rootOf(wrap, directory())).toBe(await kuboRoot(join(folder, 'wrapped'), ['-r', ...more]))
    }
  })

  it('for directories, wrapped files and symlinks', async () => {
    const tree = join(folder, 'tree')
    const contents: Record<string, string> = { 'a.txt': 'a', 'sub/b.txt': 'b', 'sub/deep/c': 'c', Z: 'z', ä: 'ä' }
    for (const [path, text] of Object.entries(contents)) {
      await mkdir(dirname(join(tree, path)), { recursive: true })
      await writeFile(join(tree, path), text)
    }
    await mkdir(join(tree, 'void'))
    await symlink('a.txt', join(tree, 'link'))
    const sources = (): AddSource[] => [
      { type: 'directory', path: 'tree' },
      ...Object.entries(contents).map(([path, text]) => file(`tree/${path}`, text)),
      { type: 'directory', path: 'tree/void' },
      { type: 'symlink', path: 'tree/link', target: 'a.txt' },
    ]
    expect(await rootOf({}, sources())).toBe(await kuboRoot(tree, ['-r']))
    expect(await rootOf({ wrap: true }, sources())).toBe(await kuboRoot(tree, ['-r', '-w']))
    expect(await rootOf({ cidVersion: 1, rawLeaves: true }, sources())).toBe(
      await kuboRoot(tree, ['-r', '--cid-version=1']),
    )
    expect(await rootOf({ wrap: true }, [file('small', FILES.small ?? '')])).toBe(
      await kuboRoot(join(folder, 'small'), ['-w']),
    )
  })

  describe('with modes and times', () => {
    const BOTH = { preserveMode: true, preserveMtime: true }
    const FLAGS = ['--preserve-mode', '--preserve-mtime']

    /** With these flags, Kubo 0.43 fails to add a directory with `--only-hash`. */
    const storedRoot = async (path: string, flags: readonly string[]) =>
      (await kubo.ipfs('add', '-Q', '-r', ...flags, path)).trim()

    function sourcesAt(path: string): AddSource[] {
      const native = join(folder, path)
      const found = lstatSync(native, { bigint: true })
      const mtime = { secs: Number(found.mtimeNs / 10n ** 9n), nsecs: Number(found.mtimeNs % 10n ** 9n) }
      const entry = { path, mode: Number(found.mode), mtime }
      if (found.isFile()) return [{ ...file(path, readFileSync(native)), ...entry }]
      if (found.isSymbolicLink()) return [{ type: 'symlink', target: readlinkSync(native), ...entry }]
      return [{ type: 'directory', ...entry }, ...readdirSync(native).flatMap((name) => sourcesAt(`${path}/${name}`))]
    }

    beforeAll(async () => {
      const at = (name: string) => join(folder, 'kept', name)
      await mkdir(at('sub/void'), { recursive: true })
      for (const [name, data] of Object.entries({ ...FILES, large: bytes(700_000) })) await writeFile(at(name), data)
      await symlink('small', at('link'))
      for (const [name, mode] of Object.entries({ small: 0o600, large: 0o4755, sub: 0o2750, 'sub/void': 0o1777 }))
        chmodSync(at(name), mode)
      for (const [name, ms] of Object.entries({ small: 0, empty: -86_400_000, link: 1_500, sub: 5e12 }))
        lutimesSync(at(name), 0, new Date(ms))
    })

    it.each<(typeof VARIANTS)[number]>([
      ['modes only', { preserveMode: true }, ['--preserve-mode']],
      ['times only', { preserveMtime: true }, ['--preserve-mtime']],
      ['wrapped', { ...BOTH, wrap: true }, [...FLAGS, '-w']],
      ['CID version 1', { ...BOTH, cidVersion: 1 }, [...FLAGS, '--cid-version=1']],
      ['several levels', { ...BOTH, maxFileLinks: 2 }, [...FLAGS, '--max-file-links=2']],
      ['trickle', { ...BOTH, layout: 'trickle', maxFileLinks: 2 }, [...FLAGS, '-t', '--max-file-links=2']],
      ['not asked for', {}, []],
    ])('%s', async (_, options, flags) => {
      expect(await rootOf(options, sourcesAt('kept'))).toBe(await storedRoot(join(folder, 'kept'), flags))
    })

    it('a HAMT', async () => {
      const path = join(folder, 'hamt')
      await mkdir(path, { mode: 0o700 })
      for (let i = 0; i < 1_000; i++) writeFileSync(join(path, String(i).padEnd(250, 'x')), 'a')
      expect(await rootOf(BOTH, sourcesAt('hamt'))).toBe(await storedRoot(path, FLAGS))
    })
  })

  it.each([
    ['just below the limit', 4_000],
    ['beyond the limit', 7_000],
  ])('for a large directory %s', async (_, count) => {
    const name = `large-${count}`
    const names = Array.from({ length: count }, (_, i) => `file number ${i}`)
    await mkdir(join(folder, name))
    for (const entry of names) await writeFile(join(folder, name, entry), entry)
    const sources = names.map((entry) => file(`${name}/${entry}`, entry))
    expect(await rootOf({}, sources)).toBe(await kuboRoot(join(folder, name), ['-r']))
  })

  it.each([
    ['at the limit', 0],
    ['one byte beyond the limit', 1],
  ])('for a directory whose block is %s, with names that are not UTF-8', async (_, more) => {
    // A link takes 44 bytes and its name, and the rest of the block 4: 2,047 * 128 + 124 + 4 is 256 KiB.
    const names = Array.from({ length: 2_048 }, (_, i) => `\udce9${i}`.padEnd(i === 0 ? 80 + more : 84, 'x'))
    const name = `block-${more}`
    await mkdir(join(folder, name))
    for (const entry of names) await writeFile(Buffer.from(encodeFileName(join(folder, name, entry))), 'a')
    const options = { cidVersion: 1, rawLeaves: true, hamtSizeEstimation: 'block' } as const
    await using byBlock = await Kubo.start({ config: { Import: { UnixFSHAMTDirectorySizeEstimation: 'block' } } })
    const sources = () => names.map((entry) => file(`${name}/${entry}`, 'a'))
    const root = await rootOf(options, sources())
    expect(root).toBe((await byBlock.ipfs('add', '-Q', '-n', '-r', '--cid-version=1', join(folder, name))).trim())
    expect(root === (await rootOf({ ...options, hamtSizeEstimation: 'links' }, sources()))).toBe(more === 0)
  })
})
