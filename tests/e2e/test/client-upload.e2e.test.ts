import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { type Credentials, createClient, PinType, type RestClient } from '@cluster/rest-api/client'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { enableGateway, openLink } from '../src/gateway.ts'
import type { Peer } from '../src/peer.ts'

const README = new URL('../../../packages/rest-api/README.md', import.meta.url)
const ROOT = { user: 'root', password: 'password' }
/** The client sends an upload of this size incrementally. */
const LARGE_BYTES = 1_500_000

let cluster: TestCluster
let peer: Peer
let third: Peer
let port: number
let client: RestClient

const clientOf = (auth: Credentials) => createClient({ host: peer.restUrl, auth })
const ctl = async (...args: readonly string[]) =>
  (await peer.ctlOk('--basic-auth', 'root:password', '--force-http', ...args)).trim()

async function folderOf(name: string, files: Readonly<Record<string, string | Buffer>>): Promise<string> {
  const folder = join(cluster.folder, name)
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), content)
  }
  return folder
}

async function expectFile(url: string, content: string | Buffer, name?: string): Promise<void> {
  const { status, body, disposition } = await openLink(url)
  expect([status, body.equals(Buffer.from(content))], url).toEqual([200, true])
  expect(disposition).toEqual(name === undefined ? '' : expect.stringContaining(`filename="${name}"`))
}

beforeAll(async () => {
  cluster = await TestCluster.create()
  const peers = await cluster.addPeers(3)
  ;[peer = expect.unreachable(), , third = expect.unreachable()] = peers
  for (const each of peers) await each.configure({ 'api.restapi.basic_auth_credentials': { root: 'password' } })
  port = await enableGateway(peer, { serve: 'published' })
  await cluster.startFixed()
  client = clientOf(ROOT)
  await client.createAccount('alice')
})
afterAll(() => cluster[Symbol.asyncDispose]())

it('the link serves bytes, a File or a path, under the name of the file', async () => {
  const large = randomBytes(LARGE_BYTES)
  const folder = await folderOf('files', { 'large.bin': large, 'a b&c.txt': 'by URL', target: 'linked' })
  await symlink('target', join(folder, 'link.txt'))
  const publish = async (source: Parameters<RestClient['upload']>[0], name = '') =>
    (await client.upload(source, { publish: true, name })).url
  await expectFile(await publish(Buffer.from('bytes')), 'bytes')
  await expectFile(await publish(new Blob(['blob']), 'blob.txt'), 'blob', 'blob.txt')
  await expectFile(await publish(new File(['file'], 'file.txt'), 'a pin'), 'file', 'file.txt')
  await expectFile(await publish(join(folder, 'large.bin')), large, 'large.bin')
  await expectFile(await publish(pathToFileURL(join(folder, 'a b&c.txt'))), 'by URL', 'a b&c.txt')
  await expectFile(await publish(join(folder, 'link.txt')), 'linked', 'link.txt')
})

it('without publish, the content is stored, and the gateway does not serve it', async () => {
  const uploaded = await client.upload(Buffer.from('private'))
  expect(uploaded.url).toBeUndefined()
  expect(await ctl('cat', uploaded.cid)).toBe('private')
  expect((await openLink(`http://localhost:${port}/ipfs/${uploaded.cid}`)).status).toBe(404)
})

it('a pin has the name of its file as a mark, and no name that would make it a version', async () => {
  const folder = await folderOf('named', { 'notes.txt': 'my notes' })
  const { cid } = await client.upload(join(folder, 'notes.txt'), { metadata: { by: 'me' } })
  expect(await client.allocation(cid)).toMatchObject({ name: '', metadata: { 'pin-file-name': 'notes.txt', by: 'me' } })
})

it.each([10, LARGE_BYTES])('a folder of %i bytes is stored like add -r, and published like publish', async (size) => {
  const data = randomBytes(size)
  const files = { 'index.html': '<h1>Hi</h1>', 'a/data': data, '.nojekyll': 'hidden', '.well-known/a': 'known' }
  const folder = await folderOf(`.output/site${size}`, { ...files, '.env': 'secret' })
  await mkdir(join(folder, 'empty'))
  await symlink(join(folder, 'a/data'), join(folder, 'link'))
  expect((await client.upload(folder)).cid).toBe(await ctl('add', '-r', '-Q', '--only-hash', folder))
  const { url, skipped } = await client.upload(folder, { publish: true })
  expect(skipped.map((path) => basename(path))).toEqual(['.env', '.nojekyll'])
  await expectFile(url, '<h1>Hi</h1>')
  await expectFile(`${url}a/data`, data)
  await expectFile(`${url}link`, data)
  await expectFile(`${url}.well-known/a`, 'known')
  const whole = await client.upload(folder, { publish: true, hidden: true })
  await expectFile(`${whole.url}.nojekyll`, 'hidden')
  expect((await openLink(`${whole.url}.env`)).status).toBe(404)
})

it('what publish refuses is not even pinned', async () => {
  const files = { '.git/config': 'a', '.env': 'b', '.ssh/id': 'c', '.npmrc': 'd', 'hidden/.a': 'e', 'site/a': 'f' }
  const folder = await folderOf('refused', files)
  await mkdir(join(folder, 'empty'))
  await symlink('.env', join(folder, 'settings.txt'))
  await symlink(join(folder, '.npmrc'), join(folder, 'site/link'))
  const pins = () => Array.fromAsync(client.allocations(PinType.all), (pin) => pin.cid)
  const before = await pins()
  for (const [paths, code, why] of [
    [['.git/config', '.env', 'settings.txt'], 'PUBLISH_REFUSED', 'may hold secrets'],
    [['.ssh', '.ssh/id', '.npmrc'], 'HIDDEN_ENTRIES', 'hidden: true'],
    [['empty', 'hidden'], 'PUBLISH_REFUSED', 'has no content'],
    [['site'], 'PUBLISH_REFUSED', 'outside the directory'],
  ] as const)
    for (const path of paths)
      await expect(client.upload(join(folder, path), { publish: true }), path).rejects.toMatchObject({
        code,
        message: expect.stringContaining(why),
      })
  expect(await pins()).toEqual(before)
})

it("the README's example prints a link to its file", async () => {
  const [, example = ''] = /## The client\s+```ts\n([\s\S]*?)```/.exec(await readFile(README, 'utf8')) ?? []
  const folder = await folderOf('example', { 'report.pdf': 'a report' })
  const program = example.replace("'http://127.0.0.1:9094'", `'${peer.restUrl}', auth: ${JSON.stringify(ROOT)}`)
  // Otherwise the example would use the default address, where a real peer may run.
  expect(program).toContain(peer.restUrl)
  const code = `process.chdir(${JSON.stringify(folder)})\n${program}`
  const flags = ['--conditions=@cluster/source', '--input-type=module', '--eval', code]
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd: import.meta.dirname })
  await expectFile(stdout.trim().split(' ')[1] ?? '', 'a report', 'report.pdf')
})

it('an upload token publishes only if it was created for that', async () => {
  const create = (...flags: string[]) => ctl('tokens', 'create', 'alice', '--upload', '--max-bytes', '1kB', ...flags)
  const file = new File(['from a visitor'], 'photo.txt')
  const plain = clientOf({ uploadToken: await create() })
  await expect(plain.upload(file, { publish: true })).rejects.toMatchObject({ status: 403, code: 'ACCESS_DENIED' })
  const { cid } = await plain.upload(file)
  expect(`${await buffer(client.cat(`/ipfs/${cid}`))}`).toBe('from a visitor')
  expect((await openLink(`http://localhost:${port}/ipfs/${cid}`)).status).toBe(404)

  const { url } = await clientOf({ uploadToken: await create('--publish') }).upload(file, { publish: true })
  await expectFile(url, 'from a visitor', 'photo.txt')
})

it('with one of three peers off, the links of an administrator, an account and an upload token work at once', async () => {
  const { token } = await client.createToken({ account: 'alice', scopes: ['read', 'add'] })
  const upload = await clientOf({ token }).createUploadToken({ maxBytes: LARGE_BYTES, publish: true })
  await third.stop()
  for (const auth of [ROOT, { token }, { uploadToken: upload.token }]) {
    const data = randomBytes(LARGE_BYTES)
    const either = createClient({ host: [third.restUrl, peer.restUrl], auth })
    await expectFile((await either.upload(new File([data], 'data.bin'), { publish: true })).url, data, 'data.bin')
  }
})
