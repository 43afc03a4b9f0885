import { ALL, account, accountAtFormat3, ROOT } from '@cluster/account-service/harness'
import { flat, MemoryLogger, once } from '@cluster/testkit'
import { now, pass, run } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'
import { backupOf } from './support.ts'

const FULL = { account: 'alice', scopes: ALL }

async function withKey(options: Parameters<typeof virtualPeer>[0] = {}) {
  const { cluster } = await virtualPeer({ hasNewData: true, ...options })
  await run(account(cluster, 'alice'))
  const { accounts } = cluster
  const tokens = accounts.tokensFor(undefined)
  return { cluster, accounts, tokens, key: await run(tokens.createS3Key(FULL, ROOT)) }
}

it('an S3 key is no bearer token, and a bearer token is no S3 key', async () => {
  const { accounts, key } = await withKey()
  expect(accounts.authenticateKey(key.accessKeyId)).toMatchObject({ token: FULL, secret: key.secretAccessKey })
  expect(() => accounts.authenticate(key.secretAccessKey)).toThrow('not valid')
  const { id } = await run(accounts.createToken(FULL))
  expect(() => accounts.authenticateKey(`IPFSC${id.toUpperCase()}`)).toThrow('not valid')
})

it('an S3 key ends like a token', async () => {
  const { accounts, tokens, key } = await withKey()
  const expiring = await run(tokens.createS3Key({ ...FULL, expiresAt: now() + 5_000 }))
  const parent = await run(accounts.createToken(FULL))
  const child = await run(accounts.tokensFor(parent).createS3Key(FULL))
  await run(tokens.revoke(parent.id))
  expect(() => accounts.authenticateKey(child.accessKeyId)).toThrow('revoked')
  await pass(5_000)
  expect(() => accounts.authenticateKey(expiring.accessKeyId)).toThrow('expired')
  await run(accounts.setSuspended('alice', true))
  expect(() => accounts.authenticateKey(key.accessKeyId)).toThrow('suspended')
  await run(tokens.revoke(key.accessKeyId))
  expect(() => accounts.authenticateKey(key.accessKeyId)).toThrow('revoked')
})

it('an S3 key has no more scopes than its creator, and never the scope admin', async () => {
  const { accounts, tokens } = await withKey()
  expect((await run(tokens.createS3Key({ account: 'alice', scopes: ['admin'] }))).scopes).toEqual(ALL)
  const reader = await run(accounts.createToken({ account: 'alice', scopes: ['read'] }))
  await expect(run(accounts.tokensFor(reader).createS3Key(FULL))).rejects.toMatchObject({ code: 'SCOPE_MISSING' })
})

it('only a backup has the secret, and the key works in another cluster that restores it', async () => {
  const logger = new MemoryLogger()
  const { cluster, accounts, tokens, key } = await withKey({ logger })
  const backup = await run(backupOf(cluster))
  const other = (await virtualPeer({ hasNewData: true })).cluster
  const restored = await run(flat(other.restore(once(backup), ROOT)))
  expect(other.accounts.authenticateKey(key.accessKeyId).secret).toBe(key.secretAccessKey)

  const { token } = accounts.authenticateKey(key.accessKeyId)
  const listed = await run(tokens.list())
  const revoked = await run(tokens.revoke(key.secretAccessKey))
  await run(accounts.remove('alice', ROOT))
  const shown = [token, listed, revoked, restored, await run(flat(cluster.history())), logger.lines]
  const text = JSON.stringify(shown, (_, value) => (typeof value === 'bigint' ? String(value) : value))
  expect(text).toContain(key.accessKeyId)
  expect(text).not.toContain(key.secretAccessKey.slice(-16))
})

it('an S3 key needs the latest data format, since earlier peers would drop its secret', async () => {
  const peer = await virtualPeer()
  await run(accountAtFormat3(peer, 'alice'))
  await expect(run(peer.cluster.accounts.tokensFor(undefined).createS3Key(FULL))).rejects.toThrow('data format 5')
})
