import { ALL, account, cidsOf, ROOT, reaches } from '@cluster/account-service/harness'
import { pinOf } from '@cluster/interface'
import { cidOf, flat, once } from '@cluster/testkit'
import { pass, until } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'
import { backupOf } from './support.ts'

const [a, b, c] = ['a', 'b', 'c'].map(cidOf) as [string, string, string]

async function filled() {
  const peer = await virtualPeer()
  const { cluster } = peer
  const alice = await account(cluster, 'alice', { pins: 5 })
  const token = await cluster.accounts.createToken({ account: 'alice', scopes: ['read'] })
  const request = await alice.requests.create({ cid: a, name: 'hers', metadata: { k: 'v' } })
  await alice.pin(pinOf(b))
  await cluster.pin(pinOf(b, { name: 'own' }))
  return { ...peer, alice, token, request, backup: await backupOf(cluster) }
}

it('a backup brings accounts, tokens and requests into a new cluster, and holds no secret', async () => {
  const { backup, token, request } = await filled()
  expect(backup).not.toContain(token.token.slice(-64))
  expect(JSON.parse(backup.trimEnd().split('\n').at(-1) ?? '').backup).toMatchObject({ format: 2, pins: 2 })
  const { cluster } = await virtualPeer()
  expect((await flat(cluster.restore(once(backup))))[0]).toMatchObject({ code: 'ACCESS_DENIED' })
  expect((await flat(cluster.restore(once(backup), ROOT))).filter(({ error }) => error !== '')).toEqual([])
  expect(cluster.accounts.authenticate(token.token)).toMatchObject({ account: 'alice', scopes: ['read'] })
  const alice = cluster.viewOf('alice', ALL)
  await reaches(alice, request.id, 'pinned')
  expect(await alice.requests.get(request.id)).toMatchObject({ ...request, status: 'pinned' })
  expect(await flat(cluster.restore(once(backup), ROOT))).toEqual([])
  await alice.unpin(a)
  await alice.unpin(b)
  expect(await flat(cluster.pins(0))).toMatchObject([{ cid: b, name: 'own', metadata: {} }])
})

it('a restore does not revive a revoked token, and what it removes can be undone', async () => {
  const { cluster, alice, token, backup } = await filled()
  await cluster.accounts.revokeToken(token.id)
  await alice.pin(pinOf(c))
  expect(await flat(cluster.restore(once(backup), ROOT))).toMatchObject([{ cid: c, change: 'keep' }])
  const tooMany = cluster.restore(once(backup), { ...ROOT, removesOthers: true, maxRemovals: 0 })
  await expect(flat(tooMany)).rejects.toMatchObject({ code: 'TOO_MANY_REMOVALS' })
  const [removed] = await flat(cluster.restore(once(backup), { ...ROOT, removesOthers: true }))
  expect(removed).toMatchObject({ cid: c, change: 'remove', what: 'request of alice', error: '' })
  expect(() => cluster.accounts.authenticate(token.token)).toThrow('revoked')
  await flat(cluster.undo(removed?.operation ?? ''))
  await alice.unpin(c)
  expect(await cidsOf(cluster)).toEqual([a, b].sort())
})

it('only an administrator can undo what a restore or a removal did to a quota', async () => {
  const { cluster, alice, backup } = await filled()
  const quota = async () => (await cluster.accounts.get('alice')).quota.pins
  await cluster.accounts.setQuota('alice', { pins: 9 })
  const [{ operation = '' } = {}] = await flat(cluster.restore(once(backup), ROOT))
  await expect(flat(alice.undo?.(operation))).rejects.toMatchObject({ code: 'OPERATION_NOT_FOUND' })
  expect(await quota()).toBe(5)
  await flat(cluster.undo(operation, ROOT))
  expect(await quota()).toBe(9)

  const removal = await cluster.accounts.remove('alice', { isForced: true })
  await flat(cluster.undo(removal.operation, ROOT))
  await cluster.accounts.setQuota('alice', { pins: 3 })
  await flat(alice.undo?.(removal.operation))
  expect(await quota()).toBe(3)
})

it("the administrator's history lists operations that have changed no pin", async () => {
  const { cluster, alice, backup } = await filled()
  await flat(alice.editPins?.({ cids: [a] }, { metadata: { k: null } }))
  await flat(cluster.restore(once(backup), ROOT))
  await account(cluster, 'empty')
  await cluster.accounts.remove('empty', ROOT)
  await cluster.accounts.remove('alice', { ...ROOT, isForced: true })
  const listed = (await cluster.operations()).map(({ command, unpinned, overwritten }) => [
    command,
    unpinned,
    overwritten,
  ])
  expect(listed.sort()).toEqual([
    ['remove-account', 0, 0],
    ['remove-account', 2, 0],
    ['restore', 0, 1],
  ])
})

it('a truncated backup creates no account', async () => {
  const { backup } = await filled()
  const { cluster } = await virtualPeer()
  await expect(flat(cluster.restore(once(backup.slice(0, -200)), ROOT))).rejects.toMatchObject({
    code: 'BACKUP_DAMAGED',
  })
  expect(cluster.accounts.isEnabled).toBe(false)
})

it('removing an account needs force, keeps its content for the grace period, and can be undone', async () => {
  const { cluster, ipfs, token, request } = await filled()
  await until(() => ipfs.pinned.has(a))
  await expect(cluster.accounts.remove('alice')).rejects.toMatchObject({ code: 'ACCOUNT_NOT_EMPTY' })
  const { operation, ...counts } = await cluster.accounts.remove('alice', { isForced: true })
  expect([counts, await cidsOf(cluster)]).toEqual([{ requests: 2, tokens: 1 }, [b]])
  await flat(cluster.undo(operation, ROOT))
  expect(await cluster.viewOf('alice', ALL).requests.get(request.id)).toMatchObject({ name: 'hers' })
  expect((await cluster.accounts.get('alice')).quota).toEqual({ pins: 5 })
  expect(ipfs.journal).not.toContain(`unpin ${a}`)
  expect(() => cluster.accounts.authenticate(token.token)).toThrow('revoked')
})

it('a new account with the name of a removed one inherits nothing', async () => {
  const { cluster, token, backup } = await filled()
  const { operation } = await cluster.accounts.remove('alice', { isForced: true })
  // The time of their creation tells accounts of one name apart.
  await pass(1)
  const alice = await account(cluster, 'alice')
  expect(await flat(alice.history?.())).toEqual([])
  await expect(flat(alice.undo?.(operation))).rejects.toMatchObject({ code: 'OPERATION_NOT_FOUND' })
  for (const attempt of [() => cluster.undo(operation, ROOT), () => cluster.restore(once(backup), ROOT)]) {
    const errors = (await flat(attempt())).map(({ error }) => error)
    expect(errors).toEqual(Array(3).fill(expect.stringContaining('a former account named "alice"')))
  }
  expect(await alice.requests.account()).toEqual(expect.objectContaining({ quota: {} }))
  expect(await cidsOf(alice)).toEqual([])
  expect(() => cluster.accounts.authenticate(token.token)).toThrow('revoked')
})

it("an account undoes its own unpin, and an administrator's undo leaves requests alone", async () => {
  const { cluster, alice } = await filled()
  await alice.unpin(a)
  await flat(alice.undo?.((await alice.operations?.())?.[0]?.operation ?? ''))
  expect(await alice.pinGet(a)).toMatchObject({ name: 'hers', metadata: { k: 'v' } })
  await cluster.unpin(b)
  const [unpinned, ...others] = await cluster.operations()
  expect([unpinned, others]).toMatchObject([{ unpinned: 1 }, []])
  await alice.unpin(b)
  await flat(cluster.undo(unpinned?.operation ?? ''))
  expect(await cluster.pinGet(b)).toMatchObject({ name: 'own', metadata: {} })
})

it('a restore brings back the versions of a named pin, in their order, and releases none', async () => {
  const { cluster } = await virtualPeer()
  const alice = await account(cluster, 'alice')
  const set = async (cid: string, keep?: number) =>
    reaches(alice, (await alice.requests.set({ cid, name: 'site' }, { keep, isConfirmed: true })).id, 'pinned')
  const versions = async () => (await alice.requests.list({ statuses: ['pinned'] })).requests.map(({ cid }) => cid)
  await set(a, 2)
  await set(b)
  const backup = await backupOf(cluster)
  await set(a, 1)
  await set(c)
  await until(async () => expect(await cidsOf(cluster)).toEqual([c]))
  await flat(cluster.restore(once(backup), ROOT))
  await until(async () => expect(await versions()).toEqual([c, b, a]))
  await set(a, 3)
  await flat(cluster.restore(once(backup), { ...ROOT, removesOthers: true }))
  // The rollback to `a` is later than the backup, and stands.
  expect(await versions()).toEqual([a, b])
  await set(c, 2)
  expect(await versions()).toEqual([c, a])
  await until(async () => expect(await cidsOf(cluster)).toEqual([a, c].sort()))
})

it('old history entries are dropped', async () => {
  const history = { retentionMs: 100, gracePeriodMs: 0, maxBytes: 1 << 20 }
  const { cluster } = await virtualPeer({ settings: { cluster: { history, stateSyncIntervalMs: 20 } } })
  const alice = await account(cluster, 'alice')
  await alice.pin(pinOf(a))
  await alice.unpin(a)
  await until(async () => expect(await flat(alice.history?.())).toEqual([]))
})
