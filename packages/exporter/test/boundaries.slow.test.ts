import { execFileSync } from 'node:child_process'
import { createCipheriv } from 'node:crypto'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { createImporter, type ImportOptions } from '@cluster/importer'
import { file, importZeros, parseChunker, pieces, upload } from '@cluster/importer/harness'
import type { AddSource } from '@cluster/interface'
import { Kubo, kuboMissing, SeededRandom, skipFor } from '@cluster/testkit'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { carOf, listingOf } from '../src/index.ts'
import { Store } from './store.ts'
import { flagsOf, LARGE_FILES, type Variant, variantsOf } from './variants.ts'

const random = new SeededRandom(fc.readConfigureGlobal().seed ?? 1)
const key = random.bytes(16)
const NOISE = createCipheriv('aes-128-ctr', key, key).update(Buffer.alloc(12 << 20))

interface File {
  readonly name: string
  readonly data: Buffer
  readonly mode?: number
  readonly mtime?: { readonly secs: number; readonly nsecs: number }
}

/** The numbers of chunks at which a DAG gets its next level: the first, the second and the third of inner nodes. */
const levelsOf = ({ layout, maxFileLinks: links = 174 }: Variant): number[] =>
  layout === 'trickle' ? [1, links, 5 * links] : [1, links, links * links]

/** Files that end just before, at and just after the last chunk that fits into a level. */
async function filesAtLevels(variant: Variant): Promise<File[]> {
  const levels = levelsOf(variant)
  const sizes = [0, 1]
  let [chunks, end] = [0, 0]
  for await (const { length } of parseChunker(variant.chunker)(pieces(NOISE))) {
    end += length
    if (levels.includes(++chunks)) sizes.push(end - 1, end, end + 1)
    if (chunks === levels.at(-1)) break
  }
  expect(sizes).toHaveLength(2 + 3 * levels.length)
  return sizes.map((size) => ({ name: `${size}`, data: NOISE.subarray(0, size) }))
}

describe("content at the limits gets Kubo's CID, and reads back", skipFor(await kuboMissing()), () => {
  let kubo: Kubo
  let root: string

  beforeAll(async () => {
    kubo = await Kubo.start()
    root = mkdtempSync(join(tmpdir(), 'boundaries-'))
  })
  afterAll(async () => {
    await kubo?.[Symbol.asyncDispose]()
    rmSync(root, { recursive: true, force: true })
  })

  /** Node's own calls lose the nanoseconds. */
  function setTime(path: string, { secs, nsecs }: NonNullable<File['mtime']>): void {
    const nanos = BigInt(secs) * 10n ** 9n + BigInt(nsecs)
    const text = `${secs < 0 ? -nanos : nanos}`.padStart(10, '0').replace(/\d{9}$/, '.$&')
    execFileSync('touch', ['-d', `@${secs < 0 ? '-' : ''}${text}`, path])
    expect(statSync(path, { bigint: true }).mtimeNs, 'the file system cannot store this time').toBe(nanos)
  }

  /** Adds a folder of `files` with both importers, and reads ours. `own` is the folder's metadata. */
  async function compare(
    files: readonly File[],
    options: Partial<ImportOptions>,
    flags: readonly string[],
    own: Pick<File, 'mode' | 'mtime'> = {},
  ) {
    const folder = join(mkdtempSync(join(root, 'case-')), 'folder')
    mkdirSync(folder)
    for (const { name, data } of files) writeFileSync(join(folder, name), data)
    for (const { name, mode, mtime } of [...files, { name: '', ...own }]) {
      if (mode !== undefined) chmodSync(join(folder, name), mode)
      if (mtime !== undefined) setTime(join(folder, name), mtime)
    }
    const output = await kubo.ipfs('add', '-r', '--pin=false', '--progress=false', ...flags, folder)
    const theirs = [...output.matchAll(/^added (\S+) (.*)$/gm)].map(([, cid, name]) => [name, cid])

    const store = new Store()
    const ours: Record<string, string | undefined> = {}
    const sources = files.map(({ name, data, ...rest }): AddSource => ({ ...file(`folder/${name}`, data), ...rest }))
    await createImporter(options)(upload({ type: 'directory', path: 'folder', ...own }, ...sources), {
      put: store.put,
      emit: async ({ name, cid }) => void Object.assign(ours, { [name]: cid }),
    })
    expect(ours).toEqual(Object.fromEntries(theirs))

    const cid = CID.parse(ours.folder ?? '')
    const listed = (await Array.fromAsync(listingOf({ cid, name: '', blocks: [], get: store.get }))).flat()
    const byName = new Map(listed.map((entry) => [entry.name, entry]))
    expect(listed).toHaveLength(files.length)
    for (const { name, data, mode, mtime } of files) {
      const entry = byName.get(name)
      expect([entry?.size, entry?.mode, entry?.mtime], name).toEqual([BigInt(data.length), mode, mtime])
      expect((await store.read(CID.parse(entry?.cid ?? ''))).equals(data), name).toBe(true)
    }
    return store.node(cid)
  }

  it.each(
    [...variantsOf(['size-262144', 'rabin', 'buzhash'], { maxFileLinks: 3 }), ...variantsOf(['size-64'])].map(
      (variant) => [flagsOf(variant).join(' '), variant] as const,
    ),
  )('the chunk, the fan-out and the third level: %s', async (_, variant) => {
    await compare(await filesAtLevels(variant), variant, ['--only-hash', ...flagsOf(variant)])
  })

  it.each([
    [0, 34],
    [1, 36],
  ] as const)('the HAMT threshold, with CID version %i', async (cidVersion, cidBytes) => {
    const typeWith = async (more: number) => {
      // The names and CIDs of 1,024 entries take 256 KiB.
      const nameOf = (i: number) => `${i}`.padEnd(256 - cidBytes + (i === 0 ? more : 0), 'x')
      const files = Array.from({ length: 1_024 }, (_, i) => ({ name: nameOf(i), data: NOISE.subarray(i, i + 9) }))
      return (await compare(files, { cidVersion }, ['--only-hash', `--cid-version=${cidVersion}`])).unixFs?.type
    }
    expect([await typeWith(0), await typeWith(1)]).toEqual(['directory', 'hamt-sharded-directory'])
  })

  describe.each(variantsOf(['size-1000']).map((variant) => [flagsOf(variant).join(' '), variant] as const))(
    'times and modes: %s',
    (_, variant) => {
      const options = { ...variant, preserveMode: true, preserveMtime: true }
      const flags = [...flagsOf(variant), '--preserve-mode', '--preserve-mtime']
      const SECONDS = [-(2 ** 31) + 1, -1, 0, 1, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1, 2 ** 32]
      const MODES = [0o400, 0o644, 0o755, 0o777, 0o1400, 0o2400, 0o4400, 0o7777]

      it('of files, and of a directory', async () => {
        const files = [...SECONDS, random.int(2 ** 31, 2 ** 32 - 1)].flatMap((secs, i) =>
          [0, 999_999_999].map((nsecs, j) => ({
            name: `${secs}.${nsecs}`,
            // Kubo drops the metadata of a file that is a single raw leaf, so those are left out.
            data: NOISE.subarray(0, j === 0 && variant.cidVersion === 0 ? 1_000 : 2_500),
            mode: MODES[i] ?? 0o600,
            mtime: { secs, nsecs },
          })),
        )
        const folder = await compare(files, options, flags, { mode: 0o755, mtime: { secs: 2 ** 31, nsecs: 1 } })
        expect(folder.unixFs?.mtime).toEqual({ secs: 2n ** 31n, nsecs: 1 })
      })
    },
  )

  it('Kubo reads the end of every large file', async () => {
    const files = await Promise.all(
      LARGE_FILES.map(async ({ variant, size }, i) => {
        const store = new Store()
        const cid = await importZeros(size, variant, store.put)
        const car = join(root, `${i}.car`)
        writeFileSync(car, await buffer(carOf(store.get, await store.block(cid), [])))
        return { cid, size, car }
      }),
    )
    await kubo.ipfs('dag', 'import', '--pin-roots=false', ...files.map(({ car }) => car))
    for (const { cid, size } of files) {
      const response = await fetch(`${kubo.url}/cat?arg=${cid}&offset=${size - 10}`, { method: 'POST' })
      expect(Buffer.from(await response.arrayBuffer()), `${cid}`).toEqual(Buffer.alloc(10))
    }
  })

  it('a real file of 2 GiB, without the shortcut for zeros', async () => {
    const variants = LARGE_FILES.filter(({ size, variant }) => size === 2 ** 31 && variant.chunker.startsWith('size'))
    const { variant, size } = variants[random.int(0, variants.length - 1)] ?? expect.unreachable()
    const path = join(root, 'zeros')
    writeFileSync(path, '')
    truncateSync(path, size)
    async function* content() {
      const piece = new Uint8Array(1 << 20)
      for (let left = size; left > 0; left -= piece.length) yield piece
    }
    const sink = { put: async () => {}, emit: async () => {} }
    const [theirs, [ours]] = await Promise.all([
      kubo.ipfs('add', '--only-hash', '-Q', ...flagsOf(variant), path),
      createImporter(variant)(upload({ type: 'file', path: 'zeros', content: content() }), sink),
    ])
    expect([ours?.cid, `${await importZeros(size, variant, sink.put)}`]).toEqual([theirs, theirs])
  })
})
