import type { AddSource } from '@cluster/interface'
import { addOptions, collect, file, settle, upload } from '@cluster/testkit'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { World } from '../support/world.ts'

const LONG = 'long '.repeat(200_000)
let world: World
let root: string

beforeEach(async () => {
  world = await World.start(1)
  const sources: AddSource[] = [
    { type: 'directory', path: 'd' },
    file('d/ü #1.txt', 'short'),
    { type: 'directory', path: 'd/sub' },
    file('d/sub/long.txt', LONG),
  ]
  const added = await collect(world.first.cluster.add(upload(...sources), addOptions({})))
  root = added.at(-1)?.cid ?? ''
})
afterEach(() => world.stop())

const read = async (path: string) => {
  const { size, read: bytes } = await world.first.cluster.fileAt(path)
  const text = Buffer.concat(await Array.fromAsync(bytes())).toString()
  expect(size).toBe(BigInt(Buffer.byteLength(text)))
  return text
}
const list = async (path: string) =>
  (await Array.fromAsync(world.first.cluster.entriesAt(path)))
    .flat()
    .map(({ name, isFolder }) => `${name}${isFolder ? '/' : ''}`)

it('reads added content file by file', async () => {
  expect(await list(`/ipfs/${root}`)).toEqual(['sub/', 'ü #1.txt'])
  expect(await list(`/ipfs/${root}/sub`)).toEqual(['long.txt'])
  const [folder] = (await Array.fromAsync(world.first.cluster.entriesAt(`/ipfs/${root}`))).flat()
  expect(folder?.size).toBeGreaterThan(BigInt(LONG.length))
  expect(await list(`/ipfs/${root}/sub/long.txt`)).toEqual(['long.txt'])
  expect(await read(`/ipfs/${root}/ü #1.txt`)).toBe('short')
  expect(await read(`/ipfs/${root}/sub/long.txt`)).toBe(LONG)
})

it('rejects reading a directory or a missing path as a file', async () => {
  for (const path of ['', '/sub', '/other', '/ü #1.txt/other'])
    await expect(world.first.cluster.fileAt(`/ipfs/${root}${path}`)).rejects.toMatchObject({ code: 'IPFS_FAILED' })
})

// Vitest fails the run on an unhandled rejection, which would crash a real peer.
it.each(['the reader aborts', 'a block fails'])('fails only the read, not the process, if %s', async (fault) => {
  const { cluster, ipfs } = world.first
  const content = Array.from({ length: 40_000 }, (_, i) => i).join(' ')
  const added = await collect(cluster.add(upload(file('deep', content)), addOptions({ chunker: 'size-200' })))
  const control = new AbortController()
  const { read: chunks } = await cluster.fileAt(`/ipfs/${added.at(-1)?.cid}`, { signal: control.signal })
  const reading = async () => {
    for await (const _ of chunks()) {
      if (fault === 'the reader aborts') control.abort()
      ipfs.away = true
    }
  }
  await expect(reading()).rejects.toMatchObject({ name: 'ClusterError' })
  await settle()
})

it('lists stored modes, times and targets, and names that are not UTF-8', async () => {
  const { cluster } = world.first
  const mtime = { secs: -5, nsecs: 999_999_999 }
  const sources = upload(
    { type: 'directory', path: 'd', mode: 0o755, mtime },
    { ...file('d/a\udcff', 'a'), mode: 0o644, mtime },
    { type: 'symlink', path: 'd/link', target: 'a\udcff' },
  )
  const added = await collect(cluster.add(sources, addOptions({ preserveMode: true, preserveMtime: true })))
  const [a, link, top] = added.map(({ cid, size }) => ({ cid, dagSize: size }))
  expect((await Array.fromAsync(cluster.entriesAt(`/ipfs/${top?.cid}`, { includesSelf: true }))).flat()).toEqual([
    { ...top, name: '.', isFolder: true, size: top?.dagSize, mode: 0o755, mtime },
    { ...a, name: 'a\ufffd', exactName: 'a\udcff', isFolder: false, size: 1n, mode: 0o644, mtime },
    { ...link, name: 'link', isFolder: false, size: 2n, target: 'a\ufffd', exactTarget: 'a\udcff' },
  ])
})
