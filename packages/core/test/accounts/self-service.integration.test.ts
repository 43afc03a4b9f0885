import { ALL, account, cidsOf, ROOT } from '@cluster/account-service/harness'
import { type AccountView, type AddOptions, type AddSource, PinKey, pinOf } from '@cluster/interface'
import { addOptions, cidOf, eventually, flat, once } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'
import { backupOf, onePeer, reaches } from './support.ts'

const FULL = { account: 'alice', scopes: ALL }
const READ = { account: 'alice', scopes: ['read'] } as const
const code = (code: string) => expect.objectContaining({ code })

async function withAlice(...options: Parameters<typeof onePeer>) {
  const { cluster, session } = await onePeer(...options)
  const alice = await account(cluster, 'alice')
  const { accounts } = cluster
  const root = await accounts.createToken(FULL)
  const uploadToken = (maxBytes: number) => accounts.tokensFor(root).create({ account: 'alice', maxBytes })
  return { cluster, session, alice, accounts, root, uploadToken }
}

function upload(view: AccountView, texts: readonly string[], options: Partial<AddOptions> = {}) {
  async function* sources(): AsyncGenerator<AddSource> {
    for (const [i, text] of texts.entries()) yield { type: 'file', path: `${i}`, content: once(text) }
  }
  return Array.fromAsync(view.add(sources(), addOptions({ wrap: texts.length > 1, ...options })))
}

it('an upload token neither changes nor reveals an existing pin of its content', async () => {
  const { cluster, alice, uploadToken } = await withAlice()
  const [{ cid = '' } = {}] = await upload(alice, ['text'], { name: 'mine' })
  const view = cluster.uploadViewOf(await uploadToken(4))
  expect((await upload(view, ['text'], { name: 'theirs' }))[0]?.kept).toBeFalsy()
  expect((await alice.requests.list({})).requests).toMatchObject([{ name: 'theirs' }, { name: 'mine' }])
  await expect(view.unpin(cid)).rejects.toEqual(code('SCOPE_MISSING'))
})

it('an upload token publishes only if a token that can read has allowed that', async () => {
  const { cluster, alice, accounts, root, uploadToken } = await withAlice()
  const published = { metadata: { [PinKey.published]: 'true' } }
  const wanted = { account: 'alice', maxBytes: 4, publish: true }
  const writer = await accounts.createToken({ account: 'alice', scopes: ['add'] })
  await expect(accounts.tokensFor(writer).create(wanted)).rejects.toEqual(code('SCOPE_MISSING'))

  const plain = cluster.uploadViewOf(await uploadToken(4))
  await expect(upload(plain, ['text'], published)).rejects.toThrow('this upload token cannot publish')
  expect(await cidsOf(cluster)).toEqual([])

  const view = cluster.uploadViewOf(accounts.authenticate((await accounts.tokensFor(root).create(wanted)).token))
  const [{ cid = '' } = {}] = await upload(view, ['text'], published)
  expect((await alice.pinGet(cid)).metadata[PinKey.published]).toBe(cid)
  await expect(view.pinGet(cid)).rejects.toEqual(code('SCOPE_MISSING'))
})

it('across three peers, an upload token works once, and the last use of a token is known', async () => {
  const peers = await LibraryPeer.three()
  const { accounts } = peers[0].running.cluster
  await accounts.create('alice', {}, ROOT)
  const root = await accounts.createToken(FULL)
  peers[1].running.cluster.accounts.recordUse(root.id)
  const token = await accounts.tokensFor(root).create({ account: 'alice', maxBytes: 1 })
  const results = await Promise.allSettled(
    peers.map(({ running }, i) => upload(running.cluster.uploadViewOf(token), [`${i}`])),
  )
  expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected', 'rejected'])
  await eventually(async () => (await accounts.tokens()).every(({ lastUsedAt }) => lastUsedAt), { timeoutMs: 20_000 })
})

it('a suspended account keeps its pins, also through an older backup and an undone removal', async () => {
  const { cluster, alice, accounts, root } = await withAlice()
  await alice.pin(pinOf(cidOf('a')))
  const older = await backupOf(cluster)
  const { suspendedAt } = await accounts.setSuspended('alice', true)
  await flat(cluster.restore(once(older), ROOT))
  expect(() => accounts.authenticate(root.token)).toThrow(code('ACCOUNT_SUSPENDED'))
  await flat(cluster.undo((await accounts.remove('alice', { isForced: true })).operation, ROOT))
  expect(await accounts.get('alice')).toMatchObject({ suspendedAt, usage: { pins: 1 } })
})

it('a restore does not suspend an account that has been resumed since the backup', async () => {
  const { cluster, accounts, root } = await withAlice()
  await accounts.setSuspended('alice', true)
  const older = await backupOf(cluster)
  await accounts.setSuspended('alice', false)
  await accounts.setQuota('alice', { pins: 7 })
  await flat(cluster.restore(once(older), ROOT))
  expect(accounts.authenticate(root.token).id).toBe(root.id)
  expect((await accounts.get('alice')).quota.pins).toBeUndefined()
})

it('a backup keeps suspensions, created tokens and final failures, but no upload token', async () => {
  const { cluster, alice, accounts, root, uploadToken } = await withAlice()
  await accounts.setQuota('alice', { bytes: 1 })
  const { id } = await alice.requests.create({ cid: cidOf('a') })
  await reaches(alice, id, 'failed')
  const [child, single] = [await accounts.tokensFor(root).create(READ), await uploadToken(1)]
  await accounts.setSuspended('alice', true)

  const { cluster: other } = await onePeer()
  await flat(other.restore(once(await backupOf(cluster)), ROOT))
  expect(await other.viewOf('alice', ALL).requests.get(id)).toEqual({
    ...(await alice.requests.get(id)),
    isFinal: true,
  })
  expect(await cidsOf(other)).toEqual([])
  expect(() => other.accounts.authenticate(child.token)).toThrow('suspended')
  await other.accounts.setSuspended('alice', false)
  expect(other.accounts.authenticate(child.token).parent).toBe(root.id)
  expect(() => other.accounts.authenticate(single.token)).toThrow('not valid')
})
