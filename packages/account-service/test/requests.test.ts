import { type AccountView, ADMIN_ACCOUNT, SCOPES } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { until } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { account, cidsOf, reaches } from './support/accounts.ts'
import { startService } from './support/service.ts'

const [a, b, c, d] = ['a', 'b', 'c', 'd'].map(cidOf) as [string, string, string, string]

describe('a new version', () => {
  it('of a request keeps the old content until it is pinned', async () => {
    const { cluster, ipfs } = await startService()
    const alice = await account(cluster, 'alice')
    const old = await alice.requests.create({ cid: a })
    ipfs.stuck.add(b)
    const next = await alice.requests.replace(old.id, { cid: b })
    await reaches(alice, next.id, 'pinning')
    expect([await cidsOf(alice), await cidsOf(cluster)]).toEqual([[b], [a, b].sort()])
    ipfs.release(b)
    await until(async () => expect(await cidsOf(cluster)).toEqual([b]))
  })

  it('of a named pin displaces the oldest only once it is pinned, also without accounts', async () => {
    const { cluster, ipfs } = await startService()
    const admin: AccountView = cluster.viewOf(ADMIN_ACCOUNT, SCOPES)
    const set = (cid: string, keep?: number) => admin.requests.set({ cid, name: 'site' }, { keep })
    const versions = async () => (await admin.requests.list({ name: 'site' })).requests.map(({ cid }) => cid)
    await reaches(admin, (await set(a, 2)).id, 'pinned')
    await reaches(admin, (await set(b)).id, 'pinned')
    ipfs.stuck.add(c).add(d)
    await set(c)
    await reaches(admin, (await set(d)).id, 'pinning')
    expect(await versions()).toEqual([d, c, b, a])
    ipfs.release(d)
    await until(async () => expect(await cidsOf(cluster)).toEqual([b, c, d].sort()))
    expect(await set(b)).toMatchObject({ status: 'pinned' })
    await until(async () => expect(await cidsOf(cluster)).toEqual([b, d].sort()))
    expect([await versions(), cluster.accounts.isEnabled]).toEqual([[b, d], false])
  })

  it('of a named pin lowers `keep` only once it is pinned', async () => {
    const { cluster, ipfs } = await startService()
    const alice = await account(cluster, 'alice')
    const set = (cid: string, keep: number) => alice.requests.set({ cid, name: 'site' }, { keep, isConfirmed: true })
    for (const cid of [a, b]) await reaches(alice, (await set(cid, 2)).id, 'pinned')
    ipfs.stuck.add(c)
    await reaches(alice, (await set(c, 1)).id, 'pinning')
    expect(await cidsOf(alice)).toEqual([a, b, c].sort())
    ipfs.release(c)
    await until(async () => expect(await cidsOf(cluster)).toEqual([c]))
  })
})

it('a version has the replication of the one before it, unless it asks for another', async () => {
  const { cluster } = await startService()
  const { requests } = await account(cluster, 'alice')
  const maxOf = async (cid: string, factors = {}) =>
    (await requests.set({ cid, name: 'site', ...factors })).replicationFactorMax
  await maxOf(a, { replicationFactorMin: 1, replicationFactorMax: 4 })
  expect(await maxOf(b)).toBe(4)
  expect(await maxOf(c, { replicationFactorMin: -1, replicationFactorMax: -1 })).toBe(-1)
})
