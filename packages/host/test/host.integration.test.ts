import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, connect, createServer } from 'node:net'
import type { Clock, PeerId } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { eventually, freePort, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { HostPubSub, MdnsDiscovery, secretFingerprint } from '../src/index.ts'
import { SECRET, startPeer, type TestPeer } from './hosts.ts'

/** Accepts connections but never responds, like a machine that has disappeared. */
async function silentServer() {
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo // a listening TCP server has an AddressInfo
  return { port, dialled: once(server, 'connection') }
}

/** Starts a dial that hangs on an unresponsive address. */
async function hangingDial({ book, connections }: TestPeer, peer: PeerId) {
  const silent = await silentServer()
  await book.learn([`/ip4/127.0.0.1/tcp/${silent.port}/p2p/${peer}`])
  const connected = connections.connect(peer)
  await silent.dialled
  return { connected }
}

it('drops the loopback addresses of a peer on another machine that connects through a local proxy', async () => {
  const [loopback, remote] = ['/ip4/127.0.0.1/tcp/9096', '/ip4/192.0.2.7/tcp/9096']
  await using b = await startPeer({ announce: [loopback, remote] })
  // This host stops first, so it never dials the announced addresses.
  await using a = await startPeer()
  await a.book.learn([`${loopback}/p2p/${b.id}`])
  await Promise.all([once(a.host, 'peer:identify'), b.host.dial(a.host.getMultiaddrs())])
  expect(a.book.addressesOf(b.id)).toEqual([`${remote}/p2p/${b.id}`])
})

describe('connections to members', () => {
  it('are opened to known addresses, and reopened when they break', async () => {
    await using a = await startPeer()
    await using b = await startPeer()
    await a.book.learn(b.addresses())
    a.connections.keep([a.id, b.id])
    await eventually(() => expect(a.connections.isConnected(b.id)).toBe(true))
    await a.host.getConnections()[0]?.close()
    await eventually(() => expect(a.connections.isConnected(b.id)).toBe(true))
  })

  it('are opened in turn in a large cluster, and last to a member whose address is not known yet', async () => {
    const waits: number[] = []
    const schedule = (delayMs: number) => {
      waits.push(delayMs)
      return { cancel: () => {} }
    }
    await using a = await startPeer({}, { clock: { ...systemClock, schedule } })
    const keys = await Promise.all(Array.from({ length: 9 }, () => generateKeyPair('Ed25519')))
    const ids = keys.map((key) => peerIdFromPrivateKey(key).toString())
    await a.book.learn(ids.slice(0, 8).map((id) => `${a.addresses()[0]?.split('/p2p/')[0]}/p2p/${id}`))
    a.connections.keep(ids.slice(0, 8))
    a.connections.keep(ids)
    expect(waits).toEqual([0, 0, 0, 0, 0, 200, 400, 600, 1_600])
  })

  it('are reopened with backoff if each one closes immediately', async () => {
    const waits: number[] = []
    const clock: Clock = {
      ...systemClock,
      schedule: (delayMs, run) => {
        waits.push(delayMs)
        return systemClock.schedule(delayMs, run)
      },
    }
    await using a = await startPeer({}, { clock })
    await using b = await startPeer()
    b.host.addEventListener('connection:open', ({ detail }) => detail.abort(new Error('rejecting all connections')))
    await a.book.learn(b.addresses())
    a.connections.keep([b.id])
    await eventually(() => expect(waits.some((wait) => wait > 500)).toBe(true))
    expect(waits.length).toBeLessThan(20)
    expect(a.logger.lines.filter(({ text }) => text.startsWith(`connections to ${b.id} keep closing`))).toHaveLength(1)
  })

  it('use a newly learned address while a dial to an older one hangs', async () => {
    await using a = await startPeer({ dialTimeoutMs: 500 })
    await using b = await startPeer()
    const { connected } = await hangingDial(a, b.id)
    await a.book.learn(b.addresses())
    expect((await connected).remotePeer.toString()).toBe(b.id)
  })

  it('use an inbound connection immediately while a dial to that peer hangs', async () => {
    await using a = await startPeer({ dialTimeoutMs: 60_000 })
    await using b = await startPeer()
    const { connected } = await hangingDial(a, b.id)
    await b.book.learn(a.addresses())
    await b.connections.connect(a.id)
    expect((await connected).direction).toBe('inbound')
  })

  it('teach the other side our addresses', async () => {
    await using a = await startPeer()
    await using b = await startPeer()
    await a.book.learn(b.addresses())
    await a.connections.connect(b.id)
    await eventually(() => expect(b.book.addressesOf(a.id)).toEqual(a.addresses()))
  })

  it('teach the other side new addresses, also after the clock was set back', async () => {
    const privateKey = await generateKeyPair('Ed25519')
    await using a = await startPeer()
    const comes = async () => {
      await using b = await startPeer({}, { privateKey })
      await b.book.learn(a.addresses())
      await b.connections.connect(a.id)
      await eventually(() => expect(a.book.addressesOf(b.id)).toEqual(b.addresses()))
    }
    await comes()
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() - 3_600_000 })
    onTestFinished(() => void vi.useRealTimers())
    await comes()
  })

  it('keep the address at which a peer was reached, even if it does not announce it', async () => {
    // An unreachable address behind a NAT.
    const inside = '/ip4/192.0.2.1/tcp/9096'
    const port = await freePort()
    await using a = await startPeer()
    await using b = await startPeer({ listen: [`/ip4/127.0.0.1/tcp/${port}`], announce: [inside] })
    const outside = `/ip4/127.0.0.1/tcp/${port}/p2p/${b.id}`
    await a.book.learn([outside])
    await a.connections.connect(b.id)
    await eventually(() => expect(a.book.addressesOf(b.id)).toContain(`${inside}/p2p/${b.id}`))
    expect(a.book.addressesOf(b.id)[0]).toBe(outside)
  })

  it('are found through the DHT when one member knows the address', async () => {
    await using a = await startPeer()
    await using b = await startPeer()
    await using c = await startPeer()
    await a.book.learn(b.addresses())
    await c.book.learn(b.addresses())
    await a.connections.connect(b.id)
    await c.connections.connect(b.id)
    await eventually(() => a.connections.connect(c.id))
    expect(a.connections.isConnected(c.id)).toBe(true)
  })

  it('are not dialed for an aborted caller, since an unhandled rejection would crash the process', async () => {
    await using a = await startPeer()
    await using b = await startPeer()
    await a.book.learn(b.addresses())
    const dial = vi.spyOn(a.host, 'dial')
    const signal = AbortSignal.abort(new Error('given up'))
    await expect(a.connections.connect(b.id, { signal })).rejects.toThrow('given up')
    expect(dial).not.toHaveBeenCalled()
  })

  it('report the dial error for each address', async () => {
    await using a = await startPeer()
    await using gone = await startPeer()
    const addresses = gone.addresses()
    await gone.host.stop()
    await a.book.learn(addresses)
    await expect(a.connections.connect(gone.id)).rejects.toMatchObject({
      code: 'PEER_UNREACHABLE',
      data: {
        attempts: [{ address: addresses[0], error: 'connection refused: nothing is listening at that address' }],
      },
    })
    expect(a.connections.lastFailure(gone.id)).toHaveLength(1)
  })

  it('are logged when lost, with a warning if the peer stays unreachable, and when restored', async () => {
    const clock = new VirtualClock()
    const privateKey = await generateKeyPair('Ed25519')
    await using a = await startPeer({}, { clock })
    const gone = await startPeer({}, { privateKey })
    await a.book.learn(gone.addresses())
    await gone[Symbol.asyncDispose]()
    const logged = (level: string, text: string) =>
      a.logger.lines.filter((line) => line.level === level && line.text.startsWith(`${text} ${gone.id}`)).length
    a.connections.keep([gone.id])
    await clock.advance(0)
    await eventually(() => expect(logged('info', 'cannot reach')).toBe(1))
    await clock.advance(9_000)
    expect(logged('warn', 'cannot reach')).toBe(0)
    await eventually(async () => {
      await clock.advance(1_000)
      expect(logged('warn', 'cannot reach')).toBe(1)
    })
    await clock.advance(60_000)
    await using back = await startPeer({}, { privateKey })
    await back.book.learn(a.addresses())
    await back.connections.connect(a.id)
    await eventually(() => expect(logged('info', 'connected to')).toBe(1))
    expect([logged('info', 'cannot reach'), logged('warn', 'cannot reach')]).toEqual([1, 1])
  })

  it('report a secret mismatch on both sides: to the dialer every time, to the listener once', async () => {
    const secret = new Uint8Array(32).fill(8)
    await using a = await startPeer()
    await using b = await startPeer({ secret })
    await a.book.learn(b.addresses())
    const [ours, theirs] = [SECRET, secret].map(secretFingerprint)
    for (let attempt = 0; attempt < 2; attempt++)
      await expect(a.connections.connect(b.id)).rejects.toMatchObject({
        code: 'PEER_UNREACHABLE',
        fix: expect.stringContaining('copy cluster.secret'),
        data: { attempts: [{ error: `the secrets differ: ours is ${ours}, theirs is ${theirs}` }] },
      })
    const warnings = b.logger.lines.filter(({ level }) => level === 'warn').map(({ text }) => text)
    expect(warnings).toEqual([
      expect.stringContaining(
        `refused a peer from /ip4/127.0.0.1: the secrets differ: ours is ${theirs}, theirs is ${ours}`,
      ),
    ])
  })

  it('suggest checking the secret if a port accepts connections but the handshake fails', async () => {
    await using a = await startPeer()
    await using b = await startPeer()
    const server = createServer((socket) => {
      socket.write(randomBytes(24))
      socket.on('error', () => undefined).on('data', (data) => data.length > 24 && socket.destroy())
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    const { port } = server.address() as AddressInfo // a listening TCP server has an AddressInfo
    await a.book.learn([`/ip4/127.0.0.1/tcp/${port}/p2p/${b.id}`])
    await expect(a.connections.connect(b.id)).rejects.toThrow(/a cluster peer with the same cluster\.secret/)
  })

  it('detect a different peer at the address', async () => {
    await using a = await startPeer()
    await using b = await startPeer()
    await using other = await startPeer()
    await a.book.learn(b.addresses().map((address) => address.replace(b.id, other.id)))
    await expect(a.connections.connect(other.id)).rejects.toMatchObject({
      message: expect.stringContaining('peer ID mismatch'),
      fix: expect.stringContaining(`end the address with /p2p/${b.id}`),
    })
  })

  it('tell the port of an API from that of a node without a secret, and have a fix for each', async () => {
    await using a = await startPeer({ dialTimeoutMs: 500 })
    await using open = await startPeer({ secret: undefined })
    const server = createHttpServer()
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    const { port } = server.address() as AddressInfo // a listening TCP server has an AddressInfo
    await a.book.learn([`/ip4/127.0.0.1/tcp/${port}/p2p/${open.id}`, ...open.addresses()])
    await expect(a.connections.connect(open.id)).rejects.toMatchObject({ fix: expect.not.stringContaining('secret') })
    expect(a.connections.lastFailure(open.id)?.map(({ error, fix }) => `${error}. ${fix}`)).toEqual(
      expect.arrayContaining([
        expect.stringMatching(/it serves HTTP.*cluster\.listen_multiaddress/),
        expect.stringMatching(/such as an IPFS node.*cluster\.listen_multiaddress/),
      ]),
    )
  })

  it('do not blame only the secret for a timeout', async () => {
    await using a = await startPeer({ dialTimeoutMs: 300 })
    await using b = await startPeer()
    const { connected } = await hangingDial(a, b.id)
    await expect(connected).rejects.toThrow(/timed out after 300 ms: the remote process is busy, or/)
  })

  it("are not attempted at an address that is also this peer's own", async () => {
    await using a = await startPeer()
    await using b = await startPeer()
    await a.book.learn(a.addresses().map((address) => address.replace(a.id, b.id)))
    await expect(a.connections.connect(b.id)).rejects.toThrow(/this is our own address/)
  })

  it('report that no address is known', async () => {
    await using a = await startPeer()
    await using b = await startPeer()
    await expect(a.connections.connect(b.id)).rejects.toThrow(/no address is known/)
  })
})

it('peers can connect despite hundreds of idle connections', async () => {
  await using a = await startPeer()
  await using b = await startPeer()
  const port = Number(/tcp\/(\d+)/.exec(b.addresses()[0] ?? '')?.[1])
  const silent = Array.from({ length: 200 }, () => connect(port, '127.0.0.1').on('error', () => undefined))
  onTestFinished(() => {
    for (const socket of silent) socket.destroy()
  })
  // Receiving the first bytes shows that the host has accepted the connection.
  await Promise.all(silent.slice(0, 100).map((socket) => once(socket, 'data')))
  await a.book.learn(b.addresses())
  await a.connections.connect(b.id)
  expect(a.connections.isConnected(b.id)).toBe(true)
})

it('bytes are counted by protocol, in both directions', async () => {
  await using a = await startPeer()
  await using b = await startPeer()
  await a.book.learn(b.addresses())
  await a.connections.connect(b.id)
  await a.host.services.ping.ping(b.host.peerId)
  const sent = a.bandwidth.byProtocol().get('/ipfs/ping/1.0.0')
  expect(sent?.totalOut).toBeGreaterThanOrEqual(32n)
  expect(sent?.totalIn).toBeGreaterThanOrEqual(32n)
  await eventually(() => expect(b.bandwidth.byProtocol().get('/ipfs/ping/1.0.0')?.totalIn).toBeGreaterThanOrEqual(32n))
})

it('a port that is in use is reported', async () => {
  await using a = await startPeer()
  const taken = a.addresses()[0]?.split('/p2p/')[0] ?? ''
  await expect(startPeer({ listen: [taken] })).rejects.toMatchObject({ code: 'PORT_IN_USE', data: { address: taken } })
})

it('pubsub delivers signed messages to the others, not to the sender', async () => {
  await using a = await startPeer()
  await using b = await startPeer()
  const heard: [string, string][] = []
  for (const peer of [a, b])
    new HostPubSub(peer.host).subscribe('t', (data, from) => heard.push([new TextDecoder().decode(data), from]))
  await a.book.learn(b.addresses())
  await a.connections.connect(b.id)
  await eventually(async () => {
    await new HostPubSub(a.host).publish('t', new TextEncoder().encode('hello'))
    expect(heard).toContainEqual(['hello', a.id])
  })
  expect(heard.every(([, from]) => from === a.id)).toBe(true)
})

it('pubsub verifies the signature of a message once per peer, however many copies arrive', async () => {
  await using running = new AsyncDisposableStack()
  const peers: TestPeer[] = []
  const [grafts, heard] = [vi.fn(), vi.fn()]
  for (let i = 0; i < 5; i++) {
    const peer = running.use(await startPeer())
    peer.host.services.pubsub.addEventListener('gossipsub:graft', ({ detail }) => grafts(peer.id, detail.peerId))
    new HostPubSub(peer.host).subscribe('t', heard)
    for (const other of peers) {
      await peer.book.learn(other.addresses())
      await peer.connections.connect(other.id)
    }
    peers.push(peer)
  }
  await eventually(() => expect(new Set(grafts.mock.calls.map(String)).size).toBe(5 * 4))
  const verify = vi.spyOn(Object.getPrototypeOf((await generateKeyPair('Ed25519')).publicKey), 'verify')
  onTestFinished(() => verify.mockRestore())
  // The streams are ordered, so the copies of one round arrive before the messages of the next.
  for (const [round, text] of ['first round', 'second round'].entries()) {
    for (const { host } of peers) await new HostPubSub(host).publish('t', Buffer.from(text))
    await eventually(() => expect(heard).toHaveBeenCalledTimes((round + 1) * 5 * 4))
  }
  expect(verify.mock.calls.filter(([data]) => Buffer.from(data as Uint8Array).includes('first round'))).toHaveLength(
    5 * 4,
  )
})

it('pubsub bounds its buffer for a subscriber that never reads', async () => {
  await using a = await startPeer()
  await using b = await startPeer()
  new HostPubSub(b.host).subscribe('t', () => undefined)
  await a.book.learn(b.addresses())
  await a.connections.connect(b.id)
  await eventually(() => expect(a.host.services.pubsub.getSubscribers('t')).toHaveLength(1))
  const gossipOf = ({ host }: TestPeer, direction: string) =>
    host
      .getConnections()
      .flatMap(({ streams }) => streams)
      .find((stream) => stream.direction === direction && stream.protocol.startsWith('/meshsub/'))
  // The subscriber still answers pings but sends no window updates for gossip.
  Reflect.set(gossipOf(b, 'inbound') ?? {}, 'sendWindowUpdate', () => undefined)
  const stream = gossipOf(a, 'outbound')
  for (let i = 0; i < 200; i++) await new HostPubSub(a.host).publish('t', new Uint8Array(64 * 1024).fill(i))
  expect(stream?.status).toBe('aborted')
  expect(a.connections.isConnected(b.id)).toBe(true)
})

it('mDNS finds the peers of the local network', async () => {
  await using a = await startPeer()
  const found: string[] = []
  const logger = new MemoryLogger()
  const announcing = new MdnsDiscovery({ self: a.id, addresses: a.addresses, onPeer: () => {}, logger })
  const looking = new MdnsDiscovery({ self: 'nobody', addresses: () => [], onPeer: (x) => found.push(...x), logger })
  await announcing.start()
  await looking.start()
  await eventually(() => expect(found).toContain(a.addresses()[0]))
  await looking.stop()
  await announcing.stop()
})
