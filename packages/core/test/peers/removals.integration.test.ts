import { account } from '@cluster/account-service/harness'
import { PinKey, PinType } from '@cluster/interface'
import { addOptions, eventually, flat, once } from '@cluster/testkit'
import { beforeEach, expect, it } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'

const REFUSED = { code: 'JOIN_REFUSED', fix: expect.stringMatching(/peers invite.*daemon --join/) }

let members: LibraryPeer[] = []
beforeEach(() => {
  members = []
})

async function three() {
  const peers = await LibraryPeer.three()
  members.push(...peers)
  return peers
}

async function save({ running }: LibraryPeer): Promise<void> {
  const sources = ReadableStream.from([{ type: 'file' as const, path: 'file', content: once('diary') }])
  const options = addOptions({ name: 'docs', keep: 3, metadata: { [PinKey.savedFrom]: 'laptop:/docs' } })
  await Array.fromAsync(running.cluster.add(sources, options))
}

/** Resolves once the removed peer has stopped. */
async function remove(peer: LibraryPeer, through: LibraryPeer): Promise<void> {
  const stopped = peer.isReady && peer.running.stopped
  await through.running.cluster.peerRemove(peer.id)
  await stopped
  await peer.stop()
}

/** From now on the peer starts like one that has `--bootstrap` in its unit file. */
async function join(peer: LibraryPeer, through: LibraryPeer, options: LibraryPeer['options'] = {}) {
  // These libp2p nodes do not announce their addresses, and the leader must reach the new peer.
  for (const { running } of members.filter(({ isReady }) => isReady))
    await running.context.network.book.learn([peer.address])
  members.push(peer)
  peer.options = { folder: peer.folder, bootstrap: [through.address], ...options }
  return peer.start()
}

async function expectRefused(peer: LibraryPeer, through: LibraryPeer): Promise<void> {
  await expect(join(peer, through)).rejects.toMatchObject(REFUSED)
  await peer.stop()
  expect(through.running.session.peers.storagePeers()).not.toContain(peer.id)
  expect(peer.ipfs.blocks.size).toBe(0)
}

it('after a removal and a later backup, neither the removed peer nor a new identity joins without an invitation', async () => {
  const [a, b, c] = await three()
  await remove(c, a)
  expect(await b.running.secretAdmits()).toBe(true)
  await save(a)
  await Promise.all([a.stop(), b.stop()])
  await Promise.all([a.start(), b.start()])

  const fresh = await LibraryPeer.create()
  for (const peer of [c, fresh]) await expectRefused(peer, b)
  expect([await a.running.secretAdmits(), await b.running.secretAdmits()]).toEqual([false, false])

  await a.running.admit(fresh.id)
  await join(fresh, b)
  expect(await fresh.running.secretAdmits()).toBe(false)
  await expectRefused(c, fresh)

  await a.running.admit(c.id)
  await join(c, b)
  expect(await a.running.secretAdmits()).toBe(true)
})

it('a removal holds for a peer that was off, at a member that was off, while the one that removed it is down', async () => {
  const [a, b, c] = await three()
  const [d, e] = await Promise.all([LibraryPeer.create(), LibraryPeer.create()])
  for (const peer of [d, e]) await join(peer, a)
  await account(a.running.cluster, 'alice')
  await Promise.all([b.stop(), c.stop()])
  await Array.fromAsync(a.running.cluster.peerRemoval(c.id, { isForced: true }))
  await a.stop()
  await b.start()
  expect(await b.running.secretAdmits()).toBe(false)
  await expectRefused(c, b)
})

it('a peer that left by itself returns, also after its removal was cancelled, and so does one that lost its log', async () => {
  const [a, b, c] = await three()
  const d = await LibraryPeer.create()
  await join(d, a, { settings: { cluster: { leaveOnShutdown: true } } })
  await account(a.running.cluster, 'alice')
  await a.running.internals.admissions.recordRemoval(d.id, {})
  await d.stop()
  expect(await a.running.secretAdmits()).toBe(true)
  await remove(c, a)

  await join(d, b)
  await d.stop()
  d.wipe()
  await join(d, b)
  expect(a.running.session.peers.storagePeers()).toContain(d.id)
  expect(await a.running.secretAdmits()).toBe(false)
})

it('without backups or accounts, a removed peer rejoins, and its removal adds no pin and has no later effect', async () => {
  const [a, , c] = await three()
  await remove(c, a)
  expect(await flat(a.running.cluster.pins(PinType.all))).toEqual([])
  await join(c, a)
  await save(a)
  await join(await LibraryPeer.create(), a)
})

it('an administrator who adds a peer invites it, until the next removal', async () => {
  const [a, , c] = await three()
  await account(a.running.cluster, 'alice')
  await remove(c, a)
  const waiting = c.start({ initPeerset: [a.address] })
  await eventually(() => a.running.cluster.peerAdd(c.id))
  await waiting
  await remove(c, a)
  await expectRefused(c, a)
})

it('a new secret admits again, and the former one still does not', async () => {
  const [a, b] = await Promise.all([LibraryPeer.create(), LibraryPeer.create()])
  await a.start({ secretId: 'first' })
  await join(b, a)
  await remove(b, a)
  await account(a.running.cluster, 'alice')
  const admitsWith = async (secretId: string) => {
    await a.stop()
    return (await a.start({ secretId })).secretAdmits()
  }
  expect([await admitsWith('second'), await admitsWith('first')]).toEqual([true, false])
})

it('a removal outlasts the loss of the raft directory', async () => {
  const [a, b] = await Promise.all([LibraryPeer.create(), LibraryPeer.create()])
  await a.start()
  await join(b, a)
  await remove(b, a)
  await a.stop()
  a.wipe('raft')
  await a.start()
  await save(a)
  await expectRefused(b, a)
})

const backupOf = async ({ running }: LibraryPeer) => (await Array.fromAsync(running.cluster.backup())).join('')
const restore = ({ running }: LibraryPeer, backup: string, options = {}) =>
  Array.fromAsync(running.cluster.restore(once(backup), options))

it('after the loss of all disks, a restore keeps the removed peer out and lets the members back', async () => {
  const [a, b, c] = await three()
  await account(a.running.cluster, 'alice')
  expect(await backupOf(a)).not.toContain('admissions')
  await remove(c, a)
  const backup = await backupOf(a)
  await Promise.all([a.stop(), b.stop()])
  b.wipe()
  const fresh = await LibraryPeer.create()
  members.push(fresh)
  await fresh.start()
  await account(fresh.running.cluster, 'bob')
  await restore(fresh, backup, { isDryRun: true })
  expect(await fresh.running.secretAdmits()).toBe(true)

  await restore(fresh, backup, { refusesNewTokens: true })
  for (const peer of [b, c]) await expectRefused(peer, fresh)
  await restore(fresh, backup.replace(`"${c.id}":1`, `"${c.id}":2`))
  await expectRefused(c, fresh)
  await join(b, fresh)
})

it('a peer that left by itself returns after a new secret and a later removal, unlike one that was removed', async () => {
  const [a, left, removed] = await Promise.all([LibraryPeer.create(), LibraryPeer.create(), LibraryPeer.create()])
  await a.start()
  await join(removed, a)
  await remove(removed, a)
  await join(left, a, { settings: { cluster: { leaveOnShutdown: true } } })
  await account(a.running.cluster, 'alice')
  await left.stop()
  await a.stop()
  await a.start({ secretId: 'new' })
  await a.running.cluster.peerRemove((await LibraryPeer.create()).id)
  await expectRefused(removed, a)
  await join(left, a)
})

it('the plan of a removal names a remaining member that would still admit the peer, or that may', async () => {
  const [a, b, c] = await three()
  await account(a.running.cluster, 'alice')
  const secretOf = async ({ id }: LibraryPeer) =>
    (await a.running.cluster.removalPlan([id])).leftovers.find(({ what }) => what.includes('cluster secret'))?.what
  expect(await secretOf(c)).toMatch(/only with `ipfs-cluster-ctl peers invite`$/)
  await b.stop()
  expect(await secretOf(c)).toMatch(new RegExp(`peers invite\`, unless .*: ${b.id}$`))
  await b.startWithout('Cluster.Admissions')
  await eventually(async () => expect(await secretOf(c)).toMatch(new RegExp(`brings it back through .*: ${b.id}$`)))
  expect(await secretOf(b)).toMatch(/peers invite`$/)
})

it('the removal of a non-member reports that it locks the ID out, once the cluster has something to protect', async () => {
  const [a, stranger] = await Promise.all([LibraryPeer.create(), LibraryPeer.create()])
  const { cluster } = await a.start()
  const isLockedOut = async () => (await flat(cluster.peerRemoval(stranger.id))).at(-1)?.isLockedOut
  expect(await isLockedOut()).toBeUndefined()
  await save(a)
  expect(await isLockedOut()).toBe(true)
})
