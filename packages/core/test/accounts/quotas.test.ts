import { ALL, account, cidsOf, reaches } from '@cluster/account-service/harness'
import { type AccountView, type AddOptions, type GlobalPinInfo, pinOf, TrackerStatus } from '@cluster/interface'
import { addOptions, cidOf, flat } from '@cluster/testkit'
import { until } from '@cluster/testkit/harness'
import { expect, it, vi } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const [a, b] = ['a', 'b'].map(cidOf) as [string, string]
const KIB = 1_024

/** Uploads distinct blocks of one KiB, and counts how many were read. */
function upload(view: AccountView, blocks: number, seed: string, more: Partial<AddOptions> = {}) {
  const read = { blocks: 0 }
  async function* content() {
    for (; read.blocks < blocks; read.blocks++) yield Buffer.alloc(KIB, `${seed} ${read.blocks} `)
  }
  async function* sources() {
    yield { type: 'file', path: 'file', content: content() } as const
  }
  return Object.assign(Array.fromAsync(view.add(sources(), addOptions({ chunker: `size-${KIB}`, ...more }))), { read })
}

it('an upload stops at the limit, and what it had sent is not charged', async () => {
  const { cluster } = await virtualPeer()
  const alice = await account(cluster, 'alice', { bytes: 20 * KIB })
  const tooLarge = upload(alice, 10_000, 'large')
  await expect(tooLarge).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED', data: { quota: 'bytes', limit: 20 * KIB } })
  expect(tooLarge.read.blocks).toBeLessThan(100)
  const [added] = await upload(alice, 15, 'small')
  expect((await alice.requests.account()).usage).toMatchObject({ pins: 1, bytes: Number(added?.size) })
  expect(await cidsOf(cluster)).toEqual([added?.cid])
})

it('a pin that turns out too large fails with that reason and is released, whatever its root declares', async () => {
  const { cluster, ipfs } = await virtualPeer()
  // The fake reads 10 bytes for each pin.
  const alice = await account(cluster, 'alice', { bytes: 15 })
  await reaches(alice, (await alice.requests.create({ cid: a })).id, 'pinned')
  const { id } = await alice.requests.create({ cid: b })
  await reaches(alice, id, 'failed')
  expect((await alice.requests.get(id)).error).toMatch(/quota exceeded: the limit for bytes is 15/)
  await until(() => ipfs.journal.includes(`unpin ${b}`))
  expect([await cidsOf(cluster), (await alice.requests.account()).usage.bytes]).toEqual([[a], 10])
})

it('a direct pin survives when the whole DAG is too large', async () => {
  const { cluster, ipfs } = await virtualPeer()
  ipfs.blocks.set(a, Uint8Array.of(1))
  const alice = await account(cluster, 'alice', { bytes: 5 })
  await alice.pin(pinOf(a, { mode: 'direct' }))
  await cluster.viewOf('alice', ['pin']).pin(pinOf(a))
  await until(async () => expect((await alice.requests.account()).usage).toMatchObject({ pinned: 1, failed: 1 }))
  expect(await cluster.pinGet(a)).toMatchObject({ mode: 'direct' })
})

it('each mode of a CID has its own status, and a direct pin does not hide a failed recursive one', async () => {
  const { cluster, ipfs } = await virtualPeer()
  ipfs.blocks.set(a, Uint8Array.of(1))
  const alice = await account(cluster, 'alice', { bytes: 5 })
  const statusOf = ({ peerMap }: GlobalPinInfo) => [...peerMap.values()][0]?.status
  const pins = async (mode: 'direct' | 'recursive', status: TrackerStatus, min = -1) => {
    await alice.pin(pinOf(a, { mode, replicationFactorMin: min, replicationFactorMax: min }))
    await until(async () => expect(statusOf(await alice.status(a, { mode }))).toBe(status))
  }
  await pins('recursive', TrackerStatus.pinError)
  await pins('direct', TrackerStatus.pinned, 1)
  const shown = [await alice.status(a), ...(await flat(alice.statusAll(0)))]
  expect(shown.map(statusOf)).toEqual([TrackerStatus.pinError, TrackerStatus.pinError])
  await pins('recursive', TrackerStatus.pinError)
  await pins('direct', TrackerStatus.pinned, 1)
  await cluster.accounts.setQuota('alice', { bytes: 100 })
  await pins('recursive', TrackerStatus.pinned)
  ipfs.hung = true
  await pins('direct', TrackerStatus.pinQueued)
  ipfs.heal()
})

it('a download is stopped as soon as it exceeds the quota', async () => {
  const { cluster, ipfs } = await virtualPeer()
  const alice = await account(cluster, 'alice', { bytes: 1_000 })
  ipfs.stuck.add(a)
  const { id } = await alice.requests.create({ cid: a })
  await until(async () => {
    ipfs.progress.get(a)?.({ blocks: 2, bytes: 1_001 })
    expect((await alice.requests.get(id)).status).toBe('failed')
  })
  expect(await cidsOf(cluster)).toEqual([])
})

it('a bulk change removes nothing after a pin has exceeded the quota', async () => {
  const { cluster } = await virtualPeer()
  const alice = await account(cluster, 'alice', { pins: 1 })
  await alice.pin(pinOf(a))
  async function* lines() {
    yield { type: 'pin', pin: pinOf(b) } as const
    yield { type: 'unpin', cid: a } as const
  }
  const results = await flat(alice.bulk?.(lines(), { maxRemovals: 1 }))
  expect(results).toMatchObject([{ code: 'QUOTA_EXCEEDED' }, { error: expect.stringContaining('not removed') }])
  expect(await cidsOf(alice)).toEqual([a])
})

it('named pins alone keep version 1; the first account marks the data, and the leader recounts the usage', async () => {
  const onAccountsUpgrade = vi.fn(async () => {})
  const { cluster } = await virtualPeer({ onAccountsUpgrade })
  const admin = cluster.viewOf('admin', ALL)
  const bytes = async () => (await admin.requests.account()).usage.bytes
  const [{ cid = '' } = {}] = await upload(admin, 1, 'site', { cidVersion: 1, rawLeaves: true })
  const { id } = await admin.requests.set({ name: 'site', cid })
  await reaches(admin, id, 'pinned')
  expect(await bytes()).toBeGreaterThan(KIB)
  expect(onAccountsUpgrade).not.toHaveBeenCalled()
  await account(cluster, 'alice')
  expect(onAccountsUpgrade).toHaveBeenCalledOnce()
  await until(async () => expect(await bytes()).toBe(KIB))
})
