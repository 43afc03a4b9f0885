import { mkdirSync, readFileSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { account, accountAtFormat3 } from '@cluster/account-service/harness'
import { Tables } from '@cluster/accounts'
import { eventually } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'

/** A restarted peer with an account of version 1. */
async function upgraded() {
  const peer = await LibraryPeer.create()
  await accountAtFormat3(await peer.start(), 'alice')
  await peer.stop()
  const onAccountsUpgrade = vi.fn(async () => {})
  const { cluster, session } = await peer.start({ onAccountsUpgrade })
  return { cluster, session, onAccountsUpgrade, backup: join(peer.folder, 'raft.before-5.backup') }
}

it('neither a feature nor a request of a member switches an upgraded cluster, and the error names the command', async () => {
  const { cluster, session, onAccountsUpgrade } = await upgraded()
  await account(cluster, 'bob')
  await expect(cluster.accounts.setSuspended('alice', true)).rejects.toThrow('ipfs-cluster-ctl finalize-upgrade')
  await expect(session.accountLog?.commit(['{"type":"upgrade"}'])).rejects.toThrow('ipfs-cluster-ctl finalize-upgrade')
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

const versionOn = ({ running }: LibraryPeer): number => {
  const { accountLog } = running.session
  return accountLog === undefined ? 0 : new Tables(accountLog.rows).version
}

it.each([
  { data: 'new', hasNewData: true, version: 3 },
  { data: 'upgraded', hasNewData: false, version: 2 },
])('the first account brings version $version if a member that is down has $data data', async (row) => {
  const [first, , last] = await LibraryPeer.three()
  await last.stop()
  await last.start({ hasNewData: row.hasNewData })
  const { releases } = first.running.internals
  await eventually(async () => expect(await releases.of(last.id)).toBe(row.hasNewData ? '2.0.0-new' : '2.0.0'))
  await last.stop()
  await account(first.running.cluster, 'alice')
  expect(versionOn(first)).toBe(row.version)
  expect(await first.running.cluster.accounts.setSuspended('alice', true)).toHaveProperty('suspendedAt')
})

it('data that a peer finds at its start gets format 4 with the first account, and format 5 only by the command', async () => {
  const peer = await LibraryPeer.create()
  await peer.start()
  await peer.stop()
  const onAccountsUpgrade = vi.fn(async (_format: number) => {})
  const { cluster, session } = await peer.start({ onAccountsUpgrade })
  await account(cluster, 'alice')
  await expect(session.accountLog?.commit(['{"type":"upgrade","version":3}'])).rejects.toThrow('finalize-upgrade')
  expect([versionOn(peer), onAccountsUpgrade.mock.calls]).toEqual([2, [[4]]])
  expect(await cluster.accounts.finalizeUpgrade()).toMatchObject({ hasSwitched: true })
  // A request that a member sent before the switch must not undo it.
  await session.accountLog?.commit(['{"type":"finalize"}'])
  expect([versionOn(peer), onAccountsUpgrade.mock.calls]).toEqual([3, [[4], [5]]])
})
