import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { rawBlock, stream, tree } from '@cluster/connector-kit/testing'
import { type Clock, type HoldNode, IpfsPinStatus, pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { systemClock } from '@cluster/runtime'
import { FakeKubo, type FakeKuboOptions, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { expect, it, onTestFinished } from 'vitest'

const open = async (
  config: Record<string, unknown> = {},
  options: FakeKuboOptions = { everythingExists: true },
  clock: Clock = systemClock,
) => {
  const fake = await FakeKubo.start(options)
  const log = new MemoryLogger()
  let changes = 0
  const kubo = new KuboConnector({
    config: ipfsHttpConfig.parse({ node_multiaddress: fake.api, ...config }),
    clock,
    log,
    onManyChanges: () => changes++,
  })
  onTestFinished(async () => {
    await kubo.stop()
    await fake[Symbol.asyncDispose]()
  })
  return { fake, kubo, log, changes: () => changes }
}

const cid = rawBlock('a').cid
const other = rawBlock('b').cid

it('checks for an existing pin of the requested depth before pinning', async () => {
  const { fake, kubo } = await open()
  await kubo.pin(pinOf(cid))
  await kubo.pin(pinOf(cid))
  await kubo.pin(pinOf(other, { mode: 'direct' }))
  await kubo.pin({ ...pinOf(rawBlock('c').cid), maxDepth: 2 })
  expect(fake.calls).toEqual([
    `pin/ls?stream=true&arg=${cid}&type=recursive&require-stored=true`,
    'version',
    `pin/ls?stream=true&names=true&arg=${cid}&type=direct`,
    `pin/add?arg=${cid}&recursive=true&fast-provide-root=false&progress=true&name=ipfs-cluster`,
    'config/show',
    `pin/ls?stream=true&arg=${cid}&type=recursive&require-stored=true`,
    `pin/ls?stream=true&arg=${other}&type=direct&require-stored=true`,
    `pin/add?arg=${other}&recursive=false&fast-provide-root=false&progress=true&name=ipfs-cluster`,
    `pin/ls?stream=true&arg=${rawBlock('c').cid}&type=recursive&require-stored=true`,
    `pin/ls?stream=true&names=true&arg=${rawBlock('c').cid}&type=direct`,
    `pin/add?arg=${rawBlock('c').cid}&recursive=true&max-depth=2&fast-provide-root=false&progress=true&name=ipfs-cluster`,
  ])
})

it('uses pin/update only if the old pin exists', async () => {
  const { fake, kubo } = await open()
  await kubo.pin(pinOf(cid))
  fake.calls.length = 0
  await kubo.pin(pinOf(other, { pinUpdate: cid }))
  expect(fake.calls).toEqual([
    `pin/ls?stream=true&arg=${other}&type=recursive&require-stored=true`,
    `pin/ls?stream=true&names=true&arg=${other}&type=direct`,
    `pin/ls?stream=true&names=true&arg=${cid}&type=recursive`,
    `pin/update?arg=${cid}&arg=${other}&unpin=false`,
  ])
})

it('creates a direct pin when requested, even as an update of a recursive pin', async () => {
  const { fake, kubo } = await open()
  await kubo.pin(pinOf(cid))
  await kubo.pin(pinOf(other, { mode: 'direct', pinUpdate: cid }))
  expect(await kubo.pinLsCid({ cid: other, maxDepth: 0 })).toBe(IpfsPinStatus.direct)
  expect(fake.counts.get('pin/update')).toBeUndefined()
})

it('pins local content in one request, and fails if something is missing', async () => {
  const { fake, kubo } = await open({}, {})
  await kubo.blockPut(stream([rawBlock('a'), rawBlock('b')]))
  fake.calls.length = 0
  await kubo.pinLocal([cid, other])
  expect(fake.calls.at(-1)).toBe(
    `pin/add?arg=${cid}&arg=${other}&recursive=true&fast-provide-root=false&progress=true&name=ipfs-cluster&offline=true`,
  )
  expect([...fake.repo.pins.keys()]).toEqual([cid, other])
  await expect(kubo.pinLocal([cid, rawBlock('c').cid])).rejects.toThrow('not found locally')
})

it('pins nothing if the lookup of existing pins is truncated', async () => {
  const { fake, kubo } = await open()
  for (const pinned of [cid, other]) fake.repo.pins.set(pinned, 'recursive')
  fake.fail('pin/ls', { type: 'cut', after: 1, how: 'quietly' })
  await expect(kubo.pinLocal([cid, other])).rejects.toThrow('without reporting every CID')
  expect(fake.counts.get('pin/add')).toBeUndefined()
})

it("leaves users' pins untouched and reports each pin's owner", async () => {
  const { fake, kubo } = await open()
  fake.repo.pins.set(cid, 'recursive')
  await kubo.pinLocal([cid, other])
  await kubo.pin(pinOf(cid))
  expect(await kubo.ownerOf(cid)).toBe('unnamed')
  expect(await kubo.ownerOf(other)).toBe('cluster')
  fake.repo.pinNames.set(other, 'mine')
  expect(await kubo.ownerOf(other)).toBe('user')
  expect(await kubo.ownerOf(rawBlock('c').cid)).toBeUndefined()
})

it("preserves a pin that a user creates between the cached list and the cluster's own pin", async () => {
  const time = new VirtualClock()
  const { fake, kubo } = await open({}, { everythingExists: true }, time)
  const early = Array.from({ length: 20 }, (_, i) => rawBlock(`early ${i}`).cid)
  const late = Array.from({ length: 20 }, (_, i) => rawBlock(`late ${i}`).cid)
  await kubo.pinLocal(early, { wantedAt: time.monotonic() })
  await time.advance(1)
  const [recursive = '', direct = ''] = late
  fake.repo.pins.set(recursive, 'recursive').set(direct, 'direct')
  for (const pinned of [recursive, direct]) fake.repo.pinNames.set(pinned, 'mine')
  await time.advance(1)
  await kubo.pinLocal(late, { wantedAt: time.monotonic() })
  expect([recursive, direct].map((pinned) => fake.repo.pinNames.get(pinned))).toEqual(['mine', `${OVER_DIRECT}mine`])
})

it('re-reads an expired list, even for pins queued before it was read', async () => {
  const time = new VirtualClock()
  const { fake, kubo } = await open({}, { everythingExists: true }, time)
  const wantedAt = time.monotonic()
  await kubo.pinLocal(
    Array.from({ length: 20 }, (_, i) => rawBlock(`first ${i}`).cid),
    { wantedAt },
  )
  await time.advance(6_000)
  const second = Array.from({ length: 20 }, (_, i) => rawBlock(`second ${i}`).cid)
  const [pinned = ''] = second
  fake.repo.pins.set(pinned, 'recursive')
  fake.repo.pinNames.set(pinned, 'mine')
  await kubo.pinLocal(second, { wantedAt })
  expect(fake.repo.pinNames.get(pinned)).toBe('mine')
})

it('looks up pins individually when IPFS has too many to list', async () => {
  const { fake, kubo } = await open()
  for (let i = 0; i <= 100_000; i++) fake.repo.pins.set(`${cid}${i}`, 'recursive')
  const wanted = Array.from({ length: 20 }, (_, i) => rawBlock(`wanted ${i}`).cid)
  const [pinned = ''] = wanted
  fake.repo.pins.set(pinned, 'recursive')
  fake.repo.pinNames.set(pinned, 'mine')
  for (const _ of [1, 2]) await kubo.pinLocal(wanted, { wantedAt: systemClock.monotonic() })
  expect(fake.repo.pinNames.get(pinned)).toBe('mine')
  expect(fake.calls.filter((call) => call === 'pin/ls?stream=true&type=recursive')).toHaveLength(1)
})

it('does not list pins for a small batch after the cluster has added many', async () => {
  const time = new VirtualClock()
  const { fake, kubo } = await open({}, { everythingExists: true }, time)
  const cidsOf = (name: string, length: number) => Array.from({ length }, (_, i) => rawBlock(`${name} ${i}`).cid)
  for (const name of ['first', 'second']) await kubo.pinLocal(cidsOf(name, 100), { wantedAt: time.monotonic() })
  await time.advance(1)
  await kubo.pinLocal(cidsOf('late', 20), { wantedAt: time.monotonic() })
  expect(fake.calls.filter((call) => call === 'pin/ls?stream=true&type=recursive')).toHaveLength(1)
})

const OVER_DIRECT = 'ipfs-cluster, over the direct pin '

it.each(['0.43.1', '0.26.0'])(
  "restores users' direct pins that the cluster's pins replaced: Kubo %s",
  async (version) => {
    const { fake, kubo } = await open()
    fake.version = version
    const third = rawBlock('c').cid
    for (const [pinned, name] of [
      [cid, 'notes'],
      [other, ''],
    ] as const) {
      fake.repo.pins.set(pinned, 'direct')
      fake.repo.pinNames.set(pinned, name)
    }
    await kubo.pin(pinOf(cid))
    for (const each of [other, third]) await kubo.pin(pinOf(each))
    expect([...fake.repo.pinNames]).toEqual([
      [cid, `${OVER_DIRECT}notes`],
      [other, OVER_DIRECT],
      [third, 'ipfs-cluster'],
    ])
    expect([...fake.repo.pins.values()]).toEqual(['recursive', 'recursive', 'recursive'])
    for (const each of [cid, other, third]) {
      expect(await kubo.ownerOf(each)).toBe('cluster')
      await kubo.unpin(each)
    }
    expect([...fake.repo.pins]).toEqual([
      [cid, 'direct'],
      [other, 'direct'],
    ])
    expect([...fake.repo.pinNames]).toEqual([
      [cid, 'notes'],
      [other, ''],
    ])
  },
)

it('restores a direct pin on the next attempt after an IPFS failure', async () => {
  const { fake, kubo } = await open()
  fake.repo.pins.set(cid, 'direct')
  await kubo.pin(pinOf(cid))
  await kubo.ownerOf(cid)
  fake.fail('pin/add', { type: 'answer', status: 500, body: '{"Message":"no space left","Type":"error"}' }, 1)
  await expect(kubo.unpin(cid)).rejects.toThrow('no space left')
  expect(await kubo.ownerOf(cid)).toBe('cluster')
  await kubo.unpin(cid)
  expect(fake.repo.pins.get(cid)).toBe('direct')
})

it("restores no direct pin if the user has since pinned recursively, or if the pin was the cluster's own", async () => {
  const { fake, kubo } = await open()
  await kubo.pin(pinOf(cid, { mode: 'direct' }))
  await kubo.pin(pinOf(cid))
  fake.repo.pins.set(other, 'direct')
  await kubo.pin(pinOf(other))
  await kubo.ownerOf(other)
  fake.repo.pinNames.set(other, '')
  expect(await kubo.ownerOf(other)).toBe('unnamed')
  for (const each of [cid, other]) await kubo.unpin(each)
  expect(fake.repo.pins.size).toBe(0)
})

it("truncates a user's pin name that does not fit after the prefix", async () => {
  const { fake, kubo } = await open()
  fake.repo.pins.set(cid, 'direct')
  fake.repo.pinNames.set(cid, `x${'ä'.repeat(127)}`)
  await kubo.pin(pinOf(cid))
  const name = fake.repo.pinNames.get(cid) ?? ''
  expect(name).toBe(`${OVER_DIRECT}x${'ä'.repeat(110)}`)
  expect(Buffer.byteLength(name)).toBeLessThanOrEqual(255)
})

it.each([
  ['0.37.0', 'user', 'unnamed', 'cluster'],
  ['0.25.0', 'cluster', 'cluster', 'cluster'],
])('reports pin owners as far as Kubo %s allows', async (version, ...owners) => {
  const { fake, kubo } = await open()
  fake.version = version
  const third = rawBlock('c').cid
  for (const pinned of [cid, other]) fake.repo.pins.set(pinned, 'recursive')
  fake.repo.pinNames.set(cid, 'notes')
  await kubo.pin(pinOf(third))
  expect([await kubo.ownerOf(cid), await kubo.ownerOf(other), await kubo.ownerOf(third)]).toEqual(owners)
})

it('does not pin offline with a Kubo that would not announce the content', async () => {
  const { fake, kubo } = await open()
  fake.version = '0.36.0'
  await expect(kubo.pinLocal([cid])).rejects.toThrow('would not announce')
  expect(fake.counts.has('pin/add')).toBe(false)
  await kubo.pin(pinOf(cid))
  expect(fake.calls.find((call) => call.startsWith('pin/add'))).not.toContain('offline')
})

it("caches an old Kubo's pin list for as long as it took to read", async () => {
  const time = new VirtualClock()
  let lists = () => 0
  /** A clock that jumps by one second once the first pin list is requested, as if reading it took that long. */
  const monotonic = () => time.monotonic() + (lists() > 0 ? 1_000 : 0)
  const clock: Clock = { now: () => time.now(), schedule: (ms, run) => time.schedule(ms, run), monotonic }
  const { fake, kubo } = await open({}, { everythingExists: true }, clock)
  fake.version = '0.37.0'
  for (const pinned of [cid, other]) fake.repo.pins.set(pinned, 'recursive')
  for (const pinned of [cid, other]) fake.repo.pinNames.set(pinned, 'ipfs-cluster')
  lists = () => fake.calls.filter((call) => call === 'pin/ls?stream=true&names=true&type=recursive').length
  expect(await kubo.ownerOf(cid)).toBe('cluster')
  await time.advance(900)
  await kubo.ownerOf(other)
  expect(lists()).toBe(1)
  fake.repo.pinNames.set(other, '')
  await time.advance(200)
  expect(await kubo.ownerOf(other)).toBe('unnamed')
  expect(lists()).toBe(2)
})

it("keeps reading an old Kubo's pin list for other callers when one aborts", async () => {
  const { fake, kubo } = await open()
  fake.version = '0.37.0'
  fake.repo.pins.set(cid, 'recursive')
  await kubo.pinLocal([cid])
  fake.fail('pin/ls', { type: 'hang' })
  const control = new AbortController()
  const waiting = kubo.ownerOf(cid, { signal: control.signal })
  await expect.poll(() => fake.inFlight.get('pin/ls')).toBe(1)
  control.abort(new RangeError('enough'))
  await expect(waiting).rejects.toThrow('enough')
  expect(fake.inFlight.get('pin/ls')).toBe(1)
})

it('holds the root block while a pin is converted to a direct one', async () => {
  const { fake, kubo } = await open()
  const held: string[] = []
  const onHold = async (nodes: readonly HoldNode[]) => void held.push(...nodes.map((node) => node.cid))
  await kubo.pin(pinOf(cid))
  await kubo.unpin(cid, { onHold })
  expect(held).toEqual([])
  await kubo.pin(pinOf(cid))
  fake.calls.length = 0
  await kubo.unpin(cid, { onHold, keepsBlock: true })
  expect(fake.calls.map((call) => call.split('?')[0])).toEqual(['refs', 'dag/import', 'pin/rm'])
  expect([...fake.repo.pins.keys()]).toEqual(held)
})

it("signals when the request that pins an add's holder nodes has finished", async () => {
  const { fake, kubo } = await open()
  let pinnedByThen: Promise<boolean> | undefined
  await kubo.blockPut(stream([rawBlock('held')]), {
    onHold: async (nodes, requestEnded) => {
      pinnedByThen = requestEnded.then(() => nodes.every((node) => fake.repo.pins.get(node.cid) === 'recursive'))
    },
  })
  expect(await pinnedByThen).toBe(true)
})

it('looks up pins individually when IPFS has many direct pins', async () => {
  const { fake, kubo } = await open()
  for (let i = 0; i < 2_000; i++) fake.repo.pins.set(rawBlock(`direct ${i}`).cid, 'direct')
  fake.repo.pins.set(other, 'direct')
  await kubo.pinLocal([cid, other])
  expect(fake.calls).toContain(`pin/ls?stream=true&names=true&arg=${cid}&type=direct`)
  expect(fake.repo.pinNames.get(other)).toBe(OVER_DIRECT)
})

it("does not update from a user's pin, since the new pin would inherit its name", async () => {
  const { fake, kubo } = await open()
  fake.repo.pins.set(cid, 'recursive')
  await kubo.pin(pinOf(other, { pinUpdate: cid }))
  expect(fake.counts.get('pin/update')).toBeUndefined()
  expect(await kubo.ownerOf(other)).toBe('cluster')
})

it('dials at most ten origins, concurrently with the pin', async () => {
  const { fake, kubo } = await open()
  const origins = Array.from({ length: 12 }, (_, i) => `/ip4/127.0.0.1/tcp/${i + 1}/p2p/${fake.id}`)
  await kubo.pin(pinOf(cid, { origins }))
  await expect.poll(() => fake.counts.get('swarm/connect')).toBe(10)
  expect(fake.calls).toContain(`swarm/connect?arg=${encodeURIComponent(origins[0] ?? '')}`)
})

it("adds members to Kubo's peering list, and notices when Kubo loses it", async () => {
  const { fake, kubo } = await open()
  await using member = await FakeKubo.start()
  await kubo.connectSwarms([member.swarmAddress])
  expect(await kubo.askedPeers()).toEqual([])
  await kubo.connectSwarms([member.swarmAddress], { isLasting: true })
  expect(await kubo.askedPeers()).toEqual([member.id])
  fake.peeredWith.clear()
  expect(await kubo.askedPeers()).toEqual([])
})

it('removes from the peering list only the nodes that it has added', async () => {
  const { fake, kubo } = await open()
  await using member = await FakeKubo.start()
  await using configured = await FakeKubo.start()
  fake.peeredWith.add(configured.id)
  await kubo.connectSwarms([member.swarmAddress, configured.swarmAddress], { isLasting: true })
  await kubo.releaseSwarms([member.id, configured.id])
  expect([...fake.peeredWith]).toEqual([configured.id])
})

it('assumes that a Kubo without a peering list sends wants to all peers', async () => {
  const { fake, kubo } = await open()
  await using member = await FakeKubo.start()
  await kubo.connectSwarms([member.swarmAddress], { isLasting: true })
  fake.fail('swarm/peering/ls', {
    type: 'answer',
    status: 404,
    body: '404 page not found\n',
    contentType: 'text/plain',
  })
  expect(await kubo.askedPeers()).toEqual([member.id])
})

it('sends the remaining requests exactly as Go does', async () => {
  const { fake, kubo } = await open()
  await kubo.id()
  await kubo.unpin(cid)
  await Array.fromAsync(kubo.pinLs())
  await kubo.swarmPeers()
  await kubo.configKey('Datastore/StorageMax')
  await kubo.repoStat()
  await Array.fromAsync(kubo.repoGc())
  await kubo.resolve(`/ipfs/${cid}/a b`).catch(() => {})
  await kubo.blockGet(cid)
  expect(fake.calls).toEqual([
    'id',
    `pin/rm?arg=${cid}`,
    'pin/ls?stream=true&type=recursive',
    'pin/ls?stream=true&type=direct',
    'swarm/peers',
    'config/show',
    'repo/stat?size-only=true',
    'repo/gc?stream-errors=true',
    `resolve?arg=${encodeURIComponent(`/ipfs/${cid}/a b`)}`,
    `block/get?arg=${cid}`,
  ])
})

it('stores all blocks in one request, whatever their hash functions', async () => {
  const { fake, kubo } = await open()
  const data = new TextEncoder().encode('long hash')
  const long = CID.createV1(0x55, Digest.create(0x13, createHash('sha512').update(data).digest())).toString()
  const { blocks } = tree('one request')
  await kubo.blockPut(stream([...blocks, { cid: long, data }, { cid: 'bafkqaaa', data: new Uint8Array() }]))
  expect(fake.calls).toEqual(['dag/import?allow-big-block=true&fast-provide-root=false&stats=true', 'config/show'])
  expect(fake.repo.blockCount).toBe(blocks.length + 1)
})

it('sends one large block per event-loop iteration', async () => {
  const { fake, kubo } = await open()
  const blocks = Array.from({ length: 32 }, (_, n) => rawBlock(String(n).padEnd(2 ** 18)))
  let perIteration = 0
  let most = 0
  async function* counted() {
    for (const block of blocks) {
      if (perIteration === 0) {
        setImmediate(() => {
          perIteration = 0
        })
      }
      most = Math.max(most, ++perIteration)
      yield block
    }
  }
  await kubo.blockPut(counted())
  expect(most).toBe(1)
  expect(fake.repo.blockCount).toBe(blocks.length)
})

it('sends the configured Authorization header', async () => {
  const { fake, kubo } = await open({ authorization: 'Bearer secret' }, { authorization: 'Bearer secret' })
  expect((await kubo.id()).id).toBe(fake.id)
  const { kubo: stranger } = await open({}, { authorization: 'Bearer secret' })
  await expect(stranger.id()).rejects.toThrow('IPFS request failed (is it running?) (id). Code 403: 403 - Forbidden')
})

it("uses HTTPS only if the daemon's certificate is trusted", async () => {
  const pem = (name: string) => readFileSync(new URL(`tls/${name}.pem`, import.meta.url), 'utf8')
  const cert = pem('cert')
  const options = { authorization: 'Bearer secret', tls: { cert, key: pem('key') } }
  const { fake, kubo: stranger } = await open({ authorization: 'Bearer secret' }, options)
  expect(fake.api).toMatch(/\/https$/)
  await expect(stranger.id()).rejects.toMatchObject({
    code: 'IPFS_UNREACHABLE',
    message: expect.stringContaining('self-signed certificate'),
  })
  expect(fake.calls).toEqual([])

  const usual = getCACertificates('default')
  onTestFinished(() => setDefaultCACertificates(usual))
  setDefaultCACertificates([...usual, cert])
  const { fake: trusted, kubo } = await open({ authorization: 'Bearer secret' }, options)
  expect((await kubo.id()).id).toBe(trusted.id)
  await kubo.blockPut(stream([rawBlock('a')]))
  expect(trusted.repo.blockCount).toBe(1)
})

it('reports an unlimited repository size as Kubo does', async () => {
  const { fake, kubo } = await open()
  const body = '{"RepoSize":5,"StorageMax":18446744073709551615}'
  fake.fail('repo/stat', { type: 'answer', status: 200, body })
  expect(await kubo.repoStat()).toEqual({ repoSize: 5n, storageMax: 18446744073709551615n })
})

it('reports the disk space available to non-root users, if Kubo provides it', async () => {
  const { fake, kubo } = await open()
  // In Kubo's naming, "free" is the space available to root and "total" the space available to other users.
  const body = JSON.stringify({ diskinfo: { fstype: '61267', free_space: 5_000, total_space: 3_000 }, memory: {} })
  fake.fail('diag/sys', { type: 'answer', status: 200, body })
  expect(await kubo.freeBytes()).toBe(3_000n)
  fake.fail('diag/sys', { type: 'answer', status: 403, body: 'Kubo is told to keep it back' })
  expect(await kubo.freeBytes()).toBeUndefined()
  await fake.stopListening()
  await expect(kubo.freeBytes()).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
})

it('goes by the reported disk, without an outage, if a reverse proxy drops all but RPC calls', async () => {
  const proxy = createServer((request, response) => {
    if (request.url?.startsWith('/api/v0/')) response.end('{"diskinfo":{"free_space":7,"total_space":7}}')
    else request.destroy()
  }).listen(0, '127.0.0.1')
  onTestFinished(() => proxy.close().closeAllConnections())
  await once(proxy, 'listening')
  const { kubo, log } = await open({ node_multiaddress: `/ip4/127.0.0.1/tcp/${(proxy.address() as AddressInfo).port}` })
  expect(await kubo.freeBytes()).toBe(7n)
  expect(log.lines.filter(({ level }) => level !== 'debug')).toEqual([])
})

it('measures the disk that blocks_disk names, or none', async () => {
  const freeWith = async (blocks_disk: string) => (await open({ blocks_disk })).kubo.freeBytes()
  expect(await freeWith(tmpdir())).toBeGreaterThan(0n)
  expect(await freeWith('none')).toBeUndefined()
  await expect(freeWith('/no/such/disk')).rejects.toThrow('ipfs_connector.ipfshttp.blocks_disk')
})

it('connects over a unix socket', async () => {
  const { fake, kubo } = await open({}, { socketPath: join(tmpdir(), `fake-kubo-${process.pid}.sock`) })
  expect(fake.api.startsWith('/unix/')).toBe(true)
  expect((await kubo.id()).id).toBe(fake.id)
})

it('removes only temporary pins with unpin_disable', async () => {
  const { fake, kubo } = await open({ unpin_disable: true })
  expect(kubo.keepsPins).toBe(true)
  await expect(kubo.unpin(cid)).rejects.toThrow('ipfs unpinning is disallowed by configuration on this peer')
  expect(fake.calls).toEqual([])
  await kubo.pin(pinOf(cid))
  await kubo.unpinTemporary(cid)
  expect(await kubo.pinLsCid(pinOf(cid))).toBe(IpfsPinStatus.unpinned)
})

it('triggers new metrics after enough changes: two per pin, one per add or garbage collection', async () => {
  const { kubo, changes } = await open({ informer_trigger_interval: 2 })
  await kubo.pin(pinOf(cid))
  expect(changes()).toBe(1)
  await kubo.pin(pinOf(cid))
  expect(changes()).toBe(1)
  await kubo.blockPut(stream([rawBlock('x')]))
  await Array.fromAsync(kubo.repoGc())
  expect(changes()).toBe(2)
})

it('skips and logs invalid daemon addresses', async () => {
  const { fake, kubo, log } = await open()
  const body = JSON.stringify({ ID: 'x', Addresses: ['/ip4/300.0.0.1/tcp/1', fake.swarmAddress, 'nonsense'] })
  fake.fail('id', { type: 'answer', status: 200, body })
  expect((await kubo.id()).addresses).toEqual([fake.swarmAddress])
  expect(log.lines.filter(({ level }) => level === 'warn').length).toBe(2)
})

it.each([
  ['0.43.1', [cid]],
  ['0.30.0', [cid]],
  // Without pin names, the cluster's pins are indistinguishable from a user's.
  ['0.25.0', []],
])("lists only pins with the cluster's name, in Kubo %s", async (version, listed) => {
  const { fake, kubo } = await open()
  fake.version = version
  await kubo.pin(pinOf(cid))
  fake.repo.pins.set(other, 'recursive').set(rawBlock('c').cid, 'direct')
  fake.repo.pinNames.set(other, 'notes')
  expect(await Array.fromAsync(kubo.namedPins())).toEqual(
    listed.map((cid) => ({ cid, status: IpfsPinStatus.recursive })),
  )
})

it('reports an origin that Kubo cannot dial, and nothing about a search', async () => {
  const { kubo } = await open()
  const node = '/ip4/127.0.0.1/tcp/1/p2p/QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
  const report = Promise.withResolvers<unknown>()
  await kubo.pin(pinOf(cid, { origins: [node] }), { onSearch: report.resolve })
  const detail = expect.stringMatching(/^connect .* all dials failed/)
  expect(await report.promise).toEqual({ origins: [{ node, reason: 'failed', detail }] })
})
