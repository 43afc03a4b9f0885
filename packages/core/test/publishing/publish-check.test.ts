import { ALL, account, reaches } from '@cluster/account-service/harness'
import { keyOf } from '@cluster/connector-kit'
import {
  type AccountView,
  type AddOptions,
  type Operations,
  PinKey,
  pinOf,
  publishedUntil,
  storedPinJson,
} from '@cluster/interface'
import { blocks, DagIpfs, directory, leaf, shard } from '@cluster/replica/harness'
import { withTrailer } from '@cluster/runtime/backup'
import { parseCid } from '@cluster/runtime/forms'
import { addOptions, cidOf, flat, once } from '@cluster/testkit'
import { run } from '@cluster/testkit/harness'
import type { CID } from 'multiformats/cid'
import { describe, expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const page = leaf('page')
const plain = directory(['.well-known', directory(['a', page])], ['index.html', page])
const hidden = directory(['.ssh', directory(['.id', page])])
const secret = directory(['a', shard(['00.ENV.local', page])])
const saved = directory(['diary', page])
const lines = ReadableStream.from([`${storedPinJson(pinOf(cidOf('a')))}\n`])
const backup = leaf((await Array.fromAsync(withTrailer(lines, { cluster: null, index: 1, time: '' }))).join(''))
const withRules = (rules: string) => directory(['_redirects', leaf(rules)], ['drafts', directory(['a.html', page])])
const NEVER: readonly (readonly [content: CID, why: string])[] = [
  [secret, 'contains "a/.ENV.local", which may hold secrets'],
  [directory(['.git', directory(['config', page])]), 'contains ".git/",'],
  [saved, 'is a backup that "save" has made'],
  [backup, "is a backup of a cluster's pins"],
  [directory(['data', backup]), "a backup of a cluster's pins"],
  [directory(['_headers', leaf('/*\n  Basic-Auth: a:b\n')]), 'without a password'],
  [Array.from({ length: 1_001 }).reduce<CID>((below) => directory(['d', below]), page), 'more than 1000 levels'],
  [withRules('/drafts/* 200! Role=editor'), 'is meant to hide "drafts/a.html" with a rule that is not supported'],
  [withRules('/a /b\n'.repeat(50_000)), 'has an invalid _redirects'],
]
const hiding = withRules('/drafts/* /404.html 404!')
const redirecting = withRules('/old /drafts/a.html 301\n/gone/* /404.html 404!')
const CONSENT = { [PinKey.publishHidden]: 'true' }

async function setUp() {
  const { cluster, ipfs } = await virtualPeer()
  const node = new DagIpfs(ipfs)
  for (const [cid, data] of blocks) node.stored.set(keyOf(parseCid(cid)), data)
  const admin = cluster.viewOf('admin', ALL)
  const set = async (name: string, cid: CID, metadata = {}) =>
    reaches(admin, (await admin.requests.set({ name, cid: `${cid}`, metadata }, { keep: 9 })).id, 'pinned')
  await set('home', saved, { [PinKey.savedFrom]: 'laptop:/home' })
  return { cluster, admin, node, set }
}
type Peer = Awaited<ReturnType<typeof setUp>>

const mark = (cid: CID, more = {}) => ({ [PinKey.published]: `${cid}`, ...more })

async function edit(api: Operations, cid: CID, more: object) {
  const results = await flat(api.editPins?.({ cids: [`${cid}`] }, { metadata: mark(cid, more) }))
  for (const { error } of results) if (error !== '') throw new Error(error)
}

const WAYS: Record<string, (peer: Peer, cid: CID, more: object) => Promise<unknown>> = {
  pin: ({ cluster }, cid, more) => cluster.pin(pinOf(`${cid}`, { metadata: mark(cid, more) })),
  async edit({ cluster }, cid, more) {
    await cluster.pin(pinOf(`${cid}`))
    await edit(cluster, cid, more)
  },
  async import({ cluster }, cid, more) {
    const pin = pinOf(`${cid}`, { metadata: mark(cid, more) })
    const [result] = await flat(cluster.bulk(ReadableStream.from([{ type: 'pin' as const, pin }])))
    if (result?.error) throw new Error(result.error)
  },
  request: ({ admin }, cid, more) => admin.requests.create({ cid: `${cid}`, metadata: mark(cid, more) }),
  async 'edit of a request'({ admin }, cid, more) {
    await admin.requests.create({ cid: `${cid}` })
    await edit(admin, cid, more)
  },
  async 'new site'({ cluster, set }, cid, more) {
    await set(`${cid}`, cid)
    await cluster.sites.set({ name: `${cid}`, allowsHidden: more === CONSENT })
  },
  async 'version of a site'({ cluster, set }, cid, more) {
    await cluster.sites.set({ name: `${cid}` })
    await set(`${cid}`, cid, more)
  },
}

const publicCids = async ({ cluster }: Peer) =>
  [...((await cluster.sites.shares?.({})) ?? []), ...(await cluster.sites.list())].flatMap(({ cid }) => cid ?? [])

describe.each(Object.entries(WAYS))('by %s', (_, publish) => {
  it('secrets and backups never become public', async () => {
    const peer = await setUp()
    for (const [cid, why] of NEVER) await expect(publish(peer, cid, CONSENT)).rejects.toThrow(why)
    expect(await publicCids(peer)).toEqual([])
  })

  it('hidden entries other than .well-known need consent', async () => {
    const peer = await setUp()
    await expect(publish(peer, hidden, {})).rejects.toThrow('has hidden entries: ".ssh/". Fix')
    expect(await publicCids(peer)).toEqual([])
    await publish(peer, hidden, CONSENT)
    await publish(peer, plain, {})
  })
})

describe.each(Object.entries(WAYS).filter(([way]) => !way.includes('site')))('a link by %s', (_, publish) => {
  it('is refused if _redirects hides files that the link would serve', async () => {
    const peer = await setUp()
    await expect(publish(peer, hiding, {})).rejects.toThrow('is meant to hide "drafts/a.html"')
    expect(await publicCids(peer)).toEqual([])
    await publish(peer, redirecting, {})
  })
})

it('a site may hide files with _redirects', async () => {
  const peer = await setUp()
  await WAYS['new site']?.(peer, hiding, {})
  expect(await publicCids(peer)).toEqual([`${hiding}`])
})

it('content that cannot be read is not published', async () => {
  const { cluster, node } = await setUp()
  node.stored.delete(keyOf(directory(['a', page])))
  const pin = pinOf(`${plain}`, { metadata: mark(plain) })
  await expect(run(cluster.pin(pin))).rejects.toThrow('cannot be checked')
})

it('a backup is refused under its other CID version, and under the name of a secret', async () => {
  const { cluster } = await setUp()
  const v0 = saved.toV0()
  await expect(cluster.pin(pinOf(`${v0}`, { metadata: mark(v0) }))).rejects.toThrow('is a backup')
  await expect(cluster.pin(pinOf(`${page}`, { name: '.env', metadata: mark(page) }))).rejects.toThrow('secrets')
})

it('a new site is refused for an older version, which would be served without the newer one', async () => {
  const { cluster, set } = await setUp()
  for (const cid of [secret, plain]) await set('blog', cid)
  await expect(cluster.sites.set({ name: 'blog' })).rejects.toThrow(`${secret} contains`)
})

it('what is public already is not checked again', async () => {
  const { cluster, node, set } = await setUp()
  await cluster.pin(pinOf(`${hidden}`, { metadata: mark(hidden, CONSENT) }))
  await set('blog', hidden)
  await cluster.sites.set({ name: 'blog', allowsHidden: true })
  await set('blog', hidden)
  await cluster.sites.set({ name: 'blog', host: 'example.org' })
  node.stored.clear()
  await cluster.pin(pinOf(`${hidden}`, { name: 'again' }))
})

describe('an upload', () => {
  async function upload(api: Operations | AccountView, path: string, more: Partial<AddOptions> = {}) {
    const sources = ReadableStream.from([{ type: 'file' as const, path, content: once('text') }])
    const options = addOptions({ wrap: true, hidden: true, metadata: { [PinKey.published]: 'true' }, ...more })
    return (await run(Array.fromAsync(api.add(sources, options)))).findLast(({ name }) => name === '')?.cid ?? ''
  }

  it('may allow the hidden entries of a version with hidden=true', async () => {
    const { cluster } = await setUp()
    const version = { name: 'blog', keep: 1, metadata: { [PinKey.fromPublish]: 'true' } }
    await expect(upload(cluster, '.nojekyll', { ...version, hidden: false })).rejects.toThrow('hidden entries')
    await upload(cluster, '.nojekyll', version)
    await cluster.sites.set({ name: 'blog' })
  })

  it.each([
    ['an administrator', false, {}],
    ['an administrator, in shards', false, { shard: true }],
    ['an account', true, {}],
  ])('with pin-published=true of %s is checked, and published', async (_, isAccount, more) => {
    const { cluster } = await setUp()
    const api = isAccount ? await account(cluster, 'alice') : cluster
    await expect(upload(api, '.env', more)).rejects.toMatchObject({ code: 'PUBLISH_REFUSED' })
    await expect(upload(api, '.env', { ...more, wrap: false })).rejects.toThrow('is named ".env"')
    const cid = await upload(api, 'a', more)
    expect((await api.pinGet(cid)).metadata[PinKey.published]).toBe(cid)
  })

  it.each([
    ['an administrator', false, {}],
    ['an administrator, in shards', false, { shard: true }],
    ['an account', true, {}],
  ])('of %s that expires does not publish a lasting pin for longer', async (_, isAccount, more) => {
    const { cluster } = await setUp()
    const api = isAccount ? await account(cluster, 'alice') : cluster
    const cid = await upload(api, 'a', { ...more, metadata: {} })
    const linkEndAfter = async (end?: number) => {
      await upload(api, 'a', { ...more, expireAt: end === undefined ? undefined : BigInt(end) * 1_000_000n })
      const pin = await api.pinGet(cid)
      expect(pin.expireAt).toBeUndefined()
      return publishedUntil(pin)
    }
    const end = Date.UTC(2100, 0)
    expect(await linkEndAfter(end)).toBe(end)
    // Nor does it shorten a link that others may have.
    expect(await linkEndAfter(end - 1_000)).toBe(end)
    expect(await linkEndAfter()).toBe(Infinity)
    expect(await linkEndAfter(end)).toBe(Infinity)
  })
})
