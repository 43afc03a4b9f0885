// What S3 clients have stored, as ctl and the REST API show it.
import { mkdir, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { S3 } from '@aws-sdk/client-s3'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { ADMIN } from '../src/accounts.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'
import { freePorts } from '../src/ports.ts'
import { sdkFor } from '../src/s3-clients.ts'
import { ACCOUNT, asAdmin, type S3Cluster, startS3Cluster } from '../src/s3-cluster.ts'

const Bucket = 'photos'
const LOGIN = `${ADMIN.user}:${ADMIN.password}`
/** The content of each object is its key. */
const KEYS = ['2026', '2026/a b+c%20&ü.txt', '2026//twice', '2026/..', '../up', 'app/.env', 'red\u001b[31m']

let cluster: S3Cluster
let peer: Peer
let s3: S3

const ctl = (...args: string[]) => peer.ctl('--force-http', '--basic-auth', LOGIN, '--account', ACCOUNT, ...args)
const namesIn = async (...args: string[]) =>
  (await asAdmin(peer, '--account', ACCOUNT, 'ls', ...args)).split('\n').map((line) => line.split('  ').at(-1)?.trim())

beforeAll(async () => {
  const [port] = await freePorts(1)
  const settings = { 'api.gateway.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${port}` }
  cluster = await startS3Cluster({ nodes: ['embedded'], settings })
  peer = cluster.peers[0] ?? expect.unreachable()
  s3 = sdkFor(cluster.endpointOf(peer))
  await s3.createBucket({ Bucket })
  for (const Key of KEYS) await s3.putObject({ Bucket, Key, Body: Key })
  await s3.putObject({ Bucket, Key: 'empty/' })
})
afterAll(async () => {
  s3?.destroy()
  await cluster?.[Symbol.asyncDispose]()
})

it('lists buckets and folders', async () => {
  const bytes = Buffer.byteLength(KEYS.join(''))
  expect(await asAdmin(peer, 'buckets', 'ls')).toBe(`photos | ${ACCOUNT} | 8 objects | ${bytes} B`)
  expect(await namesIn('s3://photos')).toEqual(['../', '2026', '2026/', 'app/', 'empty/', 'red\\u001b[31m'])
  expect(await namesIn('s3://photos/2026/')).toEqual(['..', '/', 'a b+c%20&ü.txt'])
  expect(await namesIn('-r', 's3://photos/2026')).toEqual(['2026', '..', '/twice', 'a b+c%20&ü.txt'])
  expect(await ctl('ls', 's3://photos/empty')).toMatchObject({ code: 0, stdout: '' })
  expect(await ctl('ls', 's3://photos/202')).toMatchObject({ code: 2, stdout: expect.stringContaining('no object') })
  await expect(asAdmin(peer, 'ls', 's3://photos')).rejects.toThrow('select one with --account')
})

it('reads objects by their literal keys, and saves none outside its directory', async () => {
  expect((await ctl('cat', ...KEYS.map((key) => `s3://photos/${key}`))).stdout).toBe(KEYS.join(''))
  const folder = join(cluster.folder, 'downloads')
  await mkdir(folder)
  for (const key of ['../up', '2026/..']) await ctl('get', '--output', folder, `s3://photos/${key}`)
  expect((await readdir(folder)).sort()).toEqual([cidOf('2026/..'), 'up'])
  expect(await readFile(join(folder, 'up'), 'utf8')).toBe('../up')

  const query = new URLSearchParams({ key: '2026//twice' })
  const headers = { authorization: `Basic ${btoa(LOGIN)}`, 'x-cluster-account': ACCOUNT, range: 'bytes=4-' }
  expect(await (await fetch(new URL(`/buckets/photos/content?${query}`, peer.restUrl), { headers })).text()).toBe(
    '//twice',
  )
})

it('prints no content for a folder or a missing object', async () => {
  const failure = (text: string) => ({ stdout: '', stderr: expect.stringContaining(text) })
  expect(await ctl('get', 's3://photos/app')).toMatchObject({ code: 1, ...failure('rclone copy REMOTE:photos/app') })
  expect(await ctl('cat', 's3://photos/none')).toMatchObject({ code: 2, ...failure('no object or folder "none"') })
})

it("leaves objects out of an administrator's tables, but not out of the lists for scripts", async () => {
  const file = cidOf('2026')
  const other = cidOf('../up')
  await asAdmin(peer, 'pin', 'add', '--name', 'mine', file)
  for (const command of [['pin', 'ls'], ['status']]) {
    const { stdout, stderr } = await peer.ctl('--force-http', '--basic-auth', LOGIN, ...command, '--table')
    expect(stdout.trim().split('\n').slice(1)).toEqual([expect.stringContaining(file)])
    expect(stderr).toContain('Not listed: 8 objects')
    expect(await asAdmin(peer, ...command)).toContain(other)
    expect(await asAdmin(peer, ...command, '--table', '--search', other)).toContain(other)
  }
})

it('shares one object with a link that outlives it, until the link is stopped', async () => {
  const Key = '2026/a b+c%20&ü.txt'
  expect((await ctl('publish', 's3://photos/app/.env')).stderr).toContain('may hold secrets')
  const { stdout, stderr } = await ctl('publish', `s3://photos/${Key}`)
  expect(stderr).toContain('deleting the object does not change the link')
  const url = stdout.trim()
  expect((await fetch(url.replace(cidOf(Key), cidOf('2026//twice')))).status).toBe(404)
  await s3.deleteObject({ Bucket, Key })
  expect(await (await fetch(url)).text()).toBe(Key)
  await asAdmin(peer, '--account', ACCOUNT, 'sites', 'rm', cidOf(Key))
  expect((await fetch(url)).status).toBe(404)
})
