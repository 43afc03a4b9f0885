import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import { Client } from '../releases/client.ts'
import { type NameRouter, startNameRouter } from '../releases/name-router.ts'
import {
  type Backup,
  type FollowedName,
  partsOf,
  type Recording,
  type UnfinishedUpload,
  type View,
  WEBHOOK,
} from '../releases/recording.ts'
import { adminOf } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { freePorts } from '../src/ports.ts'

const DAY_MS = 86_400_000
const RELEASES = join(import.meta.dirname, '../releases')
const ARCHIVES = readdirSync(RELEASES).filter((name) => name.endsWith('.tar.gz'))

/** Leaves out of a recorded response what today's program shows differently, on purpose. */
function withoutChanges(key: string, value: unknown): unknown {
  // Two fields are gone, and the last use of a token is stored only now and then.
  if (['ignored_by', 'kept_until', 'last_used_at'].includes(key)) return undefined
  // The history no longer lists the temporary pins of `publish` in 1.1.0.
  if (key === '/history' && Array.isArray(value)) return value.filter(({ pin }) => !pin.metadata?.['publish-upload'])
  // Since 1.1.0, a pin without a name shows that of the administrators' named pin.
  if (key === '/allocations?filter=all' && Array.isArray(value))
    return value.map((pin) => ({
      ...pin,
      name: pin.name || (/ admin$/.test(pin.metadata?.['pin-requested-by']) ? 'docs' : ''),
    }))
  return value
}

/** Collects the bodies of the webhooks. Their queue belongs to the recorded URL, so this server is the peer's proxy. */
async function receiveWebhooks({ setup }: Peer): Promise<{ timestamp: string }[]> {
  const events: { timestamp: string }[] = []
  const server = createServer(async (request, response) => {
    events.push(JSON.parse(await text(request)))
    response.end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  const proxy = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  setup.env = { ...setup.env, HTTP_PROXY: proxy, http_proxy: proxy, NO_PROXY: '127.0.0.1', no_proxy: '127.0.0.1' }
  return events
}

/** Unpacks an archive for a peer with free ports, whose clock goes on from the end of the recording. */
async function unpack(cluster: TestCluster, archive: string) {
  const [peer] = await cluster.newPeers(1)
  if (peer === undefined) throw new Error('one peer')
  const { folder } = peer.setup
  mkdirSync(folder)
  execFileSync('tar', ['-xzmf', join(RELEASES, archive), '--no-same-owner', '-C', folder])
  const read = (name: string) => readFileSync(join(folder, name), 'utf8')
  const recording: Recording = JSON.parse(read('recording.json'), withoutChanges)
  const [gateway = 0, s3 = 0] = await freePorts(2)
  const { api } = JSON.parse(read('service.json'))
  for (const [name, port] of Object.entries({ gateway, s3 }))
    if (api[name] !== undefined)
      await peer.configure({ [`api.${name}.http_listen_multiaddress`]: `/ip4/127.0.0.1/tcp/${port}` })
  peer.setup.env = peer.initEnv
  const client = new Client({ peer, ports: { gateway, s3 }, credentials: recording, home: cluster.folder })
  client.setClock(recording.stoppedAt)
  return { peer, client, recording, hasWebhook: read('service.json').includes(WEBHOOK.url), read }
}

async function restart(peer: Peer): Promise<void> {
  expect(await peer.stop()).toBe(0)
  peer.start()
  await peer.ready()
}

async function expectLists(peer: Peer, client: Client, lists: Recording['lists']): Promise<void> {
  await within(40_000, [peer], async () => {
    for (const [route, items] of Object.entries(lists))
      expect(await client.list('admin', route), route).toMatchObject({ status: 200, items })
  })
}

async function expectContent(client: Client, { files, tokens, pages, blocked }: Recording): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    const response = await client.fetch('admin', `/content/ipfs/${path}`)
    const read = Buffer.from(await response.bytes()).toString('base64')
    expect([path, response.status, read]).toEqual([path, 200, content])
  }
  for (const name of Object.keys(tokens))
    expect((await client.list(name, '/account')).items).toMatchObject([{ account: { name } }])
  for (const [url, body] of Object.entries(pages)) expect(await client.visit(url), url).toMatchObject({ body })
  for (const url of blocked) expect(await client.visit(url), url).toMatchObject({ status: 410 })
}

async function expectViews(client: Client, views: readonly View[] = []): Promise<void> {
  for (const { question, answer } of views)
    expect.soft(await client.ask(question), JSON.stringify(question)).toMatchObject(answer)
}

/** Undoes the removals, and rolls the sites back. */
async function expectReversals(peer: Peer, client: Client, { reversals, removed }: Recording): Promise<void> {
  if (reversals === undefined) {
    const unpin = (await Array.fromAsync(adminOf(peer).operations())).find(({ command }) => command === 'unpin')
    await client.ctl('admin', `undo ${unpin?.operation}`)
  }
  for (const { as, ctl } of reversals ?? []) await client.ctl(as, ctl)
  for (const root of removed) await client.ctl('admin', `status --wait ${root}`)
  // The node has no other source for what this deletes.
  await client.ctl('admin', 'ipfs gc --force')
  for (const { views } of reversals ?? []) await expectViews(client, views)
}

async function expectCompletion(client: Client, { as, object, headers, etags }: UnfinishedUpload): Promise<void> {
  const parts = partsOf(as)
  const second = await client.s3(as).uploadPart({ ...object, PartNumber: 2, Body: parts[1] })
  const Parts = [etags[0], second.ETag, etags[1]].map((ETag, index) => ({ ETag, PartNumber: index + 1 }))
  await client.s3(as).completeMultipartUpload({ ...object, MultipartUpload: { Parts } })
  const input = { Bucket: object.Bucket, Key: object.Key }
  const sha256 = hash('sha256', Buffer.concat(parts))
  expect(await client.ask({ as, s3: 'getObject', input })).toMatchObject({ ...headers, sha256 })
}

/** A backup refuses another source, and applies its policy to a version that takes it over. */
async function expectNextVersion(peer: Peer, client: Client, backup: Backup): Promise<void> {
  const { as, name, source, keptAfterNext } = backup
  const folder = join(peer.setup.folder, '../moved', as, name)
  mkdirSync(folder, { recursive: true })
  for (const file of ['one', 'two']) writeFileSync(join(folder, file), `${folder}\n`)
  const refusal = await client.tryCtl(as, `save moved/${as}/${name}`)
  expect(refusal.stderr).toContain(`the backup of ${source}.`)
  const kept = [await client.ctl(as, `save --take-over moved/${as}/${name}`), ...keptAfterNext]
  await within(20_000, [peer], async () =>
    expect((await client.ctl(as, `pin versions -q ${name}`)).split('\n'), `${name} of ${as}`).toEqual(kept),
  )
}

async function expectFollowing(peer: Peer, client: Client, router: NameRouter, followed: FollowedName): Promise<void> {
  expect(router.answers, 'the lookups that found the older record, and changed nothing').toBeGreaterThan(0)
  router.records.set(followed.key, followed.newerRecord)
  await within(20_000, [peer], async () =>
    expect((await client.ctl('admin', `pin versions -q ${followed.name}`)).split('\n')).toEqual(followed.nextVersions),
  )
}

/** Two days later, the daily backups are overdue, and the expiring links have ended. */
async function expectDeadlines(peer: Peer, client: Client, recording: Recording): Promise<void> {
  const { stoppedAt, backups = [], expiring = [] } = recording
  client.setClock(stoppedAt + 2 * DAY_MS)
  await restart(peer)
  for (const url of expiring) expect(await client.visit(url), url).toMatchObject({ status: 404 })
  for (const [as, own] of Map.groupBy(backups, ({ as }) => as)) {
    const daily = backups.filter((backup) => backup.isDaily && (as === 'admin' || own.includes(backup)))
    const health = await client.ctl(as, 'health', 4)
    const overdue = [...health.matchAll(/The backup "(\w+)"/g)].map(([, name]) => name)
    expect(overdue.sort(), health).toEqual(daily.map(({ name }) => name).sort())
  }
}

const formatAtStart = (archive: string): number => (archive < '1.1.0' ? 3 : archive < '2.0.0' ? 4 : 5)

it.each(ARCHIVES)('the data directory %s opens whole, and stays so after finalize-upgrade', async (archive) => {
  await using cluster = await TestCluster.create()
  const { peer, client, recording, hasWebhook, read } = await unpack(cluster, archive)
  const { removed, views, uploads = [], backups = [], followed = [] } = recording
  const events = await receiveWebhooks(peer)
  using router = await startNameRouter(peer)
  for (const { key, olderRecord } of followed) router.records.set(key, olderRecord)
  const check = await peer.service(['upgrade-check'])
  expect([check.code, check.stdout]).toEqual([0, expect.stringMatching(/^PASS {2}data: /m)])
  peer.start()
  await peer.ready()
  await expectLists(peer, client, recording.lists)
  const isPinned = ([path]: readonly string[]) => !removed.some((root) => path?.startsWith(root))
  const files = Object.fromEntries(Object.entries(recording.files).filter(isPinned))
  await expectContent(client, { ...recording, files })
  await expectViews(client, views)
  const queued = () => events.filter(({ timestamp }) => Date.parse(timestamp) < recording.stoppedAt)
  if (hasWebhook) await within(40_000, [peer], async () => expect(queued()).not.toEqual([]))

  if (archive.includes('raft')) {
    const formatOf = () => JSON.parse(read('raft.format')).format
    expect(formatOf()).toBe(formatAtStart(archive))
    expect(await adminOf(peer).finalizeUpgrade()).toMatchObject({ hasSwitched: formatAtStart(archive) < 5 })
    expect(formatOf()).toBe(5)
  }
  await restart(peer)
  // Format 5 counts the blocks that versions share once, so the usage in bytes may have fallen.
  const withoutBytes = (key: string, value: object) => (key === 'usage' ? { ...value, bytes: undefined } : value)
  await expectLists(peer, client, JSON.parse(JSON.stringify(recording.lists, withoutBytes)))
  await expectViews(client, views)

  await expectReversals(peer, client, recording)
  // The rollbacks have changed the pages.
  await expectContent(client, recording.reversals ? { ...recording, pages: {} } : recording)
  for (const upload of uploads) await expectCompletion(client, upload)
  for (const backup of backups) await expectNextVersion(peer, client, backup)
  for (const name of followed) await expectFollowing(peer, client, router, name)
  await client.ctl('admin', 'verify --full')
  if (recording.expiring) await expectDeadlines(peer, client, recording)
  expect(peer.log).not.toMatch(/\tERROR\t|corrupt/)
})

it('a start that fails before it has met its members leaves the data to its former release', async () => {
  await using cluster = await TestCluster.create()
  const { peer, read } = await unpack(cluster, '1.2.0-raft.tar.gz')
  const marker = read('raft.format')
  const taken = createServer().listen(Number(/tcp\/(\d+)/.exec(peer.tcpAddress)?.[1]), '127.0.0.1')
  onTestFinished(() => void taken.close())
  await once(taken, 'listening')
  peer.start()
  expect(await peer.exited(), peer.tail()).not.toBe(0)
  expect([peer.tail(), read('raft.format')]).toEqual([expect.stringContaining('in use'), marker])
})
