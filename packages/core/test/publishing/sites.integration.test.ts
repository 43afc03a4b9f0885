import { ALL, account, ROOT } from '@cluster/account-service/harness'
import {
  ADMIN_ACCOUNT,
  type ClusterError,
  type Operations,
  pinOf,
  type SiteAddress,
  type SiteDetails,
} from '@cluster/interface'
import { recordCid } from '@cluster/publishing'
import { cidOf, eventually, flat, once } from '@cluster/testkit'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { backupOf, onePeer, reaches } from '../accounts/support.ts'
import { LibraryPeer } from '../support/library-peer.ts'
import { World } from '../support/world.ts'

const [a, b, c] = ['a', 'b', 'c'].map(cidOf) as [string, string, string]
const BLOG = { subdomain: 'blog' }
const host = 'www.example.org'

const refusal = (code: string) => expect.objectContaining({ code })

function sitesOf({ sites }: Operations) {
  if (sites === undefined) throw new Error('the API has no sites')
  return sites
}

async function setUp() {
  const peer = await onePeer()
  const { cluster } = peer
  for (const text of ['a', 'b', 'c', 'stuck']) peer.ipfs.blocks.set(cidOf(text), Buffer.from(text))
  const served = (address: SiteAddress) => cluster.gatewaySource.resolveSite(address)
  const deploy = async (cid: string, owner = ADMIN_ACCOUNT) => {
    const view = cluster.viewOf(owner, ALL)
    await reaches(view, (await view.requests.set({ cid, name: 'blog' }, { keep: 3 })).id, 'pinned')
  }
  const details = async (address: SiteAddress) => {
    const found: SiteDetails[] = []
    await cluster.gatewaySource.resolveSite(address, { onDetails: (site) => found.push(site) })
    return found[0]
  }
  return { ...peer, served, details, deploy, admin: cluster.viewOf(ADMIN_ACCOUNT, ALL) }
}

describe('a site', () => {
  it("is stopped at all of its addresses by its name, and another owner's is not", async () => {
    const { cluster } = await setUp()
    const alice = await account(cluster, 'alice')
    await cluster.sites.grant('alice.example.org', 'alice')
    for (const wanted of [{}, { host }, { name: 'other' }]) await cluster.sites.set({ name: 'blog', ...wanted })
    for (const wanted of [{}, { host: 'alice.example.org' }]) await alice.sites.set({ name: 'blog', ...wanted })
    const left = async () => (await cluster.sites.list()).map((site) => `${site.host ?? site.subdomain} ${site.name}`)

    await expect(alice.sites.stop('blog', { account: ADMIN_ACCOUNT })).rejects.toEqual(refusal('SITE_NOT_FOUND'))
    expect(await cluster.sites.stop('blog')).toMatchObject([{ host }, BLOG])
    expect(await left()).toEqual(['alice.example.org blog', 'blog.alice blog', 'other other'])
    expect(await alice.sites.stop('blog')).toHaveLength(2)
    expect(await left()).toEqual(['alice.example.org undefined', 'other other'])
    await alice.sites.set({ name: 'blog' })
    expect(await cluster.sites.stop('blog', { account: 'alice' })).toMatchObject([{ subdomain: 'blog.alice' }])
  })

  it('serves only what was published, and its newest version that is replicated', async () => {
    const { cluster, ipfs, served, deploy, admin } = await setUp()
    expect(await cluster.sites.set({ name: 'blog', host })).toEqual({
      host,
      account: 'admin',
      name: 'blog',
      hasListings: false,
    })
    expect(await served({ host })).toBeUndefined()
    await deploy(a)
    expect([await served({ host }), await served(BLOG), await served({ subdomain: host })]).toEqual([
      a,
      undefined,
      undefined,
    ])

    ipfs.stuck.add(b)
    await admin.requests.set({ cid: b, name: 'blog' })
    expect(await served({ host })).toBe(a)
    ipfs.release(b)
    await eventually(async () => expect(await served({ host })).toBe(b))
    await admin.requests.set({ cid: a, name: 'blog' })
    expect(await cluster.sites.list()).toEqual([{ host, account: 'admin', name: 'blog', hasListings: false, cid: a }])

    await cluster.sites.remove({ host: 'WWW.example.org.' })
    expect(await served({ host })).toBeUndefined()
    expect((await admin.requests.list({})).requests).toHaveLength(2)
    await expect(cluster.sites.remove({ host })).rejects.toEqual(refusal('SITE_NOT_FOUND'))
  })

  it('offers the versions that it has served, also after a rollback, but none from before it was added', async () => {
    const { cluster, ipfs, admin, deploy, details } = await setUp()
    const earlier = async () => (await details(BLOG))?.earlierVersions()
    for (const cid of [a, b]) await deploy(cid)
    await cluster.sites.set({ name: 'blog' })
    expect(await earlier()).toEqual([])
    ipfs.stuck.add(cidOf('stuck'))
    await admin.requests.set({ cid: cidOf('stuck'), name: 'blog' })
    await deploy(c)
    await cluster.sites.set({ name: 'blog', hasListings: true })
    expect(await earlier()).toEqual([b])
    await deploy(b)
    expect(await earlier()).toEqual([c])
    await cluster.sites.remove(BLOG)
    await cluster.sites.set({ name: 'blog' })
    expect(await earlier()).toEqual([])
  })

  it('has listings only on request, and keeps the choice', async () => {
    const { cluster, deploy, details } = await setUp()
    await deploy(a)
    const seen = []
    for (const hasListings of [undefined, true, undefined, false]) {
      await cluster.sites.set({ name: 'blog', hasListings })
      seen.push((await details(BLOG))?.hasListings)
    }
    expect(seen).toEqual([false, true, true, false])
  })

  it.each([
    ['offers its first version if `publish` has made it', { published: 'true' }, [b]],
    ['offers no other version from before its record', {}, []],
  ])('of release 1.1 has listings, and %s', async (_, metadata, earlier) => {
    let aheadMs = 0
    const now = Date.now
    const time = vi.spyOn(Date, 'now').mockImplementation(() => now() + aheadMs)
    onTestFinished(() => time.mockRestore())
    const { cluster, admin, deploy, details } = await setUp()
    for (const cid of [a, b])
      await reaches(admin, (await admin.requests.set({ cid, name: 'blog', metadata }, { keep: 3 })).id, 'pinned')
    await cluster.sites.set({ name: 'blog' })
    const record = await cluster.pinGet(recordCid('site', 'subdomain blog'))
    const { listings, since, ...fields } = record.metadata
    await cluster.sites.remove(BLOG)
    await cluster.pin({ ...record, metadata: fields })
    aheadMs = 2_000
    await deploy(c)
    const site = await details(BLOG)
    expect([site?.hasListings, site?.earlierVersions()]).toEqual([true, earlier])
    await cluster.sites.set({ name: 'blog', hasListings: false })
    expect((await details(BLOG))?.earlierVersions()).toEqual(earlier)
  })

  it('keeps its version while that waits for more replicas', async () => {
    const { cluster, ipfs, served, admin } = await setUp()
    await cluster.sites.set({ name: 'blog' })
    const wanted = { cid: a, name: 'blog', replicationFactorMin: 1, replicationFactorMax: 1 }
    await reaches(admin, (await admin.requests.set(wanted)).id, 'pinned')
    ipfs.away = true
    const { status } = await admin.requests.set({ ...wanted, replicationFactorMin: -1, replicationFactorMax: -1 })
    expect([status, await served(BLOG)]).toEqual(['queued', a])
  })

  it('serves the same version right after a restore, and not one that never was replicated', async () => {
    const old = await setUp()
    await old.cluster.sites.set({ name: 'blog' })
    for (const cid of [a, b]) await old.deploy(cid)
    old.ipfs.stuck.add(c)
    await old.admin.requests.set({ cid: c, name: 'blog' })
    const { cluster, ipfs, served } = await setUp()
    for (const cid of [b, c]) ipfs.stuck.add(cid)
    await flat(cluster.restore(once(await backupOf(old.cluster)), ROOT))
    expect(await served(BLOG)).toBe(b)
  })

  it('is not taken from its account by a restore', async () => {
    const old = await setUp()
    await old.cluster.sites.set({ name: 'blog', host })
    const { cluster } = await setUp()
    await account(cluster, 'alice')
    const granted = await cluster.sites.grant(host, 'alice')
    const results = await flat(cluster.restore(once(await backupOf(old.cluster)), ROOT))
    expect(results).toContainEqual(expect.objectContaining({ change: 'keep', what: 'a site' }))
    expect(await cluster.sites.list()).toEqual([granted])
  })

  it('is not taken over, even by an administrator, and can be set again', async () => {
    const { cluster } = await setUp()
    await account(cluster, 'alice')
    const site = await cluster.sites.set({ name: 'blog' })
    expect(await cluster.sites.set({ name: 'blog' })).toEqual(site)
    await expect(cluster.sites.set({ name: 'other', label: 'blog' })).rejects.toThrow('sites rm blog')
    await cluster.sites.grant(host, 'alice')
    await expect(cluster.sites.set({ name: 'blog', host })).rejects.toThrow('given to the account alice')
    await cluster.sites.set({ name: 'blog', host: 'example.org' })
    await expect(cluster.sites.grant('example.org', 'alice')).rejects.toEqual(refusal('HOST_REFUSED'))
    await expect(cluster.sites.grant('example.com', 'nobody')).rejects.toEqual(refusal('ACCOUNT_NOT_FOUND'))
  })

  it('is checked, but not written, in a dry run', async () => {
    const { cluster } = await setUp()
    const before = cluster.stateAge().appliedIndex
    expect(await cluster.sites.set({ name: 'blog' }, { isDryRun: true })).toMatchObject(BLOG)
    expect(cluster.stateAge().appliedIndex).toBe(before)
    await cluster.sites.set({ name: 'blog' })
    const taken = cluster.sites.set({ name: 'other', label: 'blog' }, { isDryRun: true })
    await expect(taken).rejects.toEqual(refusal('HOST_REFUSED'))
  })

  it('is refused without named pins', async () => {
    const world = await World.start(1, {}, [], { isLeaderless: true })
    onTestFinished(() => world.stop())
    const { sites, gatewaySource } = world.first.cluster
    await expect(sites.set({ name: 'a b' }, { isDryRun: true })).rejects.toEqual(refusal('ACCOUNTS_UNSUPPORTED'))
    expect([await sites.list(), await gatewaySource.resolveSite(BLOG)]).toEqual([[], undefined])
  })
})

describe('an account', () => {
  it("publishes under its own subdomains, and learns nothing about others' sites", async () => {
    const { cluster, served, deploy } = await setUp()
    const [alice, bob] = [sitesOf(await account(cluster, 'alice')), sitesOf(await account(cluster, 'bob'))]
    await deploy(a, 'alice')
    const site = await alice.set({ name: 'blog' })
    expect(site).toEqual({ subdomain: 'blog.alice', account: 'alice', name: 'blog', hasListings: false, cid: a })
    await cluster.sites.grant(host, 'alice')
    expect(await bob.list()).toEqual([])
    const whyNot = (host: string) =>
      bob.set({ name: 'blog', host }).catch((err: ClusterError<'HOST_REFUSED'>) => err.data.why)
    expect([await whyNot(host), await whyNot('free.example')]).toEqual(
      Array(2).fill('the account has not been given this host: ask an administrator for it'),
    )
    for (const address of [site, { host }]) await expect(bob.remove(address)).rejects.toEqual(refusal('SITE_NOT_FOUND'))
    await expect(bob.grant(host, 'bob')).rejects.toEqual(refusal('SCOPE_MISSING'))
    await expect(sitesOf(cluster.viewOf('alice', ['pin'])).remove(site)).rejects.toEqual(refusal('SCOPE_MISSING'))
    expect(await served({ subdomain: 'blog.alice' })).toBe(a)
    expect(await cluster.sites.list()).toEqual([{ host, account: 'alice' }, site])
  })

  it('keeps a host when it removes its site, until an administrator takes it away', async () => {
    const { cluster, served, deploy } = await setUp()
    const alice = sitesOf(await account(cluster, 'alice'))
    await deploy(a, 'alice')
    await cluster.sites.grant(host, 'alice')
    await alice.set({ name: 'blog', host })
    expect(await cluster.sites.grant(host, 'alice')).toMatchObject({ name: 'blog', cid: a })
    await alice.remove({ host })
    expect([await served({ host }), await alice.list()]).toEqual([undefined, [{ host, account: 'alice' }]])
    await alice.set({ name: 'other', host })
    await cluster.sites.remove({ host })
    await expect(alice.set({ name: 'other', host })).rejects.toEqual(refusal('HOST_REFUSED'))
  })

  it('cannot exceed its number of sites with concurrent requests', async () => {
    const { cluster } = await setUp()
    const alice = sitesOf(await account(cluster, 'alice'))
    await Promise.allSettled(Array.from({ length: 105 }, (_, i) => alice.set({ name: `site-${i}` })))
    expect(await alice.list()).toHaveLength(100)
    await expect(alice.set({ name: 'more' }, { isDryRun: true })).rejects.toThrow('100 subdomains')
    await alice.set({ name: 'site-0', hasListings: true })
  })

  it('loses its sites when it is removed, does not get them back by an undo, and leaves none to its successor', async () => {
    const { cluster, served, deploy } = await setUp()
    const alice = sitesOf(await account(cluster, 'alice'))
    await deploy(a, 'alice')
    await cluster.sites.grant(host, 'alice')
    const site = await alice.set({ name: 'blog' })
    const { operation } = await cluster.accounts.remove('alice', { isForced: true })
    expect([await served(site), await cluster.sites.list()]).toEqual([undefined, []])
    await flat(cluster.undo(operation, ROOT))
    expect(await served(site)).toBeUndefined()
    await alice.set({ name: 'blog' })
    expect(await served(site)).toBe(a)

    await cluster.accounts.remove('alice', { isForced: true })
    await account(cluster, 'alice')
    await deploy(b, 'alice')
    expect([await served(site), await alice.list()]).toEqual([undefined, []])
    await expect(alice.set({ name: 'blog', host })).rejects.toEqual(refusal('HOST_REFUSED'))
    expect(await alice.set({ name: 'blog' })).toMatchObject({ cid: b })
  })

  it('cannot forge, alter or keep a site by pinning its record', async () => {
    const { cluster, served, deploy } = await setUp()
    const bob = await account(cluster, 'bob')
    await deploy(a)
    await deploy(b, 'bob')
    await cluster.sites.set({ name: 'blog', host })
    const cid = recordCid('site', `host ${host}`)
    const generation = String((await cluster.accounts.get('bob')).createdAt)
    const forged = {
      ...(await cluster.pinGet(cid)).metadata,
      account: 'bob',
      generation,
      'pin-own-options': `${cid} -1 -1`,
    }
    await bob.pin(pinOf(cid, { metadata: forged }))
    expect(await served({ host })).toBe(a)
    await cluster.sites.remove({ host })
    await bob.pin(pinOf(cid, { metadata: forged }))
    expect([await served({ host }), await cluster.sites.list()]).toEqual([undefined, []])
    await cluster.sites.set({ name: 'blog', host })
    expect(await served({ host })).toBe(a)
  })
})

it('one of several concurrent requests for a host through three peers wins, and is served without a quorum', async () => {
  const peers = await LibraryPeer.three()
  const [first, second, third] = peers
  const results = await Promise.allSettled(
    peers.map(({ running }, i) => running.cluster.sites.set({ name: `pin-${i}`, label: 'blog' })),
  )
  expect(results.flatMap((result) => (result.status === 'rejected' ? result.reason.code : []))).toEqual([
    'HOST_REFUSED',
    'HOST_REFUSED',
  ])
  const name = `pin-${results.findIndex(({ status }) => status === 'fulfilled')}`
  first.ipfs.blocks.set(a, Buffer.from('a'))
  await first.running.cluster.viewOf(ADMIN_ACCOUNT, ALL).requests.set({ cid: a, name })
  await eventually(async () => expect(await third.running.cluster.gatewaySource.resolveSite(BLOG)).toBe(a))
  await Promise.all([first.stop(), second.stop()])
  const { cluster } = third.running
  await eventually(() => cluster.peerStatus().leader === undefined)
  expect(await cluster.gatewaySource.resolveSite(BLOG)).toBe(a)
})

it('a dry run fails if a member does not support named pins', async () => {
  const peers = await LibraryPeer.three()
  const followers = peers.filter(({ running }) => running.cluster.peerStatus().role !== 'leader')
  for (const { running } of peers) running.internals.releases.of = async () => 'go'
  const dryRun = followers[1]?.running.cluster.sites.set({ name: 'blog' }, { isDryRun: true })
  await expect(dryRun).rejects.toEqual(refusal('ACCOUNTS_UNSUPPORTED'))
})
