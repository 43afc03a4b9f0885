import { ClusterError } from '@cluster/interface'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import type { CID } from 'multiformats/cid'
import { Header } from 'tar'
import { expect, it } from 'vitest'
import { listingOf, nodeOf, tarOf } from '../src/index.ts'
import { directory, get, leaf, put } from './blocks.ts'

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

async function archived(options: Parameters<typeof tarOf>[3], err: Error = unavailable) {
  const top = nodeOf({ cid: root, bytes: await get(root) })
  const tar = Buffer.concat(await Array.fromAsync(tarOf(failing(err), top, new Date(0), options)))
  const entries: string[] = []
  for (let at = 0; at < tar.length - 1024; ) {
    const { path = '', size = 0, linkpath } = new Header(tar, at)
    entries.push(`${path.replace(`${root}`, '.')} ${linkpath || tar.toString('latin1', at + 512, at + 512 + size)}`)
    at += 512 + Math.ceil(size / 512) * 512
  }
  return entries.map((text) => text.replace(unavailable.message, '!').replace('/ ', ' ').trim())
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
