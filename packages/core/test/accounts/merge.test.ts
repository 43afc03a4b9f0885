import { ALL, account, cidsOf, ROOT, reaches } from '@cluster/account-service/harness'
import { nanosOf, pinOf } from '@cluster/interface'
import { cidOf, flat, once } from '@cluster/testkit'
import { now, pass } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'
import { backupOf } from './support.ts'

type Cluster = Awaited<ReturnType<typeof virtualPeer>>['cluster']

const [a, b, c, d] = ['a', 'b', 'c', 'd'].map(cidOf) as [string, string, string, string]
const host = 'www.example.org'
const MERGE = { ...ROOT, merges: true }
const tomorrow = () => nanosOf(now() + 86_400_000)

/** Two clusters that both have what `fill` writes. */
async function split(fill: (cluster: Cluster) => Promise<void>) {
  const peers = await Promise.all([virtualPeer(), virtualPeer()])
  for (const { ipfs } of peers) for (const text of 'abcd') ipfs.blocks.set(cidOf(text), Buffer.from(text))
  const [{ cluster: kept }, { cluster: other }] = peers
  await fill(kept)
  await flat(other.restore(once(await backupOf(kept)), ROOT))
  const merge = async () => {
    const steps = await flat(kept.restore(once(await backupOf(other)), MERGE))
    return steps.map(({ change, what, error }) => error || `${change} ${what}`.trim()).sort()
  }
  return { kept, other, merge }
}

async function deploy(cluster: Cluster, name: string, cid: string): Promise<void> {
  const view = cluster.viewOf('admin', ALL)
  await reaches(view, (await view.requests.set({ cid, name }, { keep: 3 })).id, 'pinned')
}

it('a merge adds missing pins, but brings back neither an expiry nor a removed pin', async () => {
  const { kept, other, merge } = await split(async (cluster) => {
    for (const cid of [a, b, c]) await cluster.pin(pinOf(cid, { expireAt: tomorrow() }))
  })
  await kept.pin(pinOf(a))
  for (const cid of [b, c]) await kept.unpin(cid)
  for (const cid of [c, d]) await other.pin(pinOf(cid))
  const steps = await merge()
  expect((await kept.pinGet(a)).expireAt).toBeUndefined()
  expect(await cidsOf(kept)).toEqual([a, c, d].sort())
  expect(steps).toEqual(['add', 'add', expect.stringMatching(/^keep expir/), 'keep removed here'])
  expect(await merge()).toEqual(steps.slice(2))
})

it('a merge starts no site, moves no domain back, and adds older versions only once their site is removed', async () => {
  const { kept, other, merge } = await split(async (cluster) => {
    await deploy(cluster, 'old', a)
    await deploy(cluster, 'new', b)
    await cluster.sites.set({ name: 'old', host })
  })
  await kept.sites.remove({ host })
  await kept.sites.set({ name: 'new', host })
  for (const cid of [c, d]) await deploy(other, 'new', cid)
  await other.sites.set({ name: 'old' })
  expect((await merge()).filter((step) => step.includes(`sites rm ${host}`))).toHaveLength(2)
  expect(await kept.sites.list()).toMatchObject([{ host, name: 'new', cid: b }])
  await kept.sites.remove({ host })
  await merge()
  expect(await kept.sites.set({ name: 'new', host })).toMatchObject({ cid: b })
  expect(await cidsOf(kept.viewOf('admin', ALL))).toEqual([a, b, c, d].sort())
})

it('a merge adds accounts and requests, but keeps quotas and removals', async () => {
  const { kept, other, merge } = await split(async (cluster) => {
    for (const name of ['alice', 'bob']) await (await account(cluster, name, { pins: 5 })).pin(pinOf(a))
  })
  await kept.accounts.setQuota('alice', { pins: 50 })
  await kept.viewOf('alice', ALL).unpin(a)
  await kept.accounts.remove('bob', { isForced: true })
  await other.viewOf('alice', ALL).pin(pinOf(b))
  await (await account(other, 'carol')).pin(pinOf(c))
  const tokenOf = async (name: string) => (await other.accounts.createToken({ account: name, scopes: ALL })).token
  const [bobs, carols] = [await tokenOf('bob'), await tokenOf('carol')]
  expect((await merge()).filter((step) => !/^(add|keep) /.test(step))).toEqual([])
  expect(await kept.accounts.list()).toMatchObject([{ name: 'alice', quota: { pins: 50 } }, { name: 'carol' }])
  expect(await cidsOf(kept)).toEqual([b, c].sort())
  expect(kept.accounts.authenticate(carols).account).toBe('carol')
  expect(() => kept.accounts.authenticate(bobs)).toThrow('not valid')
})

it('the revoked tokens, suspensions and takedowns of both sides hold after a merge', async () => {
  const { kept, other, merge } = await split(async (cluster) => {
    for (const name of ['alice', 'bob']) {
      await account(cluster, name, { pins: 5 })
      await cluster.accounts.createToken({ account: name, scopes: ALL })
    }
  })
  await kept.accounts.setQuota('bob', { pins: 50 })
  for (const [{ accounts, takedowns }, name, cid] of [
    [kept, 'alice', a],
    [other, 'bob', b],
  ] as const) {
    for (const { id } of await accounts.tokens(name)) await accounts.revokeToken(id)
    await accounts.setSuspended(name, true)
    await takedowns.block(cid)
    await takedowns.importList('abuse', once(`/ipfs/${cid}/x\n`))
  }
  const own = await kept.takedowns.list()
  expect(await merge()).toEqual(['add', 'add', 'change account, suspended', 'change token, revoked'])
  const at = expect.any(Number)
  expect(await kept.accounts.tokens()).toMatchObject([{ revokedAt: at }, { revokedAt: at }])
  expect(await kept.accounts.list()).toMatchObject([{ suspendedAt: at }, { suspendedAt: at, quota: { pins: 50 } }])
  expect(await kept.takedowns.list()).toHaveLength(4)
  expect(await kept.takedowns.list()).toEqual(expect.arrayContaining([...own]))
})

it('a merge does not overwrite what a client writes while it runs', async () => {
  const { kept, other } = await split(async () => undefined)
  await (await account(other, 'alice')).pin(pinOf(b, { name: 'theirs' }))
  await other.pin(pinOf(a, { name: 'theirs' }))
  const alice = kept.viewOf('alice', ALL)
  for await (const [step] of kept.restore(once(await backupOf(other)), MERGE))
    if (step?.what === 'account')
      await Promise.all([kept.pin(pinOf(a, { name: 'ours' })), alice.pin(pinOf(b, { name: 'ours' }))])
  expect([(await kept.pinGet(a)).name, (await alice.pinGet(b)).name]).toEqual(['ours', 'ours'])
})

it('a merge fails for content that the other side has since promised to keep longer', async () => {
  const { kept, other, merge } = await split(async (cluster) => {
    await cluster.pin(pinOf(a, { expireAt: tomorrow() }))
    await (await account(cluster, 'alice')).pin(pinOf(b, { expireAt: tomorrow() }))
    await cluster.pin(pinOf(c, { mode: 'direct' }))
    await cluster.pin(pinOf(d))
  })
  await kept.pin(pinOf(d, { expireAt: tomorrow() }))
  for (const cid of [a, c]) await other.pin(pinOf(cid))
  await other.viewOf('alice', ALL).pin(pinOf(b))
  expect(await merge()).toEqual(
    ['expires earlier', 'expires earlier', 'is direct', 'keep expir'].map((text) => expect.stringContaining(text)),
  )
})

it('an account that both sides have created fails, without advice to remove the one that is kept', async () => {
  const { kept, other, merge } = await split(async () => {})
  await (await account(kept, 'alice')).pin(pinOf(a))
  // The time of their creation tells accounts of one name apart.
  await pass(1)
  await (await account(other, 'alice', { pins: 5 })).pin(pinOf(b))
  expect(await merge()).toEqual(Array(2).fill(expect.stringMatching(/^both sides have created .*"alice"/)))
  expect(await cidsOf(kept)).toEqual([a])
})
