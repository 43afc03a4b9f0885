import { ALL, account, ROOT } from '@cluster/account-service/harness'
import { flat, MemoryLogger, once } from '@cluster/testkit'
import { run } from '@cluster/testkit/harness'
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
