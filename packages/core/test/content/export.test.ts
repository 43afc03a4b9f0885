import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, readFileSync, readlinkSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import type { CarOptions } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import { CarBufferReader } from '@ipld/car/buffer-reader'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS, type UnixFSOptions } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { beforeEach, expect, it, onTestFinished } from 'vitest'
import { dagAt } from '../../src/content/files.ts'

const blocks = new Map<string, Uint8Array>()
let reads = 0
beforeEach(() => blocks.clear())

function put(code: number, bytes: Uint8Array): CID {
  const cid = CID.createV1(code, Digest.create(0x12, createHash('sha256').update(bytes).digest()))
  blocks.set(cid.toString(), bytes)
  return cid
}
const leaf = (text: string) => put(0x55, Buffer.from(text))
/** Each `~` in a name becomes the byte 0xff, which is not valid UTF-8. */
function node(options: UnixFSOptions, links: readonly (readonly [string, CID])[] = []): CID {
  const Links = links.map(([Name, Hash]) => ({ Name, Hash }))
  const bytes = Buffer.from(dagPb.encode({ Data: new UnixFS(options).marshal(), Links }))
  for (const [name] of links)
    if (name.includes('~')) bytes.write(name.replace('~', '\xff'), bytes.indexOf(name), 'latin1')
  return put(dagPb.code, bytes)
}
const directory = (...links: (readonly [string, CID])[]) => node({ type: 'directory' }, links)
const file = (size: number, ...parts: CID[]) =>
  node(
    { type: 'file', blockSizes: parts.map(() => BigInt(size)) },
    parts.map((part) => ['', part]),
  )

async function blockGet(cid: string): Promise<Uint8Array> {
  reads++
  return blocks.get(cid) ?? Promise.reject(new Error(`nobody has ${cid}`))
}
const open = (path: CID | string) =>
  dagAt({ clock: systemClock, ipfs: { blockGet, resolve: async (name) => name } }, `/ipfs/${path}`)
const bytesOf = async (chunks?: AsyncIterable<Uint8Array>) => Buffer.concat(await Array.fromAsync(chunks ?? []))

it('reads every range of a file', async () => {
  const dag = await open(file(4, file(2, leaf('ab'), leaf('cd')), file(2, leaf('ef'), leaf('gh'))))
  for (let start = 0; start < 8; start++)
    for (let end = start + 1; end <= 8; end++)
      expect(String(await bytesOf(dag.file?.read({ start, end })))).toBe('abcdefgh'.slice(start, end))
})

it('reads only a few blocks ahead of the consumer', async () => {
  const dag = await open(file(4, ...Array.from({ length: 100 }, (_, i) => leaf(String(1000 + i)))))
  reads = 0
  for await (const _ of dag.file?.read() ?? []) break
  expect(reads).toBe(8)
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
  const opened = dagAt({ clock, ipfs: { blockGet: never, resolve: never, sourceCount: () => 0 } }, `/ipfs/${cid}`)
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
  const shard = (...links: [string, CID][]) => node({ type: 'hamt-sharded-directory', fanout: 256n }, links)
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

it.each([['..'], ['.'], [''], ['/a'], ['a/b'], ['a\0'], ['a', 'a']])(
  'refuses a tar with the name %j',
  async (...names) => {
    const root = directory(...names.map((name) => [name, leaf('x')] as const))
    await expect(bytesOf((await open(root)).tar())).rejects.toThrow(/unsafe name|two entries/)
  },
)
