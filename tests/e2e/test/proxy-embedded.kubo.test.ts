import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { chmod, mkdir, readFile, symlink, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { Kubo } from '@cluster/testkit'
import { create, type KuboRPCClient } from 'kubo-rpc-client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { allocations } from '../src/pins.ts'

const run = promisify(execFile)
const LARGE = randomBytes(700_000)
const METADATA = ['--preserve-mode', '--preserve-mtime']

let cluster: TestCluster
let kubo: Kubo
/** Holds no content. */
let front: Peer
let holders: Peer[]
let client: KuboRPCClient
let folder: string
let root: string

const proxyUrl = () => `http://127.0.0.1:${front.setup.ports.proxy}/api/v0`
const ipfs = (...args: string[]) => kubo.ipfs('--api', `/ip4/127.0.0.1/tcp/${front.setup.ports.proxy}`, ...args)
const post = (url: string, headers = {}) => fetch(url, { method: 'POST', headers })
const path = (name: string) => join(cluster.folder, name)

async function store(on: readonly Peer[], ...args: string[]): Promise<string> {
  const placement = ['--rmin', `${on.length}`, '--rmax', `${on.length}`, '--allocations', on.map(({ id }) => id).join()]
  return (await front.ctlOk('add', '-Q', '--wait', ...placement, ...args)).trim()
}

beforeAll(async () => {
  cluster = await TestCluster.create()
  front = await cluster.addPeer()
  holders = await cluster.addPeers(2)
  ;[kubo] = await Promise.all([Kubo.start(), cluster.startFixed()])
  client = create({ url: proxyUrl() })
  folder = path('folder')
  await mkdir(join(folder, 'below/empty'), { recursive: true })
  await writeFile(join(folder, 'large.bin'), LARGE)
  await writeFile(join(folder, 'below/é <"a">.txt'), 'opening hours')
  await writeFile(join(folder, 'Z'), '')
  await symlink('large.bin', join(folder, 'link'))
  await chmod(join(folder, 'below'), 0o1750)
  await utimes(join(folder, 'Z'), 1e9, 1e9 + 0.25)
  root = await kubo.ipfs('add', '-Qr', ...METADATA, folder)
  await writeFile(path('folder.car'), await (await post(`${kubo.url}/dag/export?arg=${root}`)).bytes())
  expect(await store(holders, '--format', 'car', path('folder.car'))).toBe(root)
  await holders[0]?.kill()
})
afterAll(async () => {
  await cluster[Symbol.asyncDispose]()
  await kubo[Symbol.asyncDispose]()
})

describe('an embedded peer that holds nothing, while one of two holders is off', () => {
  it.each([
    'ls?arg=ROOT',
    'ls?arg=ROOT/below&arg=/ipfs/ROOT/large.bin&arg=ROOT/Z&arg=ROOT/below/empty&cid-base=base36',
    'ls?arg=ROOT&stream=true',
    'ls?arg=ROOT/below/empty&stream=true',
    'ls?arg=ROOT&sort-size=true',
    'ls?arg=ROOT&size=false&resolve-type=false',
    'files/stat?arg=/ipfs/ROOT/large.bin',
    'files/stat?arg=/ipfs/ROOT/below',
    'cat?arg=ROOT/large.bin&offset=262140&length=10',
  ])('answers %s as Kubo does', async (target) => {
    const answer = async (url: string) => {
      const response = await post(`${url}/${target.replaceAll('ROOT', root)}`)
      const text = await response.text()
      // Kubo writes times in its own zone, and only its `files/stat` has a mode and a time.
      const omitted = target.startsWith('files/stat') ? ['Mode', 'Mtime', 'MtimeNsecs'] : []
      const comparable = (key: string, value: string) =>
        omitted.includes(key) ? undefined : key === 'ModTime' ? Date.parse(value) : value
      const lines = text.split('\n').filter(Boolean)
      return [response.status, target.startsWith('cat') ? text : lines.map((line) => JSON.parse(line, comparable))]
    }
    expect(await answer(proxyUrl())).toEqual(await answer(kubo.url))
  })

  it("serves Kubo's command line", async () => {
    for (const args of [
      ['ls', '--long', root, `${root}/below`],
      ['cat', '--offset=8', `${root}/below/é <"a">.txt`],
      ['add', '-nrw', '--cid-version=1', folder],
      ['add', '-n', join(folder, 'large.bin'), join(folder, 'Z')],
    ])
      expect(await ipfs(...args)).toBe(await kubo.ipfs(...args))
    expect([...(await allocations(front))]).toEqual([root])
    await ipfs('get', '-o', path('copy'), root)
    await run('diff', ['-r', '--no-dereference', folder, path('copy')])
    await ipfs('get', '-C', '-o', path('large'), `${root}/large.bin`)
    expect(gunzipSync(await readFile(path('large.gz'))).equals(LARGE)).toBe(true)
    const names = async (from: typeof ipfs) => {
      await from('get', '-aC', '-o', path('archive'), `${root}/below`)
      return (await run('tar', ['-tf', path('archive.tar.gz')])).stdout
    }
    expect(await names(ipfs)).toBe(await names((...args) => kubo.ipfs(...args)))
    const { ID, PublicKey } = JSON.parse(await ipfs('id'))
    expect([ID, PublicKey]).toEqual([expect.stringMatching(/^12D3/), expect.stringMatching(/^CAESI/)])
    expect(await ipfs('id', '--peerid-base=base36', '-f=<id>')).toMatch(/^k51/)
    await expect(ipfs('cat', `${root}/absent`)).rejects.toThrow('absent')
  })

  it('serves kubo-rpc-client', async () => {
    const reference = create({ url: kubo.url })
    for (const arg of [root, `${root}/Z`, `${root}/below/empty`])
      expect(await Array.fromAsync(client.ls(arg))).toEqual(await Array.fromAsync(reference.ls(arg)))
    expect((await buffer(client.cat(`${root}/large.bin`))).equals(LARGE)).toBe(true)
    expect((await buffer(client.get(`${root}/large.bin`))).subarray(512, 512 + LARGE.length).equals(LARGE)).toBe(true)
    expect(Object.keys(await client.version())).toEqual(Object.keys(await reference.version()))
    expect(Object.keys(await client.id())).toEqual(Object.keys(await reference.id()))
    expect(await client.add('draft', { onlyHash: true })).toEqual(await reference.add('draft', { onlyHash: true }))
    await expect(buffer(client.cat(root))).rejects.toThrow('is not a file')
  })
})

it('lets a web app in once its advice is followed', async () => {
  const origin = 'http://localhost:3000'
  const refusal = await (await post(`${proxyUrl()}/version`, { origin })).text()
  const [setting = ''] = /api\.[\w.]+/.exec(refusal) ?? []
  expect(refusal).toContain('POST in its cors_allowed_methods')
  await front.configure({ [setting]: [origin], 'api.restapi.cors_allowed_methods': ['GET', 'POST'] })
  await front.ctlOk('config', 'reload')
  const { status, headers } = await post(`${proxyUrl()}/version`, { origin })
  expect([status, headers.get('access-control-allow-origin')]).toEqual([200, origin])
})

it('makes both clients fail if a read fails in mid-stream', async () => {
  // The cluster gets a file's node and its first chunk, but not the others.
  await writeFile(path('partial'), Buffer.concat([LARGE.subarray(0, 262_144), randomBytes(1_000)]))
  const file = await kubo.ipfs('add', '-Q', path('partial'))
  const node = await (await post(`${kubo.url}/block/get?arg=${file}`)).bytes()
  await client.add(node, { rawLeaves: true })
  const { status, body } = await post(`${proxyUrl()}/get?arg=${file}&timeout=2s`)
  expect(status).toBe(200)
  await body?.cancel()
  // The client passes `timeout` on to the peer, which then gives up on the missing chunk.
  await Promise.all([
    expect(buffer(client.cat(file, { timeout: 1_000 }))).rejects.toThrow(),
    expect(buffer(client.get(file, { timeout: 1_000 }))).rejects.toThrow(),
    expect(ipfs('cat', '--timeout=1s', file)).rejects.toThrow(),
    expect(ipfs('get', '--timeout=1s', '-o', path('part'), file)).rejects.toThrow(),
  ])
})
