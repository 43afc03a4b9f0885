import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { rawBlock } from '@cluster/connector-kit/testing'
import { IpfsPinStatus, pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { FakeKubo, VirtualClock } from '@cluster/testkit'
import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished } from 'vitest'
import { burstsTo } from '../src/burst.ts'
import { notPinnedIn } from '../src/names.ts'

const cids = Array.from({ length: 20 }, (_, i) => rawBlock(`pin ${i}`).cid)
const usersCid = rawBlock('pin 10').cid

function connectorTo(api: string, clock = new VirtualClock()): KuboConnector {
  const connector = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: api }), clock })
  onTestFinished(() => connector.stop())
  return connector
}

it('batches concurrent status lookups into one request', async () => {
  await using fake = await FakeKubo.start()
  for (const cid of cids) fake.repo.pins.set(cid, 'recursive')
  const kubo = connectorTo(fake.api)
  const statuses = () => Promise.all(cids.map((cid) => kubo.pinLsCid(pinOf(cid))))
  expect(await statuses()).toEqual(cids.map(() => IpfsPinStatus.recursive))
  expect(fake.counts.get('pin/ls')).toBe(1)
  fake.repo.pins.delete(usersCid)
  expect(await statuses()).toEqual(cids.map((cid) => IpfsPinStatus[cid === usersCid ? 'unpinned' : 'recursive']))
})

it('sends a burst over a unix socket, with the Authorization header', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'burst-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const [socketPath, authorization] = [join(folder, 'api'), 'Bearer secret']
  await using _ = await FakeKubo.start({ socketPath, authorization })
  const send = burstsTo({ origin: 'http://localhost', socketPath }, { authorization })
  const text = await send(
    cids.map((cid) => `/api/v0/pin/ls?arg=${cid}`),
    new AbortController().signal,
  )
  expect([...notPinnedIn(text)]).toEqual(cids)
})

it.each<[string, ((socket: Socket, clock: VirtualClock) => unknown) | undefined]>([
  ['passes on', undefined],
  ['rejects', (socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n')],
  ['resets', (socket) => socket.resetAndDestroy()],
  ['floods', (socket) => socket.write(Buffer.alloc(1 << 20))],
  ['never answers', (_, clock) => clock.advance(2_000)],
])("creates new pins and keeps a user's pin name behind a proxy that %s a burst", async (_, onBurst) => {
  await using fake = await FakeKubo.start({ everythingExists: true })
  fake.repo.pins.set(usersCid, 'recursive')
  fake.repo.pinNames.set(usersCid, 'mine')
  const clock = new VirtualClock()
  let bursts = 0
  const proxy = createServer((socket) => {
    socket.on('error', () => socket.destroy())
    socket.once('data', (first) => {
      const isBurst = first.lastIndexOf('POST ') > 0
      if (isBurst) bursts++
      if (isBurst && onBurst) return void onBurst(socket, clock)
      const behind = connect(Number(fake.api.split('/').at(-1)), '127.0.0.1').on('error', () => socket.destroy())
      behind.write(first)
      socket.pipe(behind).pipe(socket)
    })
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void proxy.close())
  await once(proxy, 'listening')
  await connectorTo(`/ip4/127.0.0.1/tcp/${(proxy.address() as AddressInfo).port}`, clock).pinLocal(cids)
  expect(bursts).toBe(1)
  expect(cids.map((cid) => fake.repo.pinNames.get(cid))).toEqual(
    cids.map((cid) => (cid === usersCid ? 'mine' : 'ipfs-cluster')),
  )
})

it('never mistakes a pinned CID for unpinned, wherever the responses are split', async () => {
  await fc.assert(
    fc.property(fc.subarray(cids), fc.nat(2_000), (pinned, at) => {
      const text = cids
        .map((Cid) => JSON.stringify(pinned.includes(Cid) ? { Cid } : { Message: `path '${Cid}' is not pinned` }))
        .join('\n')
      const unpinned = cids.filter((cid) => !pinned.includes(cid))
      const found = [...notPinnedIn(`${text.slice(0, at)}\r\n1f\r\n${text.slice(at)}`)]
      expect(unpinned).toEqual(expect.arrayContaining(found))
      expect(found.length).toBeGreaterThanOrEqual(unpinned.length - 1)
    }),
  )
})

it('yields to the event loop while reading a long list that arrives all at once, one chunk per line', async () => {
  const line = `{"Cid":"${usersCid}","Type":"recursive"}\n`
  const chunks = `${line.length.toString(16)}\r\n${line}\r\n`.repeat(10_000)
  const server = createServer((socket) =>
    socket.on('data', () => socket.write(`HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n${chunks}0\r\n\r\n`)),
  ).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const kubo = connectorTo(`/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`)
  let [all, inTurn, most] = [0, 0, 0]
  for await (const _ of kubo.pinLs()) {
    if (inTurn++ === 0)
      setImmediate(() => {
        inTurn = 0
      })
    most = Math.max(most, inTurn)
    all++
  }
  // The server sends the list twice: once for recursive pins and once for direct pins.
  expect(all).toBe(20_000)
  expect(most).toBeLessThan(1_500)
})

it('applies backpressure when Kubo lists faster than the consumer reads', async () => {
  const line = `{"Cid":"${usersCid}","Type":"recursive","Name":"${'n'.repeat(8_000)}"}\n`
  const chunk = `${line.length.toString(16)}\r\n${line}\r\n`
  let sent = 0
  const server = createServer((socket) => {
    const send = () => {
      do sent++
      while (socket.write(chunk) && sent < 20_000)
    }
    // The consumer disconnects in the middle of the list.
    socket.on('error', () => socket.destroy()).on('drain', send)
    socket.once('data', () => socket.write('HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n', send))
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const kubo = connectorTo(`/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`)
  let read = 0
  for await (const _ of kubo.pinLs()) if (++read === 10_000) break
  // The operating system's socket buffers can hold about 40 MB.
  expect(sent - read).toBeLessThan(6_000)
})

describe('queued pins that are fetched one by one', () => {
  async function open() {
    const fake = await FakeKubo.start({ everythingExists: true })
    onTestFinished(() => fake[Symbol.asyncDispose]())
    const clock = new VirtualClock()
    const kubo = connectorTo(fake.api, clock)
    const queued = { wantedAt: clock.monotonic(), waiting: 1_000 }
    const pin = (cid: string, options = queued) => kubo.pin(pinOf(cid), options)
    const lists = () => fake.calls.filter((call) => call === 'pin/ls?stream=true&type=recursive').length
    const pinAsUser = (cid: string, type: 'recursive' | 'direct') => {
      fake.repo.pins.set(cid, type)
      fake.repo.pinNames.set(cid, 'mine')
    }
    return { fake, clock, pin, lists, pinAsUser }
  }
  const [recursive = '', direct = ''] = ['recursive', 'direct'].map((text) => rawBlock(text).cid)

  it("share a listing, and keep users' pins even if they are repeated", async () => {
    const { fake, pin, lists, pinAsUser } = await open()
    pinAsUser(recursive, 'recursive')
    pinAsUser(direct, 'direct')
    for (const cid of [...cids, recursive, direct, direct]) await pin(cid)
    expect(lists()).toBe(1)
    expect(fake.repo.pinNames.get(recursive)).toBe('mine')
    expect(fake.repo.pinNames.get(direct)).toBe('ipfs-cluster, over the direct pin mine')
  })

  it('do not rely on a listing that is older than their request', async () => {
    const { fake, clock, pin, pinAsUser } = await open()
    for (const cid of cids) await pin(cid)
    pinAsUser(recursive, 'recursive')
    await clock.advance(1)
    await pin(recursive, { wantedAt: clock.monotonic(), waiting: 1_000 })
    expect(fake.repo.pinNames.get(recursive)).toBe('mine')
  })

  it('do not keep listing many pins if they are slow', async () => {
    const { fake, clock, pin, lists } = await open()
    for (let i = 0; i < 500; i++) fake.repo.pins.set(rawBlock(`old ${i}`).cid, 'recursive')
    for (let i = 0; i < 40; i++) {
      await pin(rawBlock(`slow ${i}`).cid)
      await clock.advance(6_000)
    }
    expect(lists()).toBe(1)
  })
})
