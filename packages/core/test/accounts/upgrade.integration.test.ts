import { mkdirSync, readFileSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { UPGRADE_REQUEST } from '@cluster/accounts'
import { expect, it, vi } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'
import { account } from './support.ts'

/** A restarted peer with an account of version 1. */
async function upgraded() {
  const peer = await LibraryPeer.create()
  await account((await peer.start({ holdsUpgrade: true })).cluster, 'alice')
  await peer.stop()
  const onAccountsUpgrade = vi.fn(async () => {})
  const { cluster, session } = await peer.start({ onAccountsUpgrade })
  return { cluster, session, onAccountsUpgrade, backup: join(peer.folder, 'raft.before-4.backup') }
}

it('neither a feature nor a follower of 1.1.0 switches an upgraded cluster, and the error names the command', async () => {
  const { cluster, session, onAccountsUpgrade } = await upgraded()
  await account(cluster, 'bob')
  await expect(cluster.accounts.setSuspended('alice', true)).rejects.toThrow('ipfs-cluster-ctl finalize-upgrade')
  await expect(session.accountLog?.commit([UPGRADE_REQUEST])).rejects.toThrow('ipfs-cluster-ctl finalize-upgrade')
  expect(onAccountsUpgrade).not.toHaveBeenCalled()
})

it('the command switches only after a backup, and only once', async () => {
  const { cluster, onAccountsUpgrade, backup } = await upgraded()
  const { accounts } = cluster
  mkdirSync(backup)
  await expect(accounts.finalizeUpgrade()).rejects.toMatchObject({ code: 'DISK_FAILED' })
  expect(onAccountsUpgrade).not.toHaveBeenCalled()
  rmdirSync(backup)
  expect(await Promise.all([accounts.finalizeUpgrade(), accounts.finalizeUpgrade()])).toEqual([
    { hasSwitched: true, backup },
    { hasSwitched: false, backup: '' },
  ])
  expect(readFileSync(backup, 'utf8')).toContain('"alice"')
  expect(await accounts.setSuspended('alice', true)).toHaveProperty('suspendedAt')
})
