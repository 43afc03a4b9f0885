import { account, ROOT, reaches } from '@cluster/account-service/harness'
import { keyOf } from '@cluster/connector-kit'
import { PinKey, pinOf, type RestoredPin } from '@cluster/interface'
import { blocks, DagIpfs, leaf } from '@cluster/replica/harness'
import { backupTrailerOf } from '@cluster/runtime/backup-format'
import { cidOf, flat, once } from '@cluster/testkit'
import { pass } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import type { StoredBackup } from '../../src/index.ts'
import { backupOf } from '../accounts/support.ts'
import { virtualPeer } from '../support/virtual-peer.ts'

const [shared, first, second] = ['shared', 'first', 'second'].map((text) => `${leaf(text)}`) as [string, string, string]

function stored(text: string, isUnrestored = false): StoredBackup {
  const trailer = backupTrailerOf(JSON.parse(text.trimEnd().split('\n').at(-1) ?? ''))
  if (trailer === undefined) throw new RangeError('no trailer')
  return { ...trailer, file: trailer.time, isUnrestored, read: () => once(text) }
}

async function peerWith(backups: readonly StoredBackup[] = []) {
  await pass(1_000)
  const { cluster, ipfs } = await virtualPeer({ pinsetBackups: async () => backups })
  const dags = new DagIpfs(ipfs)
  for (const each of ['shared', 'first', 'second'].map(leaf))
    dags.stored.set(keyOf(each), blocks.get(`${each}`) as Uint8Array)
  return cluster
}

/** A cluster with a token, a share and a site, and its backup. */
async function yesterday() {
  const cluster = await peerWith()
  const alice = await account(cluster, 'alice')
  const token = await cluster.accounts.createToken({ account: 'alice', scopes: ['read'] })
  await alice.pin(pinOf(cidOf('hers')))
  await cluster.pin(pinOf(shared, { metadata: { [PinKey.published]: shared } }))
  const admin = cluster.viewOf('admin', ['read', 'pin', 'unpin'])
  const publish = async (cid: string) =>
    reaches(admin, (await admin.requests.set({ cid, name: 'blog' }, { keep: 3 })).id, 'pinned')
  await publish(first)
  await cluster.sites.set({ name: 'blog' })
  const backup = await backupOf(cluster)
  await pass(1_000)
  return { cluster, token, publish, backup }
}

const endedBy = (steps: readonly RestoredPin[]) => steps.flatMap(({ staysEnded }) => staysEnded ?? [])
const errorsOf = (steps: readonly RestoredPin[]) => steps.flatMap(({ error }) => error || [])

describe.each([
  ['restore', ROOT],
  ['restore --merge', { ...ROOT, merges: true }],
  ['restore --remove', { ...ROOT, removesOthers: true }],
])('%s after a loss', (_, options) => {
  it('revives nothing that has ended in a pinset backup, nor does a second run without that backup', async () => {
    const { cluster: lost, token, backup } = await yesterday()
    await lost.accounts.revokeToken(token.id)
    await lost.accounts.setSuspended('alice', true)
    await flat(lost.editPins({ cids: [shared] }, { metadata: { [PinKey.published]: null } }))
    await lost.sites.remove({ subdomain: 'blog' })
    await lost.takedowns.block(`/ipfs/${cidOf('blocked')}`, { reason: 'abuse' })
    const backups = [stored(await backupOf(lost))]
    const cluster = await peerWith(backups)
    backups.push(stored(await backupOf(cluster)))
    for (const ended of [5, 0]) {
      const steps = await flat(cluster.restore(once(backup), options))
      expect([errorsOf(steps), endedBy(steps).length]).toEqual([[], ended])
      expect(await cluster.accounts.tokens('alice')).toMatchObject([{ revokedAt: expect.any(Number) }])
      expect(await cluster.accounts.get('alice')).toMatchObject({ suspendedAt: expect.any(Number), usage: { pins: 1 } })
      expect([await cluster.sites.list(), await cluster.sites.shares?.()]).toEqual([[], []])
      expect(await cluster.takedowns.list()).toMatchObject([{ reason: 'abuse' }])
      backups.length = 0
    }
  })

  it('gives a removed account its content back, but no access, also the second time', async () => {
    const { cluster: lost, token } = await yesterday()
    const hers = lost.viewOf('alice', ['read', 'pin', 'unpin'])
    await hers.pin(pinOf(second, { metadata: { [PinKey.published]: second } }))
    await reaches(hers, (await hers.requests.set({ cid: first, name: 'shop' }, { keep: 3 })).id, 'pinned')
    await hers.sites.set({ name: 'shop' })
    const backup = await backupOf(lost)
    await pass(1_000)
    await lost.accounts.remove('alice', { isForced: true })
    const backups = [stored(await backupOf(lost))]
    const cluster = await peerWith(backups)
    for (const _ of [1, 2]) {
      const steps = await flat(cluster.restore(once(backup), options))
      expect(endedBy(steps).join().includes('removed account alice')).toBe(backups.length > 0)
      expect([errorsOf(steps), await cluster.accounts.get('alice')]).toMatchObject([[], { usage: { pins: 3 } }])
      expect(() => cluster.accounts.authenticate(token.token)).toThrow('revoked')
      expect(await cluster.sites.list()).toMatchObject([{ name: 'blog' }])
      expect(await cluster.sites.shares?.()).toMatchObject([{ cid: shared }])
      backups.length = 0
    }
  })

  it('brings back what has never ended, although the newest pinset backup is empty', async () => {
    const { cluster: lost, token, backup } = await yesterday()
    await lost.pin(pinOf(cidOf('today')))
    const backups = [stored(await backupOf(lost))]
    const cluster = await peerWith(backups)
    backups.push(stored(await backupOf(cluster)))
    expect(endedBy(await flat(cluster.restore(once(backup), options)))).toEqual([])
    expect(cluster.accounts.authenticate(token.token)).toMatchObject({ account: 'alice' })
    expect([await cluster.sites.list(), await cluster.sites.shares?.()]).toMatchObject([[{}], [{ cid: shared }]])
  })
})

it('a restore that could not create an account does not make the next one take it for removed', async () => {
  const { cluster: lost, token, backup } = await yesterday()
  await lost.accounts.revokeToken(token.id)
  const cluster = await peerWith([stored(await backupOf(lost))])
  expect((await flat(cluster.restore(once(backup))))[0]).toMatchObject({ code: 'ACCESS_DENIED' })
  await flat(cluster.restore(once(backup), ROOT))
  expect(await cluster.accounts.get('alice')).toMatchObject({ usage: { pins: 1 } })
})

it("the peer's own backup of a lost pinset gives a site its versions back, except for one that was removed since", async () => {
  const { cluster: lost, publish, backup } = await yesterday()
  await publish(second)
  const today = await backupOf(lost)
  const cluster = await peerWith([stored(today, true)])
  const admin = cluster.viewOf('admin', ['read', 'pin', 'unpin'])
  const versions = async () => (await admin.requests.list({})).requests
  await flat(cluster.restore(once(backup), ROOT))
  expect(errorsOf(await flat(cluster.restore(once(today), ROOT)))).toEqual([])
  expect([await versions(), await cluster.sites.list()]).toMatchObject([[{ cid: second }, { cid: first }], [{}]])
  await flat(
    cluster.bulk(ReadableStream.from([{ type: 'unpin', cid: second, request: (await versions())[0]?.id } as const])),
  )
  expect(await flat(cluster.restore(once(today), ROOT))).toMatchObject([
    { cid: second, change: 'keep', what: expect.stringMatching(/, removed here$/) },
  ])
  expect(await versions()).toMatchObject([{ cid: first }])
})
