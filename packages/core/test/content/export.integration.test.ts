import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, readlinkSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { malform } from '@cluster/exporter/harness'
import { importZeros } from '@cluster/importer/harness'
import type { CarOptions } from '@cluster/interface'
import { blocks, directory, file, leaf, node, put, shard } from '@cluster/replica/harness'
import { VirtualClock } from '@cluster/testkit'
import { CarBufferReader } from '@ipld/car/buffer-reader'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import type { CID } from 'multiformats/cid'
import { beforeEach, expect, it, onTestFinished } from 'vitest'
import { dagAt, entriesAt } from '../../src/content/files.ts'
import { bytesOf, counts, deps, depsOf, open } from '../support/dags.ts'

beforeEach(() => blocks.clear())

it('reads every range of a file', async () => {
  const dag = await open(file(4, file(2, leaf('ab'), leaf('cd')), file(2, leaf('ef'), leaf('gh'))))
  for (let start = 0; start < 8; start++)
    for (let end = start + 1; end <= 8; end++)
      expect(String(await bytesOf(dag.file?.read({ start, end })))).toBe('abcdefgh'.slice(start, end))
})

it('reads a large file that 1.3.0 has stored malformed', async () => {
  const store = {
    put: async (cid: CID, bytes: Uint8Array) => void blocks.set(`${cid}`, bytes),
    get: async (cid: CID) => blocks.get(`${cid}`) ?? expect.unreachable(),
  }
  const size = 8_000_000_000 + 2 ** 31
  const right = await importZeros(size, { cidVersion: 1 }, store.put, (chunk) => chunk.fill(0x61))
  const root = await malform(store, right, () => new Uint8Array(4))
  expect(root).not.toEqual(right)
  const dag = await open(root)
  expect([dag.file?.size, dag.partSizes?.reduce((sum, part) => sum + part)]).toEqual([BigInt(size), BigInt(size)])
  expect(String(await bytesOf(dag.file?.read({ start: size - 3, end: size })))).toBe('aaa')
})

it('reads only a few blocks ahead of the consumer', async () => {
  const dag = await open(file(4, ...Array.from({ length: 100 }, (_, i) => leaf(String(1000 + i)))))
  counts.reads = 0
  for await (const _ of dag.file?.read() ?? []) break
  expect(counts.reads).toBeLessThan(50)
})

it('fails for a corrupt block, and for a part of the wrong size', async () => {
  const part = leaf('ab')
  await expect(bytesOf((await open(file(3, part))).file?.read())).rejects.toThrow('is not the file part')
  blocks.set(part.toString(), Buffer.from('xy'))
  await expect(bytesOf((await open(file(2, part))).car())).rejects.toThrow('is corrupt')
})

it('reports a path that does not exist', async () => {
  const root = directory(['a', leaf('a')], ['f', file(1, leaf('a'))])
  for (const path of ['b', 'a/b', 'f/b'])
    await expect(open(`${root}/${path}`), path).rejects.toMatchObject({ code: 'PATH_NOT_FOUND' })
})

it('finds a file below a name that ends with a backslash', async () => {
  const root = directory(['d\\', directory(['f', leaf('a')])])
  expect(String(await bytesOf((await open(`${root}/d\\/f`)).file?.read()))).toBe('a')
})

it('names a block that does not arrive, and says if there was nobody to ask', async () => {
  const [clock, cid] = [new VirtualClock(), leaf('a')]
  const requested = Promise.withResolvers<void>()
  const never = () => new Promise<never>(() => requested.resolve())
  const opened = dagAt(depsOf(clock, never), `/ipfs/${cid}`)
  await requested.promise
  const message = expect.stringMatching(`no block of ${cid} .* nobody to ask`)
  await Promise.all([expect(opened).rejects.toMatchObject({ code: 'IPFS_FAILED', message }), clock.advance(30_000)])
})

it('puts the path and the selected blocks in a CAR, depth first', async () => {
  const [a, b] = [leaf('aa'), leaf('bb')]
  const content = file(2, a, b, a)
  const root = directory(['f', content])
  const cbor = put(dagCbor.code, dagCbor.encode({ root }))
  const car = async (path: CID | string, options?: CarOptions) =>
    CarBufferReader.fromBytes(await bytesOf((await open(path)).car(options)))
      .cids()
      .join()
  expect(await car(cbor)).toBe([cbor, root, content, a, b].join())
  expect(await car(`${root}/f`, { hasDuplicates: true })).toBe([root, content, a, b, a].join())
  expect(await car(`${root}/f`, { scope: 'block' })).toBe([root, content].join())
  expect(await car(root, { scope: 'entity' })).toBe([root].join())
  expect(await car(content, { entityBytes: { from: -4, to: 3 } })).toBe([content, b].join())
})

it('writes a tar that the tar program extracts, with shards, symlinks and any names', async () => {
  const long = 'ü'.repeat(100)
  // macOS has no file names that are not UTF-8.
  const odd = process.platform === 'linux' ? 'odd~' : 'odd'
  const link = node({ type: 'symlink', data: Buffer.from(long) })
  const root = shard(
    ['00', shard([`01${odd}`, leaf('1')])],
    ['02link', link],
    [`03${long}`, file(1, leaf('2'), leaf('3'))],
  )
  const cwd = mkdtempSync(`${tmpdir()}/tar-`)
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  execFileSync('tar', ['-xf', '-'], { cwd, input: await bytesOf((await open(root)).tar()) })
  expect(readFileSync(Buffer.from(`${cwd}/${root}/${odd.replace('~', '\xff')}`, 'latin1'), 'utf8')).toBe('1')
  expect(readlinkSync(`${cwd}/${root}/link`)).toBe(long)
  expect(readFileSync(`${cwd}/${root}/${long}`, 'utf8')).toBe('23')
})

it('lists a directory, or a file in it, without the content of the files', async () => {
  const [small, part] = [leaf('small'), leaf('ab')]
  const Links = [
    { Name: 'large', Hash: file(2, part, part), Tsize: 100 },
    { Name: 'small', Hash: small, Tsize: 5 },
  ]
  const root = put(dagPb.code, dagPb.encode({ Data: new UnixFS({ type: 'directory' }).marshal(), Links }))
  for (const cid of [small, part]) blocks.delete(cid.toString())
  expect((await Array.fromAsync(entriesAt(deps, `/ipfs/${root}`))).flat()).toMatchObject([
    { name: 'large', size: 4n, isFolder: false },
    { name: 'small', size: 5n, isFolder: false, cid: small.toString() },
  ])
  expect(await Array.fromAsync(entriesAt(deps, `/ipfs/${root}/small`))).toEqual([
    [{ name: 'small', size: 5n, dagSize: 5n, isFolder: false, cid: small.toString() }],
  ])
})

it('lists a sharded directory in the order of its links', async () => {
  const root = shard(['00a', leaf('1')], ['01', shard(['00b', leaf('22')], ['01c', directory()])], ['02d', leaf('')])
  const entries = (await Array.fromAsync(entriesAt(deps, `/ipfs/${root}`))).flat()
  expect(entries.map(({ name, size, isFolder }) => (isFolder ? `${name}/` : `${name} ${size}`))).toEqual([
    'a 1',
    'b 2',
    'c/',
    'd 0',
  ])
})

it.each([['..'], ['.'], [''], ['/a'], ['a/b'], ['a\0'], ['a', 'a']])(
  'refuses a tar with the name %j',
  async (...names) => {
    const root = directory(...names.map((name) => [name, leaf('x')] as const))
    await expect(bytesOf((await open(root)).tar())).rejects.toThrow(/unsafe name|two entries/)
  },
)
