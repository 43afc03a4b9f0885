import { now, pass, run } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { ALL, account, accountAtFormat3, ROOT } from './support/accounts.ts'
import { startService } from './support/service.ts'

const FULL = { account: 'alice', scopes: ALL }

async function withKey(options: Parameters<typeof startService>[0] = {}) {
  const { cluster } = await startService({ hasNewData: true, ...options })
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

it('an S3 key needs the latest data format, since earlier peers would drop its secret', async () => {
  const peer = await startService()
  await run(accountAtFormat3(peer, 'alice'))
  await expect(run(peer.cluster.accounts.tokensFor(undefined).createS3Key(FULL))).rejects.toThrow('data format 5')
})
