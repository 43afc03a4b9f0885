import { ALL, account, reaches } from '@cluster/account-service/harness'
import { ADMIN_ACCOUNT, addOptionsOf } from '@cluster/interface'
import { once } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const [WWW, OTHER] = ['/ipns/www.example.org', '/ipns/other.example.org']

async function setUp(owner: string = ADMIN_ACCOUNT) {
  const { cluster, ipfs } = await virtualPeer()
  const view = owner === ADMIN_ACCOUNT ? cluster.viewOf(owner, ALL) : await account(cluster, owner)
  const denylist = await cluster.gatewaySource.denylist()
  const serve = async (root: string) => {
    const host = root.slice('/ipns/'.length)
    if (owner !== ADMIN_ACCOUNT) await cluster.sites.grant(host, owner)
    await view.sites?.set({ name: 'blog', host })
  }
  /** Returns the content path of the version, and that of each file's own CID. */
  const deploy = async (files: Record<string, string>) => {
    const entries = Object.entries(files).map(([path, text]) => ({ type: 'file', path, content: once(text) }) as const)
    const added = await Array.fromAsync(cluster.add(ReadableStream.from(entries), addOptionsOf({ wrap: true })))
    const cid = added.at(-1)?.cid ?? ''
    await reaches(view, (await view.requests.set({ cid, name: 'blog' }, { keep: 5 })).id, 'pinned')
    return { root: `/ipfs/${cid}`, own: (file: string) => `/ipfs/${added.find(({ name }) => name === file)?.cid}` }
  }
  const blocked = (...paths: string[]) => paths.filter((path) => denylist.blocks(path))
  return { cluster, ipfs, takedowns: cluster.takedowns, denylist, serve, deploy, blocked }
}

it.each(['leak', 'leak.html'])('one record for /%s follows the file through versions and hosts', async (name) => {
  const { takedowns, denylist, serve, deploy, blocked } = await setUp()
  await serve(WWW)
  const earlier = await deploy({ 'leak.html': 'draft' })
  const current = await deploy({ 'leak.html': 'secret', ok: 'ok' })
  const takedown = await takedowns.block(`https://www.example.org/${name}?utm=1`)
  expect(blocked(current.root, current.own('ok'), `${WWW}/ok`, `${OTHER}/leak.html`)).toEqual([])
  const later = await deploy({ 'leak.html': 'edited', moved: 'secret' })
  await serve(OTHER)
  const roots = [WWW, OTHER, earlier.root, current.root, later.root]
  const paths = [later.own('moved'), ...roots.map((root) => `${root}/leak.html`)]
  expect(blocked(...paths)).toEqual(paths)
  expect(roots.filter((root) => denylist.blocksBelow(root))).toEqual(roots)
  expect(await takedowns.list()).toEqual([takedown])
  await takedowns.unblock(`${WWW}/${name}`)
  expect([denylist.isEmpty, await takedowns.list()]).toEqual([true, []])
})

it('a removal names what another takedown still blocks', async () => {
  const { takedowns, serve, deploy } = await setUp()
  for (const host of [WWW, OTHER]) await serve(host)
  const { root, own } = await deploy({ leak: 'secret' })
  const path = `${WWW}/leak`
  const seen = []
  for (const second of [`${OTHER}/leak`, WWW, own('leak'), root, `${WWW}/unrelated`]) {
    for (const each of [path, second]) await takedowns.block(each)
    seen.push((await takedowns.unblock(path)).stillBlocked)
    expect(await takedowns.unblock(second)).not.toHaveProperty('stillBlocked')
  }
  expect(seen).toEqual([path, path, own('leak'), `${root}/leak`, undefined])
})

it("the removal of a path below a CID names the takedown of the file's own CID", async () => {
  const { takedowns, deploy } = await setUp()
  const { root, own } = await deploy({ leak: 'secret', other: 'public' })
  for (const each of [`${root}/leak`, `${root}/other`, own('leak')]) await takedowns.block(each)
  expect(await takedowns.unblock(`${root}/other`)).not.toHaveProperty('stillBlocked')
  expect(await takedowns.unblock(`${root}/leak`)).toMatchObject({ stillBlocked: own('leak') })
})

it('finds a file that a redeploy has removed', async () => {
  const { takedowns, serve, deploy, blocked } = await setUp()
  await serve(WWW)
  const file = (await deploy({ 'a b': 'secret' })).own('a b')
  await deploy({ ok: 'ok' })
  await takedowns.block('https://www.example.org/a%20b')
  expect(blocked(file)).toEqual([file])
})

it.each(['missing', 'empty'])('the takedown of a path that is %s blocks no other page', async (name) => {
  const { takedowns, serve, deploy, blocked } = await setUp()
  await serve(WWW)
  const files = { '404.html': 'gone', _redirects: '/* /index.html 200', empty: '', 'index.html': 'app' }
  const { own } = await deploy(files)
  expect(await takedowns.block(`${WWW}/${name}`)).toMatchObject({ site: { name: 'blog' }, files: [] })
  expect(blocked(`${WWW}/${name}`, `${WWW}/index.html`, ...Object.keys(files).map(own))).toEqual([`${WWW}/${name}`])
})

it("an account's new host is covered, but its new version blocks no content of others", async () => {
  const { takedowns, serve, deploy, blocked } = await setUp('alice')
  await serve(WWW)
  const { root } = await deploy({ page: 'secret' })
  await takedowns.block(WWW)
  const foreign = await deploy({ page: 'harmless' })
  await serve(OTHER)
  expect(blocked(OTHER, root, foreign.root)).toEqual([OTHER, root])
})

it('blocks the path of a site that cannot be read, and fails until it has the file', async () => {
  const { ipfs, takedowns, serve, deploy, blocked } = await setUp()
  await serve(WWW)
  const paths = [`${WWW}/leak`, (await deploy({ leak: 'secret' })).own('leak')]
  ipfs.away = true
  await expect(takedowns.block(`${WWW}/leak`)).rejects.toThrow('repeat the takedown')
  expect(blocked(...paths)).toEqual([`${WWW}/leak`])
  ipfs.away = false
  await takedowns.block(`${WWW}/leak`)
  expect(blocked(...paths)).toEqual(paths)
})

it.each([false, true])('the records of release 1.1.0 go together; repeated: %s', async (isRepeated) => {
  const { takedowns, serve, deploy, blocked } = await setUp()
  const { root } = await deploy({ leak: 'secret' })
  // Without a site, each record has only the fields of that release.
  const unrelated = [`${root}/other`, '/ipns/example.com/leak']
  const paths = [`${WWW}/leak`, `${OTHER}/leak`, `${root}/leak`, ...unrelated]
  for (const path of paths) await takedowns.block(path)
  for (const host of [WWW, OTHER]) await serve(host)
  await deploy({ ok: 'ok' })
  if (isRepeated) await takedowns.block(`${WWW}/leak`)
  expect(blocked(...paths)).toEqual(paths)
  await takedowns.unblock(`${WWW}/leak`)
  expect(blocked(...paths)).toEqual(unrelated)
})
