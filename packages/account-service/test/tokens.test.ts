import type { AccountView, AddOptions, AddSource } from '@cluster/interface'
import { addOptions, once } from '@cluster/testkit'
import { now, until } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { ALL, account, cidsOf } from './support/accounts.ts'
import { startService } from './support/service.ts'

const DAY_MS = 86_400_000
const FULL = { account: 'alice', scopes: ALL }
const READ = { account: 'alice', scopes: ['read'] } as const
const code = (code: string) => expect.objectContaining({ code })

async function withAlice(...options: Parameters<typeof startService>) {
  const { cluster, session } = await startService(...options)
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

it('a token grants no more scopes, time or accounts than it has', async () => {
  const { accounts, root } = await withAlice()
  const expiresAt = now() + DAY_MS
  const child = await accounts.tokensFor(root).create({ ...READ, expiresAt })
  const ofChild = accounts.tokensFor(child)
  expect(await ofChild.create(READ)).toMatchObject({ parent: child.id, expiresAt })
  await expect(ofChild.create(FULL)).rejects.toEqual(code('SCOPE_MISSING'))
  await expect(ofChild.create({ account: 'alice', maxBytes: 1 })).rejects.toEqual(code('SCOPE_MISSING'))
  await expect(ofChild.create({ ...READ, expiresAt: expiresAt + 1 })).rejects.toThrow('outlive')
  await expect(ofChild.create({ ...READ, account: 'bob' })).rejects.toEqual(code('ACCESS_DENIED'))
  await expect(ofChild.list('bob')).rejects.toEqual(code('ACCESS_DENIED'))
  await expect(accounts.tokensFor(root).create({ ...READ, expiresAt: expiresAt + 366 * DAY_MS })).rejects.toThrow('366')
})

it('tokens nest three levels deep, and end with any of their ancestors', async () => {
  const { accounts, root } = await withAlice()
  const first = await accounts.tokensFor(root).create(FULL)
  const third = await accounts.tokensFor(await accounts.tokensFor(first).create(FULL)).create(FULL)
  await expect(accounts.tokensFor(third).create(FULL)).rejects.toThrow('3 levels')
  await accounts.tokensFor(first).revoke(first.id)
  expect(() => accounts.authenticate(third.token)).toThrow('revoked')
  expect((await accounts.tokens()).filter(({ revokedAt }) => !revokedAt)).toMatchObject([{ id: root.id }])
})

it('only an issued token with all scopes reaches beyond its descendants, and never an admin token', async () => {
  const { accounts, root } = await withAlice()
  const reader = await accounts.createToken(READ)
  const admin = await accounts.createToken({ account: 'alice', scopes: ['admin'] })
  const child = await accounts.tokensFor(root).create(FULL)
  for (const holder of [reader, child]) {
    expect(await accounts.tokensFor(holder).list()).toMatchObject([{ id: holder.id }])
    await expect(accounts.tokensFor(holder).revoke(root.id)).rejects.toEqual(code('TOKEN_NOT_FOUND'))
  }
  expect(await accounts.tokensFor(root).list()).toHaveLength(3)
  await expect(accounts.tokensFor(root).revoke(admin.id)).rejects.toEqual(code('TOKEN_NOT_FOUND'))
  expect((await accounts.tokensFor(root).revoke(reader.id)).revokedAt).toBeDefined()
})

it('the leader deletes a created token an hour after its expiry', async () => {
  const { accounts, root, session } = await withAlice({ settings: { cluster: { stateSyncIntervalMs: 50 } } })
  const expired = (id: string, expiresAt: number) => {
    const fields = { label: '', createdAt: 1, expiresAt, hash: '0'.repeat(64), ancestors: [root.id] }
    return JSON.stringify({ type: 'token', token: { ...READ, ...fields, id } })
  }
  const recent = 'a'.repeat(16)
  await session.accountLog?.commit([expired(recent, now() - 60_000), expired('b'.repeat(16), now() - DAY_MS)])
  await until(async () => expect(await accounts.tokens()).toMatchObject([{ id: recent }, { id: root.id }]))
})

it.each<[string, readonly string[], Partial<AddOptions>]>([
  ['files that together exceed it', ['a'.repeat(5_000), 'b'.repeat(5_001)], {}],
  ['countless empty files', Array(1_001).fill(''), {}],
  [
    'a DAG of tiny chunks',
    [1, 2, 3].map((k) => Array.from({ length: 800 }, (_, i) => k * 1_000 + i).join('')),
    { chunker: 'size-1' },
  ],
])('the limit of an upload token refuses %s, and the token is used up', async (_, texts, options) => {
  const { cluster, uploadToken } = await withAlice()
  const view = cluster.uploadViewOf(await uploadToken(10_000))
  await expect(upload(view, texts, options)).rejects.toEqual(code('UPLOAD_TOO_LARGE'))
  await expect(upload(view, ['a'])).rejects.toThrow('already been used')
  expect(await cidsOf(cluster)).toEqual([])
})
