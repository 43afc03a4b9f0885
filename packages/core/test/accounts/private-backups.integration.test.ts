import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ALL, account, cidsOf } from '@cluster/account-service/harness'
import { PINSET_BACKUP, PinKey, PUBLIC_BACKUPS, pinOf } from '@cluster/interface'
import { eventually, once } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'

const REFUSED = { code: 'BACKUPS_EXPOSED' }

async function save({ running }: LibraryPeer, content = 'diary'): Promise<string> {
  const options = { name: 'docs', keep: 3, metadata: { [PinKey.savedFrom]: 'laptop:/docs' } }
  return (await Array.fromAsync(running.cluster.add({ path: 'a', content }, options))).at(-1)?.cid ?? ''
}

async function restart(peer: LibraryPeer, node: 'public' | 'private'): Promise<void> {
  await peer.stop()
  peer.ipfs.refusesStrangers = node === 'private'
  await peer.start()
}

async function create(node: 'public' | 'private'): Promise<LibraryPeer> {
  const peer = await LibraryPeer.create()
  peer.ipfs.refusesStrangers = node === 'private'
  return peer
}

const recorded = ({ running }: LibraryPeer, { id }: LibraryPeer, kind: string) =>
  eventually(() => expect(running.internals.backupGuard.nodes.recorded(id)).toBe(kind))

it('a backup goes on while a private member is down, also through a restarted peer', async () => {
  const [first, second, third] = await LibraryPeer.three()
  await recorded(first, third, 'private')
  await Promise.all([first.stop(), second.stop(), third.stop()])
  // This peer has to rely on the other's record.
  second.wipe('raft/peer-nodes.json')
  await Promise.all([first.start(), second.start()])
  const cids = [await save(first, 'one'), await save(second, 'two')]
  expect(await cidsOf(second.running.cluster)).toEqual(cids.sort())
})

it('a backup stays refused while a public member is down, even if it was private when this peer last saw it', async () => {
  const [first, second, third] = await LibraryPeer.three()
  await recorded(first, third, 'private')
  await first.stop()
  await second.running.cluster.pin(pinOf(PUBLIC_BACKUPS.cid))
  await restart(third, 'public')
  await second.running.cluster.unpin(PUBLIC_BACKUPS.cid)
  await recorded(second, third, 'public')
  await expect(save(second)).rejects.toMatchObject(REFUSED)
  await third.stop()
  await first.start()
  for (const peer of [first, second]) await expect(save(peer)).rejects.toThrow('strangers could read it')
  expect([first, second, third].map(({ ipfs }) => ipfs.blocks.size)).toEqual([0, 0, 0])
  await restart(third, 'private')
  await recorded(first, third, 'private')
  await save(first)
})

it('a backup is refused while nobody knows the node of a member that is down', async () => {
  const peers = await LibraryPeer.three()
  await Promise.all(peers.map((peer) => peer.stop()))
  for (const peer of peers) peer.wipe('raft/peer-nodes.json')
  await Promise.all([peers[0].start(), peers[1].start()])
  await expect(save(peers[0])).rejects.toThrow('no running member knows')
})

const BACKUPS: [string, (peer: LibraryPeer) => Promise<unknown>][] = [
  ['a version', save],
  [
    'a pinned backup of the pinset',
    ({ running }: LibraryPeer) =>
      Array.fromAsync(running.cluster.add('pins', { metadata: { [PinKey.savedFrom]: PINSET_BACKUP } })),
  ],
]

it.each(BACKUPS)(
  'a public peer can neither join nor be added to a cluster with %s, until that is accepted',
  async (_, backUp) => {
    const [member, joiner] = [await create('private'), await create('public')]
    const { cluster, session, context } = await member.start()
    await backUp(member)
    const bootstrap = [member.address]
    await expect(joiner.start({ bootstrap })).rejects.toThrow(/has backups, but the IPFS node of .* serves strangers/)
    await joiner.stop()
    const waiting = await create('public')
    // This peer is never added, so its start fails when the test stops it.
    const started = waiting.start({ initPeerset: bootstrap }).catch(() => undefined)
    await context?.network.book.learn([waiting.address])
    await eventually(() => expect(cluster.peerAdd(waiting.id)).rejects.toMatchObject(REFUSED))
    expect(session.peers.storagePeers()).toEqual([member.id])
    await waiting.stop()
    await started
    await cluster.pin(pinOf(PUBLIC_BACKUPS.cid))
    await joiner.start({ bootstrap })
    expect(session.peers.storagePeers()).toHaveLength(2)
  },
)

it('objects are written while a private member is down, and keep it from returning with a public node', async () => {
  const [first, , third] = await LibraryPeer.three()
  await recorded(first, third, 'private')
  const { buckets } = await account(first.running.cluster, 'alice')
  await third.stop()
  await buckets.create('photos')
  await buckets.put({ bucket: 'photos', key: 'a' }, { chunks: once('one'), digests: () => ({ etag: '1' }) })
  await expect(restart(third, 'public')).rejects.toThrow('this cluster has buckets')
})

it('a member that comes back with a public node does not start, with or without its data', async () => {
  const [first, , third] = await LibraryPeer.three()
  const cid = await save(first)
  await eventually(() => third.ipfs.pinned.has(cid))
  await expect(restart(third, 'public')).rejects.toMatchObject(REFUSED)
  await third.stop()
  third.wipe('raft')
  third.ipfs.pinned.clear()
  // The first attempt leaves data, which the second must not take for that of an upgraded peer.
  for (const _ of [1, 2]) await expect(restart(third, 'public')).rejects.toMatchObject(REFUSED)
  expect([...third.ipfs.pinned]).toEqual([])
  await restart(third, 'private')
  await eventually(() => third.ipfs.pinned.has(cid))
})

it('a private member of release 1.3.0 does not start if its upgrade makes the node public', async () => {
  const [first, second, third] = await LibraryPeer.three()
  await save(first)
  for (const peer of [first, second]) await recorded(peer, third, 'private')
  await third.stop()
  third.wipe('raft/own-node.json')
  for (const _ of [1, 2]) await expect(restart(third, 'public')).rejects.toMatchObject(REFUSED)
  await restart(third, 'private')
})

it('a public member of release 1.3.0 starts beside private ones', async () => {
  const [first, second, third] = await LibraryPeer.three()
  await save(first)
  await Promise.all([first.stop(), second.stop(), third.stop()])
  for (const peer of [first, second, third])
    for (const file of ['own-node', 'peer-nodes']) peer.wipe(`raft/${file}.json`)
  third.ipfs.refusesStrangers = false
  await Promise.all([first.start(), second.start(), third.start()])
  await expect(save(first, 'more')).rejects.toThrow('strangers could read it')
})

it.each(BACKUPS)('%s keeps a node from becoming public while its removal can be undone', async (_, backUp) => {
  const peer = await create('private')
  const { cluster } = await peer.start()
  await backUp(peer)
  const { requests } = cluster.viewOf('admin', ALL)
  const [[version], [cid = '']] = [(await requests.list({})).requests, await cidsOf(cluster)]
  await (version === undefined ? cluster.unpin(cid) : requests.remove(version.id))
  await eventually(async () => expect(await cidsOf(cluster)).toEqual([]))
  await expect(restart(peer, 'public')).rejects.toMatchObject(REFUSED)
})

it('a public peer with backups from release 1.3.0 starts and keeps them, but takes no more', async () => {
  const peer = await create('private')
  await peer.start()
  const cid = await save(peer)
  await eventually(() => peer.ipfs.pinned.has(cid))
  await peer.stop()
  expect(existsSync(join(peer.folder, 'raft/own-node.json'))).toBe(true)
  peer.wipe('raft/own-node.json')
  for (const _ of [1, 2]) await restart(peer, 'public')
  await expect(save(peer, 'more')).rejects.toMatchObject(REFUSED)
  expect([await cidsOf(peer.running.cluster), peer.ipfs.pinned.has(cid)]).toEqual([[cid], true])
  const { cluster } = peer.running
  const conditions = async () => (await cluster.overview()).conditions?.map(({ name }) => name)
  expect(await conditions()).toContain('ClusterSavesRefused')
  await cluster.pin(pinOf(PUBLIC_BACKUPS.cid))
  expect(await conditions()).not.toContain('ClusterSavesRefused')
})
