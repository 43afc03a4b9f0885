import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { createServer, get, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import { AS_ADMIN, list, type Recording, WEBHOOK } from '../releases/recording.ts'
import { ADMIN, adminOf } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { freePorts } from '../src/ports.ts'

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
  setup.env = { ...setup.env, HTTP_PROXY: proxy, http_proxy: proxy, NO_PROXY: '', no_proxy: '' }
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
  const [gateway = 0] = await freePorts(1)
  const hasGateway = JSON.parse(read('service.json')).api.gateway !== undefined
  if (hasGateway) await peer.configure({ 'api.gateway.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${gateway}` })
  const aheadMs = recording.stoppedAt - Date.now()
  const clock = encodeURIComponent(`const { now } = Date; Date.now = () => now() + ${aheadMs}`)
  const NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} --import=data:text/javascript,${clock}`
  peer.setup.env = { ...peer.initEnv, NODE_OPTIONS }
  return { peer, recording, gateway, hasWebhook: read('service.json').includes(WEBHOOK.url), read }
}

async function expectLists(peer: Peer, lists: Recording['lists']): Promise<void> {
  await within(40_000, [peer], async () => {
    for (const [route, items] of Object.entries(lists))
      expect(await list(peer, route), route).toMatchObject({ status: 200, items })
  })
}

async function expectContent(peer: Peer, { files, tokens, pages, blocked }: Recording, gateway: number): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    const response = await fetch(`${peer.restUrl}/content/ipfs/${path}`, { headers: { authorization: AS_ADMIN } })
    expect([path, response.status, Buffer.from(await response.bytes()).toString('base64')]).toEqual([
      path,
      200,
      content,
    ])
  }
  for (const [account, token] of Object.entries(tokens))
    expect((await list(peer, '/account', `Bearer ${token}`)).items).toMatchObject([{ account: { name: account } }])
  const visit = (url: string) => {
    const { host, pathname } = new URL(url)
    const options = { host: '127.0.0.1', port: gateway, path: pathname, headers: { host }, agent: false }
    return new Promise<IncomingMessage>((resolve, reject) => get(options, resolve).on('error', reject))
  }
  for (const [url, page] of Object.entries(pages)) expect(await text(await visit(url))).toBe(page)
  for (const url of blocked) expect((await visit(url)).resume().statusCode).toBe(410)
}

const ctl = (peer: Peer, ...args: readonly string[]) =>
  peer.ctlOk('--force-http', '--basic-auth', `${ADMIN.user}:${ADMIN.password}`, ...args)

it.each(ARCHIVES)('the data directory %s opens whole, and stays so after finalize-upgrade', async (archive) => {
  await using cluster = await TestCluster.create()
  const { peer, recording, gateway, hasWebhook, read } = await unpack(cluster, archive)
  const isRaft = archive.includes('raft')
  const events = await receiveWebhooks(peer)
  const check = await peer.service(['upgrade-check'])
  expect([check.code, check.stdout]).toEqual([0, expect.stringMatching(/^PASS {2}data: /m)])
  peer.start()
  await peer.ready()
  await expectLists(peer, recording.lists)
  const { removed } = recording
  const isPinned = ([path]: readonly string[]) => !removed.some((root) => path?.startsWith(root))
  const files = Object.fromEntries(Object.entries(recording.files).filter(isPinned))
  await expectContent(peer, { ...recording, files }, gateway)
  const queued = () => events.filter(({ timestamp }) => Date.parse(timestamp) < recording.stoppedAt)
  if (hasWebhook) await within(40_000, [peer], async () => expect(queued()).not.toEqual([]))

  if (isRaft) {
    const formatOf = () => JSON.parse(read('raft.format')).format
    expect(formatOf()).toBe(archive.startsWith('1.0.0') ? 3 : 4)
    expect(await adminOf(peer).finalizeUpgrade()).toMatchObject({ hasSwitched: true })
    expect(formatOf()).toBe(5)
  }
  expect(await peer.stop()).toBe(0)
  peer.start()
  await peer.ready()
  // Format 5 counts the blocks that versions share once, so the usage in bytes may have fallen.
  const withoutBytes = (key: string, value: object) => (key === 'usage' ? { ...value, bytes: undefined } : value)
  await expectLists(peer, JSON.parse(JSON.stringify(recording.lists, withoutBytes)))

  // The node has no other source for the removed content.
  const unpin = (await Array.fromAsync(adminOf(peer).operations())).find(({ command }) => command === 'unpin')
  await ctl(peer, 'undo', unpin?.operation ?? '')
  for (const root of removed) await ctl(peer, 'status', '--wait', root)
  await ctl(peer, 'ipfs', 'gc', '--force')
  await expectContent(peer, recording, gateway)
  await ctl(peer, 'verify', '--full')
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
