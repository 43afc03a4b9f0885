import { ClusterError } from '@cluster/interface'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import type { CID } from 'multiformats/cid'
import { Header } from 'tar'
import { describe, expect, it } from 'vitest'
import { listingOf, nodeOf, tarOf } from '../src/index.ts'
import { directory, document, get, leaf, put } from './blocks.ts'

const hamt = (entries: Record<string, CID>) =>
  directory(entries, new UnixFS({ type: 'hamt-sharded-directory', fanout: 16n }))
const Data = new UnixFS({ type: 'file', blockSizes: [1n, 1n, 1n] }).marshal()
const big = put(dagPb.code, dagPb.encode({ Data, Links: [...'123'].map((text) => ({ Hash: leaf(text) })) }))
const [shard, sub] = [hamt({ '0x': leaf('x') }), directory({ y: leaf('y') })]
const many = hamt({ 0: shard, '1v': leaf('v'), 2: hamt({ '0w': leaf('w') }) })
const root = directory({ a: leaf('a'), big, many, small: leaf('s'), sub, z: leaf('z') })
const BAD = [leaf('2'), shard, leaf('s'), sub]

const unavailable = new ClusterError('CONTENT_UNAVAILABLE', { cid: 'it', why: 'no copy' })
const failing = (err: Error) => (cid: CID) => (BAD.some((bad) => bad.equals(cid)) ? Promise.reject(err) : get(cid))

/** Each entry is its path, and its content or its target. */
async function entriesIn(archive: AsyncIterable<Uint8Array>) {
  const tar = Buffer.concat(await Array.fromAsync(archive))
  const entries: string[] = []
  let longTarget = ''
  for (let at = 0; at < tar.length - 1024;) {
    const { type, path = '', size = 0, linkpath } = new Header(tar, at)
    const content = tar.toString('latin1', at + 512, at + 512 + size)
    const isLong = type === 'NextFileHasLongLinkpath'
    if (!isLong)
      entries.push(`${path.replace(/\/$/, '').replace(/^\w+/, '.')} ${longTarget || linkpath || content}`.trim())
    longTarget = isLong ? content.slice(0, -1) : ''
    at += 512 + Math.ceil(size / 512) * 512
  }
  return entries
}

async function archived(options: Parameters<typeof tarOf>[3], err: Error = unavailable) {
  const top = nodeOf({ cid: root, bytes: await get(root) })
  const entries = await entriesIn(tarOf(failing(err), top, new Date(0), options))
  return entries.map((text) => text.replace(unavailable.message, '!'))
}

async function listed(skipsUnreadable: boolean, err: Error = unavailable) {
  const tree = { cid: root, name: '', blocks: [], get: failing(err) }
  const entries = (await Array.fromAsync(listingOf(tree, { isRecursive: true, skipsUnreadable }))).flat()
  return entries.map(({ name, isFolder, error }) => `${name}${isFolder ? '/' : ''}${error ? ' !' : ''}`).join()
}

it('marks unreadable files, directories and shards in a tar, and goes on', async () => {
  expect((await archived({ skipsUnreadable: true })).join()).toBe(
    '.,./a a,./big 1\0\0,./big !,./many,./many/v v,./many !,./many/w w,./small !,./sub !,./z z',
  )
})

it('does not deny that a selected path below an unreadable directory exists', async () => {
  expect(await archived({ skipsUnreadable: true, paths: ['sub/y', 'z'] })).toEqual(['.', './sub !', './z z'])
})

it('marks unreadable entries and shards in a listing, and goes on', async () => {
  expect(await listed(true)).toBe('a,big,many/,many/ !,many/v,many/w,small !,sub !,z')
})

it.each([
  ['it has not been asked to skip', false, unavailable],
  ['the cause is an outage', true, new Error('stopped')],
])('fails at an unreadable block if %s', async (_, skipsUnreadable, err) => {
  await expect(archived({ skipsUnreadable }, err)).rejects.toBe(err)
  await expect(listed(skipsUnreadable, err)).rejects.toBe(err)
})

describe('an entry that cannot be decoded or archived', () => {
  const node = (unixFs: UnixFS, ...links: CID[]) =>
    put(dagPb.code, dagPb.encode({ Data: unixFs.marshal(), Links: links.map((Hash) => ({ Hash })) }))
  const fileOf = (blockSizes: bigint[], ...links: CID[]) => node(new UnixFS({ type: 'file', blockSizes }), ...links)
  const garbage = put(dagPb.code, Buffer.from('garbage'))
  const around = (bad: CID) => directory({ a: leaf('a'), d: directory({ bad, y: leaf('y') }), z: leaf('z') })
  const tarAt = async (cid: CID, skipsUnreadable = true) =>
    entriesIn(tarOf(get, nodeOf({ cid, bytes: await get(cid) }), new Date(0), { skipsUnreadable }))
  const listingAt = async (cid: CID, skipsUnreadable = true) =>
    (await Array.fromAsync(listingOf({ cid, name: '', blocks: [], get }, { isRecursive: true, skipsUnreadable })))
      .flat()
      .map(({ name, error }) => `${name}${error ? ` ${error}` : ''}`)

  it.each([
    ['garbage', garbage, 'is malformed'],
    ['not UnixFS', document({}), 'is not UnixFS'],
    ['a symlink with a NUL byte', node(new UnixFS({ type: 'symlink', data: Uint8Array.of(0) })), 'NUL byte'],
    ['a file with more sizes than links', fileOf([1n, 1n], leaf('1')), '1 links, but 2 block sizes'],
    ['a file of an impossible size', fileOf([2n ** 60n], leaf('1')), 'impossible size'],
  ])('is marked in a tar if it is %s', async (_, bad, why) => {
    const marker = expect.stringMatching(`^./d/bad .*${why}`)
    expect(await tarAt(around(bad))).toEqual(['.', './a a', './d', marker, './d/y y', './z z'])
    await expect(tarAt(around(bad), false)).rejects.toThrow()
  })

  it('ends a file at a part of the wrong size', async () => {
    const bad = fileOf([1n, 1n, 1n], leaf('1'), leaf('22'), leaf('3'))
    const marker = expect.stringMatching(/^.\/d\/bad .* is not the file part/)
    expect((await tarAt(around(bad))).slice(3)).toEqual(['./d/bad 1\0\0', marker, './d/y y', './z z'])
  })

  it('is listed with its error, but only on request', async () => {
    for (const bad of [garbage, put(0x71, Uint8Array.of(0xff))]) {
      const marked = expect.stringMatching(`^d/bad ${bad} is malformed`)
      expect(await listingAt(around(bad))).toEqual(['a', 'd', marked, 'd/y', 'z'])
      await expect(listingAt(around(bad), false)).rejects.toThrow()
    }
  })

  it('is left out of a listing only on request if it is a shard, which hides names', async () => {
    const cid = hamt({ 0: garbage, '1v': leaf('v') })
    expect(await listingAt(cid)).toEqual([expect.stringMatching(/^\. .* is malformed/), 'v'])
    await expect(listingAt(cid, false)).rejects.toThrow()
  })

  it('fails if it is the root', async () => {
    await expect(tarAt(document({}))).rejects.toThrow('is not UnixFS')
    await expect(listingAt(garbage)).rejects.toThrow()
  })

  it.each([
    ['..', 'an entry with the unsafe name ".."'],
    ['a/b', 'an entry with the unsafe name "a/b"'],
    ['a', 'two entries named "a"'],
  ])('is named with its directory, and left out with all below it, if its name is %j', async (Name, fault) => {
    const Hash = directory({ below: directory({ big }) })
    const Links = [
      { Name: 'a', Hash: leaf('a') },
      { Name, Hash },
      { Name: 'y', Hash: leaf('y') },
    ]
    const d = put(dagPb.code, dagPb.encode(dagPb.prepare({ Data: new UnixFS({ type: 'directory' }).marshal(), Links })))
    const cid = directory({ d, z: leaf('z') })
    const why = `it has ${fault}: download ${Hash} by itself`
    expect((await tarAt(cid)).sort()).toEqual(['.', './d', `./d ${why}`, './d/a a', './d/y y', './z z'])
    expect((await listingAt(cid)).sort()).toEqual(['d', `d ${why}`, 'd/a', 'd/y', 'z'])
  })
})
