import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Clock, PinType, pinOf } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { eventually, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createClient } from '../src/client/index.ts'
import { createRestServer, restApiConfig } from '../src/index.ts'
import { createApiHost, createDialer, serveLibp2p } from '../src/libp2p/index.ts'
import { LIBP2P_HTTP } from '../src/libp2p/serve.ts'
import { inOneBuffer, repeated } from './one-buffer.ts'
import { fakeApi } from './server-for-test.ts'

const SECRET = new Uint8Array(32).fill(7)
const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

/** Starts a REST server that is only reachable over libp2p. */
const startServer = async (
  section: object = {},
  clock: Clock = systemClock,
  hasClusterSecret = true,
  secretAdmits?: () => Promise<boolean>,
) => {
  const api = fakeApi()
  const config = restApiConfig.parse({ http_listen_multiaddress: [], ...section })
  const server = createRestServer({ api, clock: new VirtualClock(), logger: new MemoryLogger() }, config)
  await server.start()
  const host = await createApiHost({ listen: ['/ip4/127.0.0.1/tcp/0'], secret: SECRET })
  await serveLibp2p(host, server.attach, clock, { hasClusterSecret, secretAdmits })
  onTestFinished(async () => {
    await host.stop()
    await server.stop()
  })
  return { api, host, address: String(host.getMultiaddrs()[0]), peer: host.peerId.toString() }
}

const clientOf = async (host: string, secret = SECRET, timeoutMs = 30_000) => {
  const dialer = await createDialer(systemClock, secret)
  onTestFinished(() => dialer.close())
  return { client: createClient({ host, openLibp2p: dialer.open, timeoutMs }), dialer }
}

describe('the REST API over libp2p', () => {
  test('needs credentials on a host that the cluster secret does not protect', async () => {
    const { client } = await clientOf((await startServer({}, systemClock, false)).address)
    await expect(client.id()).rejects.toMatchObject({ code: 'ACCESS_DENIED' })
  })

  test('needs credentials once the secret no longer admits, and closes the requests that had none', async () => {
    const clock = new VirtualClock()
    let admits = true
    const { address, api } = await startServer({}, clock, true, async () => admits)
    const { client } = await clientOf(address)
    const endless = async function* () {
      yield new Uint8Array(1 << 20)
      await new Promise(() => {})
    }
    const add = vi.spyOn(api, 'add')
    const upload = Array.fromAsync(client.add([{ type: 'file', path: 'f', content: endless() }])).catch(() => 'closed')
    await eventually(() => expect(add).toHaveBeenCalled())
    await clock.advance(5_000)
    expect(await Promise.race([upload, client.id().then(() => 'open')])).toBe('open')
    admits = false
    await expect(client.id()).rejects.toThrow('which a removed peer knows too')
    await clock.advance(1_000)
    expect(await upload).toBe('closed')
  })

  test('responds as it does over TCP', async () => {
    const { api, address } = await startServer()
    const { client } = await clientOf(address)
    expect((await client.id()).peername).toBe('one')
    await client.pin(CID, { name: 'n' })
    expect(api.pinset.get(CID)).toMatchObject({ name: 'n' })
    await expect(client.allocation(`${CID.slice(0, -1)}7`)).rejects.toMatchObject({ status: 404 })
  })

  test('accepts uploads and sends long lists', async () => {
    const { api, address } = await startServer()
    const { client } = await clientOf(address)
    for await (const _ of client.add([{ type: 'file', path: 'f', content: inOneBuffer('abcdefgh', 250_000) }]));
    expect(api.adds[0]?.entries[0]?.content).toBe(repeated('abcdefgh', 250_000))
    for (let i = 0; i < 20_000; i++) api.pinset.set(`${CID}${i}`, pinOf(`${CID}${i}`))
    let count = 0
    for await (const _ of client.allocations(PinType.all)) count++
    expect(count).toBe(20_000)
  })

  test('delivers the whole response to a client that reads after the linger time', async () => {
    const clock = new VirtualClock()
    const { api, host, address } = await startServer({}, clock)
    for (let i = 0; i < 1_000; i++) api.pinset.set(`${CID}${i}`, pinOf(`${CID}${i}`))
    const { dialer } = await clientOf(address)
    const socket = await dialer.open(address)
    socket.write('GET /allocations HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n')
    await once(socket, 'readable')
    const served = () =>
      host.getConnections().flatMap(({ streams }) => streams.filter(({ protocol }) => protocol === LIBP2P_HTTP))
    await eventually(() => expect(served()).toMatchObject([{ writeStatus: 'closed' }]))
    await clock.advance(10_000)
    expect(served()).toEqual([])
    let response = ''
    for await (const bytes of socket) response += bytes
    expect(response.match(/"cid"/g)).toHaveLength(1_000)
    expect(response).toMatch(/\r\n0\r\n(.+\r\n)*\r\n$/)
  })

  test('serves concurrent requests, and cancels an abandoned one', async () => {
    const { api, address } = await startServer()
    const { client } = await clientOf(address)
    for (let i = 0; i < 50_000; i++) api.pinset.set(`${CID}${i}`, pinOf(`${CID}${i}`))
    for await (const _ of client.allocations(PinType.all)) break
    const ids = await Promise.all(Array.from({ length: 50 }, () => client.id()))
    expect(ids).toHaveLength(50)
  })

  test('identifies clients by peer id', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'libp2p-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const file = join(folder, 'log')
    const { address } = await startServer({ http_log_file: file })
    const { client } = await clientOf(address)
    await client.version()
    await eventually(() =>
      expect(readFileSync(file, 'utf8')).toMatch(/^12D3KooW\w+ - - .*"GET \/version HTTP\/1.1" 200/),
    )
  })

  test('requires credentials', async () => {
    const { address } = await startServer({ basic_auth_credentials: { user: 'word' } })
    const { client, dialer } = await clientOf(address)
    await expect(client.id()).rejects.toMatchObject({ status: 401 })
    const allowed = createClient({ host: address, openLibp2p: dialer.open, auth: { user: 'user', password: 'word' } })
    expect((await allowed.id()).peername).toBe('one')
  })

  test('fails with a transport error if the secret is wrong', async () => {
    const { address } = await startServer()
    const { client } = await clientOf(address, new Uint8Array(32).fill(8), 300)
    await expect(client.id()).rejects.toMatchObject({ status: 0 })
  })
})
