import { account, ROOT, reaches } from '@cluster/account-service/harness'
import { keyOf } from '@cluster/connector-kit'
import { type AccountView, PinKey, pinOf, publishedMark, type SiteAddress, type WantedPin } from '@cluster/interface'
import { blocks, DagIpfs, directory, leaf } from '@cluster/replica/harness'
import { addOptions, collect, file, flat, upload } from '@cluster/testkit'
import { now, pass, run, until } from '@cluster/testkit/harness'
import type { CID } from 'multiformats/cid'
import { describe, expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const page = leaf('page')
const root = directory(['index.html', page])
const cid = `${root}`
const metadata = { [PinKey.published]: cid }
const NOT_FOUND = { code: 'CONTENT_NOT_FOUND' }

async function setUp() {
  const { cluster, ipfs } = await virtualPeer()
  const node = new DagIpfs(ipfs)
  for (const each of [root, page]) node.stored.set(keyOf(each), blocks.get(`${each}`) as Uint8Array)
  const open = async (what: CID, site?: SiteAddress) => cluster.gatewaySource.openPublished?.(`${what}`, { site })
  /** Starts a download, and returns a function that continues it. */
  const download = async (what: CID, site?: SiteAddress) => {
    const read = await open(what, site)
    const next = async () => expect(Buffer.from((await read?.(`${page}`)) ?? []).toString()).toBe('page')
    await read?.(`${what}`)
    await next()
    return next
  }
  const suspend = (name: string, isSuspended = true) => cluster.accounts.setSuspended?.(name, isSuspended, ROOT)
  return { cluster, ipfs, open, download, suspend }
}

const request = async (view: AccountView, wanted: Partial<WantedPin> = {}) =>
  reaches(view, (await view.requests.create({ cid, ...wanted })).id, 'pinned')

describe('a CID', () => {
  it('is served only while its pin is marked, and only from its root', async () => {
    const { cluster, open, download } = await setUp()
    await cluster.pin(pinOf(cid))
    await expect(open(root)).rejects.toMatchObject(NOT_FOUND)
    await cluster.pin(pinOf(cid, { metadata }))
    await download(root.toV0())
    const next = await download(root.toV1())
    await expect(open(page)).rejects.toMatchObject(NOT_FOUND)
    await cluster.pin(pinOf(cid, { metadata: { [PinKey.published]: `${page}` } }))
    await expect(next()).rejects.toMatchObject(NOT_FOUND)
  })

  it('is served while an owner that has published it is not suspended', async () => {
    const { cluster, download, suspend } = await setUp()
    await request(await account(cluster, 'alice'), { metadata })
    await request(await account(cluster, 'bob'), { metadata })
    await request(await account(cluster, 'carol'))
    const next = await download(root)
    await suspend('bob')
    await next()
    await suspend('alice')
    await expect(next()).rejects.toMatchObject(NOT_FOUND)
    await suspend('bob', false)
    await download(root)
  })

  it.each(['the administrator', 'an account'])('stays published when %s adds it again', async (who) => {
    const { cluster, open } = await setUp()
    const api = who === 'an account' ? await account(cluster, 'alice') : cluster
    const add = (metadata = {}) =>
      collect(api.add(upload(file('a', 'page')), addOptions({ cidVersion: 1, rawLeaves: true, metadata })))
    await add({ [PinKey.published]: `${page}` })
    await add()
    await expect(open(page)).resolves.toBeDefined()
  })

  it.each(['the administrator', 'an account'])('stays published when %s pins it again, until an edit', async (who) => {
    const { cluster } = await setUp()
    const api = who === 'an account' ? await account(cluster, 'alice') : cluster
    await api.pin(pinOf(cid, { metadata }))
    await api.pin(pinOf(cid, { name: 'renamed', metadata: { team: 'web' } }))
    expect(await api.pinGet(cid)).toMatchObject({ name: 'renamed', metadata: { team: 'web', ...metadata } })
    await flat(api.editPins?.({ cids: [cid] }, { metadata: { [PinKey.published]: null } }))
    await api.pin(pinOf(cid))
    expect((await api.pinGet(cid)).metadata).not.toHaveProperty(PinKey.published)
  })

  it('stays published as the target of a pin update', async () => {
    const { cluster, download } = await setUp()
    await cluster.pin(pinOf(`${page}`, { metadata: { [PinKey.published]: `${page}` } }))
    await cluster.pin(pinOf(cid, { metadata }))
    await cluster.pin(pinOf(cid, { pinUpdate: `${page}` }))
    await download(root)
  })

  it("has its blocks served one by one until the account's suspension", async () => {
    const { cluster, suspend } = await setUp()
    await request(await account(cluster, 'alice'), { metadata })
    const singleBlock = { denylist: await cluster.gatewaySource.denylist() }
    const block = async (what: CID) =>
      (await cluster.gatewaySource.openPublished?.(`${what}`, { singleBlock }))?.(`${what}`)
    await block(root)
    expect(await block(page)).toEqual(blocks.get(`${page}`))
    await suspend('alice')
    await expect(run(block(page))).rejects.toMatchObject(NOT_FOUND)
  })

  it.each(['admin', 'alice'])('is served until the share of %s expires, and stays pinned', async (who) => {
    const { cluster, download } = await setUp()
    const api = who === 'admin' ? cluster : await account(cluster, who)
    await api.pin(pinOf(cid, { name: 'docs' }))
    const expiresAt = now() + 60_000
    await flat(api.editPins?.({ cids: [cid] }, { metadata: { [PinKey.published]: publishedMark(cid, expiresAt) } }))
    await api.pin(pinOf(cid, { name: 'docs' }))
    await until(async () =>
      expect(await cluster.sites.shares?.()).toEqual([{ cid, account: who, name: 'docs', expiresAt }]),
    )
    const next = await download(root)
    await pass(60_000)
    await expect(next()).rejects.toMatchObject(NOT_FOUND)
    expect(await api.sites?.shares?.({ cid })).toEqual([])
    expect(await api.pinGet(cid)).toMatchObject({ name: 'docs', expireAt: undefined })
  })

  it('is listed for its owner and for administrators, unless the owner is suspended', async () => {
    const { cluster, suspend } = await setUp()
    const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
    await cluster.pin(pinOf(`${page}`))
    await request(alice, { metadata, name: 'docs' })
    await request(bob)
    const shares = [{ cid, account: 'alice', name: 'docs' }]
    for (const options of [{}, { cid }])
      expect(await Promise.all([cluster, alice, bob].map(({ sites }) => sites?.shares?.(options)))).toEqual([
        shares,
        shares,
        [],
      ])
    await suspend('alice')
    expect(await cluster.sites.shares?.()).toEqual([])
  })

  it('tells an account that stops its share whether the link still works, and no more', async () => {
    const { cluster, download, open } = await setUp()
    const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
    const stop = (view: AccountView) =>
      flat(view.editPins?.({ cids: [cid] }, { metadata: { [PinKey.published]: null } }))
    for (const view of [alice, bob]) await request(view, { metadata })
    await stop(alice)
    await download(root)
    expect([await alice.sites?.link?.(cid), await alice.sites?.shares?.({ cid })]).toEqual([
      { cid, isServed: true },
      [],
    ])
    await stop(bob)
    await expect(open(root)).rejects.toMatchObject(NOT_FOUND)
    expect(await bob.sites?.link?.(cid)).toEqual({ cid, isServed: false })
    await expect(bob.sites?.link?.(`${page}`)).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
  })

  it('is not published by an account that cannot download it', async () => {
    const { cluster, ipfs, open } = await setUp()
    const alice = await account(cluster, 'alice')
    await cluster.pin(pinOf(cid))
    await request(alice, { metadata, mode: 'direct' })
    await expect(open(root)).rejects.toMatchObject(NOT_FOUND)

    const writer = cluster.viewOf('alice', ['pin', 'unpin'])
    for (const mark of [cid, publishedMark(cid, 4e12)])
      await expect(writer.pin(pinOf(cid, { metadata: { [PinKey.published]: mark } }))).rejects.toMatchObject({
        code: 'SCOPE_MISSING',
      })

    ipfs.stuck.add(`${page}`)
    await alice.requests.create({ cid: `${page}`, metadata: { [PinKey.published]: `${page}` } })
    await expect(open(page)).rejects.toMatchObject(NOT_FOUND)
  })
})

it('serves a site only at its address: through a redeploy, until a suspension or its removal', async () => {
  const { cluster, open, download, suspend } = await setUp()
  const alice = await account(cluster, 'alice')
  const site = { subdomain: 'blog.alice' }
  const deploy = async (version: CID) =>
    reaches(alice, (await alice.requests.set({ cid: `${version}`, name: 'blog' }, { keep: 2 })).id, 'pinned')
  await deploy(root)
  await expect(open(root, site)).rejects.toMatchObject(NOT_FOUND)
  await alice.sites?.set({ name: 'blog' })
  const next = await download(root, site)
  await expect(open(root)).rejects.toMatchObject(NOT_FOUND)
  await deploy(page)
  await next()
  await suspend('alice')
  await expect(next()).rejects.toMatchObject(NOT_FOUND)
  await suspend('alice', false)
  await next()
  await cluster.sites.remove(site)
  await expect(next()).rejects.toMatchObject(NOT_FOUND)
})
