import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ALL, account, cidsOf, ROOT, STALE_MAX_MS } from '@cluster/account-service/harness'
import { type PartialAddOptions, pinOf } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { cidOf, eventually } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'
import { reaches } from './support.ts'

const a = cidOf('a')
const factors = (n: number) => ({ replicationFactorMin: n, replicationFactorMax: n })

it('concurrent requests through three peers cannot exceed the quota, and survive the loss of a disk', async () => {
  const peers = await LibraryPeer.three()
  await account(peers[0].running.cluster, 'alice', { pins: 10 })
  const pins = Array.from({ length: 30 }, (_, i) =>
    peers[i % 3]?.running.cluster.viewOf('alice', ALL).pin(pinOf(cidOf(`${i}`))),
  )
  expect((await Promise.allSettled(pins)).filter(({ status }) => status === 'fulfilled')).toHaveLength(10)
  const [, , last] = peers
  await last.stop()
  last.wipe('raft')
  const { cluster } = await last.start()
  expect(await cidsOf(cluster.viewOf('alice', ALL))).toHaveLength(10)
  await eventually(async () => expect((await cluster.accounts.get('alice')).usage.pinned).toBe(10))
})

it('versions stay on their peer while it is up, and one of the edits that race through three peers wins', async () => {
  const peers = await LibraryPeer.three()
  const [first] = peers
  const save = async ({ running }: LibraryPeer, content: string, options: PartialAddOptions = {}) =>
    (await Array.fromAsync(running.cluster.add({ path: 'a', content }, { name: 'docs', keep: 2, ...options }))).at(-1)
  for (const { id } of peers) {
    await save(first, `on ${id}`, { ...factors(1), userAllocations: [id] })
    expect(await save(first, `after ${id}`)).toMatchObject({ allocations: [id] })
  }
  const { cid: ifCurrent } = await first.running.cluster.resolveName('docs')
  const edits = peers.map((peer) =>
    save(peer, peer.id, { ifCurrent }).then(
      () => 'done',
      ({ code }) => code,
    ),
  )
  expect((await Promise.all(edits)).sort()).toEqual(['NAME_CHANGED', 'NAME_CHANGED', 'done'])
  await peers[2].stop()
  expect((await save(first, 'without its peer'))?.allocations).not.toContain(peers[2].id)
})

it('a CID has the highest replication that is asked for, also after a request for all peers has ended', async () => {
  const [{ running }] = await LibraryPeer.three()
  const { cluster } = running
  const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
  await alice.pin(pinOf(a, factors(1)))
  await reaches(bob, (await bob.requests.create({ cid: a, ...factors(2) })).id, 'pinned')
  expect(await cluster.pinGet(a)).toMatchObject({ ...factors(2), allocations: { length: 2 } })
  await cluster.pin(pinOf(a, factors(-1)))
  expect(await cluster.pinGet(a)).toMatchObject({ ...factors(-1), allocations: [] })
  await cluster.unpin(a)
  await bob.unpin(a)
  expect(await cluster.pinGet(a)).toMatchObject({ ...factors(1), allocations: { length: 3 } })
  await eventually(async () => {
    await cluster.recover(a)
    expect((await cluster.pinGet(a)).allocations).toHaveLength(1)
  })
  expect(await alice.pinGet(a)).toMatchObject(factors(1))
})

it('a revocation reaches every peer, and a peer without a leader stops accepting tokens', async () => {
  const [first, second, third] = await LibraryPeer.three()
  const { accounts } = first.running.cluster
  await accounts.create('alice', {}, ROOT)
  const revoked = await accounts.createToken({ account: 'alice', scopes: ALL })
  const kept = await accounts.createToken({ account: 'alice', scopes: ALL })
  await second.running.cluster.accounts.revokeToken(revoked.token)
  const other = third.running.cluster.accounts
  await eventually(() => expect(() => other.authenticate(revoked.token)).toThrow('revoked'))
  expect(other.authenticate(kept.token).id).toBe(kept.id)
  expect(() => other.authenticate(`${kept.token.slice(0, -8)}00000000`)).toThrow('not valid')
  await Promise.all([first.stop(), second.stop()])
  await eventually(() => third.running.cluster.peerStatus().role !== 'leader')
  const later = systemClock.monotonic() + STALE_MAX_MS + 1
  using _ = vi.spyOn(systemClock, 'monotonic').mockReturnValue(later)
  expect(() => other.authenticate(kept.token)).toThrow(expect.objectContaining({ code: 'TOKENS_SUSPENDED' }))
})

it('the first account needs an authenticated user, but not every member', async () => {
  const [first, second, down] = await LibraryPeer.three()
  const { accounts } = first.running.cluster
  await down.stop()
  await expect(accounts.create('alice')).rejects.toMatchObject({ code: 'ACCESS_DENIED' })
  await accounts.create('alice', {}, ROOT)
  expect(second.running.cluster.accounts.requiresCredentials).toBe(true)
  await expect(accounts.setSuspended('alice', true), 'needs format 4').resolves.toBeDefined()
  const [onCredentialsRequired, onAccountsUpgrade] = [vi.fn(async () => {}), vi.fn(async () => {})]
  const { cluster } = await down.start({ onCredentialsRequired, onAccountsUpgrade })
  expect(cluster.accounts.requiresCredentials).toBe(true)
  expect(onCredentialsRequired).toHaveBeenCalled()
  await eventually(() => expect(onAccountsUpgrade).toHaveBeenCalled())
})

it('the first named pin needs a record of a member that is down, which any running member may have kept', async () => {
  const [first, second, down] = await LibraryPeer.three()
  const file = (peer: LibraryPeer) => join(peer.folder, 'raft/peer-releases.json')
  await eventually(() => expect(readFileSync(file(first), 'utf8')).toContain(down.id))
  const kept = readFileSync(file(first))
  await down.stop()
  const setWith = async (files: (peer: LibraryPeer) => string | Buffer) => {
    await Promise.all([first.stop(), second.stop()])
    for (const peer of [first, second]) writeFileSync(file(peer), files(peer))
    await Promise.all([first.start(), second.start()])
    return first.running.cluster.viewOf('admin', ALL).requests.set({ name: 'site', cid: a })
  }
  await expect(setWith(() => '{"peers":')).rejects.toMatchObject({
    code: 'RELEASE_UNKNOWN',
    data: { peers: [down.id] },
  })
  await expect(setWith((peer) => (peer === first ? kept : ''))).resolves.toMatchObject({ name: 'site' })
  expect(await second.running.internals.releases.of(down.id)).toBe('2.0.0-new')
})

it('a member that returns with a release without accounts gets no log entries until it is upgraded', async () => {
  const [first, second, last] = await LibraryPeer.three()
  await last.stop()
  await first.running.cluster.viewOf('admin', ALL).requests.set({ name: 'site', cid: a })
  const answers = [first, second].map(({ running }) =>
    vi.spyOn(running.internals.releases, 'of').mockResolvedValue('go'),
  )
  const { state, ready } = await last.start({ waitUntilReady: false })
  await eventually(() => expect(first.logged + second.logged).toContain(`${last.id} gets no log entries: it runs Go`))
  expect(await state.get(a)).toBeUndefined()
  for (const answer of answers) answer.mockRestore()
  await ready
  expect(await state.get(a)).toBeDefined()
})

it('the first account is created only once every member has recorded that it requires credentials', async () => {
  const [first, , last] = await LibraryPeer.three()
  const onCredentialsRequired = vi.fn(async () => {}).mockRejectedValueOnce(new Error('the disk is full'))
  await last.stop()
  await last.start({ onCredentialsRequired })
  const { cluster } = first.running
  await cluster.viewOf('admin', ALL).requests.set({ name: 'site', cid: a })
  expect(onCredentialsRequired, 'after a named pin').not.toHaveBeenCalled()
  await expect(cluster.accounts.create('alice', {}, ROOT)).rejects.toThrow(/the disk is full.*repeat the command/)
  expect(cluster.accounts).toMatchObject({ isEnabled: false, requiresCredentials: true })
  await expect(cluster.accounts.create('alice', {}, ROOT)).resolves.toMatchObject({ name: 'alice' })
})

it('a peer that has lost its disk gets no reply from the members until it requires credentials', async () => {
  const [first, , last] = await LibraryPeer.three()
  await account(first.running.cluster, 'alice')
  await last.names()
  await last.stop()
  last.wipe()
  const saved = Promise.withResolvers<void>()
  const onCredentialsRequired = vi.fn(() => saved.promise)
  const starting = last.start({ onCredentialsRequired, waitUntilReady: false })
  await eventually(() => expect(onCredentialsRequired.mock.calls.length).toBeGreaterThanOrEqual(2))
  expect(last.isReady).toBe(false)
  saved.resolve()
  expect((await starting).cluster.accounts.requiresCredentials).toBe(true)
})

it('a second cluster yields to members with accounts', async () => {
  const [first, second, last] = await LibraryPeer.three()
  await account(first.running.cluster, 'alice')
  await second.names()
  await Promise.all([first, second, last].map((peer) => peer.stop()))
  last.wipe()
  const { stopped } = await last.start({ initPeerset: [last.id] })
  const yielded = expect(stopped).rejects.toMatchObject({ code: 'SECOND_CLUSTER' })
  await Promise.all([first.start(), second.start()])
  await yielded
  await expect(last.stop()).rejects.toMatchObject({ code: 'SECOND_CLUSTER' })
})

it('a peer requires credentials before it becomes a member', async () => {
  const [first, joiner] = [await LibraryPeer.create(), await LibraryPeer.create()]
  const { cluster, session } = await first.start()
  await account(cluster, 'alice')
  const members: (readonly string[])[] = []
  const onCredentialsRequired = async () => void members.push(session.peers.storagePeers())
  await joiner.start({ bootstrap: [first.address], onCredentialsRequired })
  expect(members[0]).toEqual([first.id])
})

it('without accounts, a maintenance that was set without a leader spreads once there is one', async () => {
  const [first, second, third] = await LibraryPeer.three()
  await Promise.all([first, second, third].map((peer) => peer.stop()))
  const { cluster, internals } = await first.start({ waitUntilReady: false })
  await cluster.peerMaintenance(third.id, 600_000)
  expect(internals.adminStates.records).toEqual([])
  const other = await second.start()
  await eventually(() => expect(other.cluster.adminStates()).toMatchObject([{ peer: third.id }]))
})

it('adding a peer that is offline or belongs to another cluster is refused with the reason, and leaves it open', async () => {
  const [first, foreign] = [await LibraryPeer.create(), await LibraryPeer.create()]
  const { cluster, internals } = await first.start()
  await account(cluster, 'alice')
  await expect(cluster.peerAdd(foreign.id)).rejects.toThrow(`${foreign.id} cannot be asked`)
  const other = await foreign.start()
  await internals.addresses.learn([foreign.address])
  await expect(cluster.peerAdd(foreign.id)).rejects.toThrow(`but ${foreign.id} belongs to another cluster`)
  expect(other.cluster.accounts.requiresCredentials).toBe(false)
})

it('a peer that requires credentials from its start keeps a maintenance that was set without a leader', async () => {
  const [first, second, third] = await LibraryPeer.three()
  await Promise.all([first, second, third].map((peer) => peer.stop()))
  const { cluster, ready } = await first.start({ waitUntilReady: false, requiresCredentials: true })
  await cluster.peerMaintenance(third.id, 600_000, ROOT)
  await Promise.all([second.start(), ready])
  expect([cluster.accounts.requiresCredentials, cluster.adminStates()]).toMatchObject([true, [{ peer: third.id }]])
})
