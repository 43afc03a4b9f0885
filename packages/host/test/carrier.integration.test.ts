import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import { systemClock } from '@cluster/runtime'
import { allocateBuffer, releaseBuffer } from '@cluster/runtime/buffers'
import { eventually, SlowLink, TestAuthority } from '@cluster/testkit'
import type { Stream } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { REPORT_MS } from '../src/carrier/progress.ts'
import { acceptTls, dialTls, TICKET_BYTES } from '../src/carrier/tls.ts'
import { fingerprintIn, NONCE_BYTES } from '../src/fingerprint-nonce.ts'
import type { HostConfig } from '../src/index.ts'
import { drained, PROTOCOL } from './counted-stream.ts'
import { startPeer, type TestPeer } from './hosts.ts'

const MIB = 2 ** 20
const NO_TLS = 'no TLS connection with'

/** Listens on loopback until the test ends. Returns the address. */
async function listen(server: ReturnType<typeof createServer>): Promise<string> {
  const sockets: Socket[] = []
  server.on('connection', (socket) => sockets.push(socket.on('error', () => {})))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  return `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`
}

const portOf = (peer: TestPeer): number => Number(peer.addresses()[0]?.match(/\/tcp\/(\d+)/)?.[1])

/** Treats each connection after the first, which is libp2p's. `forward` joins it to the listening peer. */
type Middlebox = (socket: Socket, forward: () => Socket) => void

/** Two peers. The dialer does not listen, as behind a NAT, and reaches the listener through `middlebox`. */
async function pair(config: Partial<HostConfig> = {}, middlebox: Middlebox = (_, forward) => forward(), delayMs = 0) {
  const [dialer, listener] = [await startPeer({ ...config, listen: [] }), await startPeer(config)]
  onTestFinished(async () => void (await Promise.all([dialer, listener].map((peer) => peer[Symbol.asyncDispose]()))))
  const link = delayMs > 0 ? await SlowLink.to(portOf(listener), { delayMs }) : undefined
  onTestFinished(() => link?.[Symbol.asyncDispose]())
  const sockets: Socket[] = []
  const proxy = createServer({ allowHalfOpen: true, noDelay: true }, (near) => {
    const forward = () => {
      const far = connect({
        port: link?.port ?? portOf(listener),
        host: '127.0.0.1',
        allowHalfOpen: true,
        noDelay: true,
      })
      far.on('error', () => near.destroy()).pipe(near)
      return near.on('close', () => far.destroy()).pipe(far)
    }
    if (sockets.push(near) === 1) forward()
    else middlebox(near, forward)
  })
  const transport = listener.addresses()[0]?.includes('/ws/') ? '/ws' : ''
  await dialer.host.dial(multiaddr(`${await listen(proxy)}${transport}/p2p/${listener.id}`))
  await eventually(() => listener.connections.isConnected(dialer.id))
  const open = async (from = dialer, to = listener, isAllowed = true): Promise<[Stream, Stream]> => {
    const far = Promise.withResolvers<Stream>()
    await to.host.handle(PROTOCOL, (stream) => far.resolve(to.host.services.carrier.carry(stream, isAllowed)), {
      force: true,
      maxInboundStreams: 100,
    })
    return [from.host.services.carrier.carry(await from.connections.openStream(to.id, PROTOCOL)), await far.promise]
  }
  const tls = () => sockets.slice(1)
  const bytesOn = (some: readonly Socket[]) => some.reduce((sum, each) => sum + each.bytesRead + each.bytesWritten, 0)
  /** Resolves once a stream's bytes take its socket. */
  const untilCarried = ([near, far]: readonly [Stream, Stream]) =>
    eventually(async () => {
      const before = bytesOn(tls())
      await Promise.all([transfer(near, far, 10_000), transfer(far, near, 10_000)])
      expect(bytesOn(tls()) - before).toBeGreaterThan(20_000)
    })
  return { dialer, listener, open, tls, untilCarried, tlsBytes: () => bytesOn(tls()) }
}

function receive(stream: Stream, size: number): Promise<Buffer> {
  const parts: Uint8Array[] = []
  let received = 0
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>()
  const done = new AbortController()
  const onMessage = ({ data }: { data: { subarray(): Uint8Array; byteLength: number } }) => {
    parts.push(data.subarray())
    received += data.byteLength
    if (received >= size) resolve(Buffer.concat(parts))
  }
  stream.addEventListener('message', onMessage)
  stream.addEventListener('close', ({ error }) => reject(error ?? new Error('closed')), done)
  return promise.finally(() => {
    stream.removeEventListener('message', onMessage)
    done.abort()
  })
}

/** Sends random blocks, each of which is released at once, and checks that they arrive. */
async function transfer(from: Stream, to: Stream, size: number, blockBytes = 300_000): Promise<void> {
  const sent = randomBytes(size)
  const send = async () => {
    for (let at = 0; at < size; at += blockBytes) {
      const block = allocateBuffer(Math.min(blockBytes, size - at))
      sent.copy(block, 0, at)
      const hasRoom = from.send(block)
      releaseBuffer(block)
      if (!hasRoom) await drained(from)
    }
  }
  const [received] = await Promise.all([receive(to, size), send()])
  expect(received.equals(sent)).toBe(true)
}

describe('a carried stream', () => {
  it.each([
    ['the peer that has dialed', false, {}],
    ['the peer that cannot dial the other', true, {}],
    ['a peer without a cluster secret', false, { secret: undefined }],
  ])('from %s moves to TLS in both directions, and is counted', async (_, isReversed, config) => {
    const { dialer, listener, open, tlsBytes, untilCarried } = await pair(config)
    const [near, far] = await (isReversed ? open(listener, dialer) : open())
    await Promise.all([transfer(near, far, 4 * MIB), transfer(far, near, 4 * MIB)])
    await untilCarried([near, far])
    const counted = () => dialer.bandwidth.byProtocol().get(PROTOCOL) ?? { totalIn: 0n, totalOut: 0n }
    const [before, countedBefore] = [tlsBytes(), counted()]
    await Promise.all([transfer(near, far, 4 * MIB), transfer(far, near, 4 * MIB)])
    expect(tlsBytes() - before).toBeGreaterThan(8 * MIB)
    expect(counted()).toMatchObject({
      totalIn: countedBefore.totalIn + BigInt(4 * MIB),
      totalOut: countedBefore.totalOut + BigInt(4 * MIB),
    })
  })

  it('delivers every byte and then its end, wherever it moves or closes', async () => {
    const { dialer, listener, open, tls } = await pair()
    const sizes = fc.oneof(fc.integer({ min: 1, max: 100 }), fc.integer({ min: 1, max: 2 * MIB }))
    const sendAndClose = async (from: Stream, to: Stream, size: number) => {
      await Promise.all([once(to, 'remoteCloseWrite'), transfer(from, to, size, size), from.close()])
    }
    await fc.assert(
      fc.property(sizes, sizes, fc.boolean(), async (out, back, isReversed) => {
        const [near, far] = await (isReversed ? open(listener, dialer) : open())
        await Promise.all([sendAndClose(near, far, out), sendAndClose(far, near, back)])
        await eventually(() => expect([near.status, far.status]).toEqual(['closed', 'closed']))
      }),
      { numRuns: 30 },
    )
    await eventually(() => tls().every(({ destroyed }) => destroyed))
  })

  it('holds its sender back while the reader pauses, and a reset still reaches that reader', async () => {
    const { open, untilCarried, tlsBytes } = await pair()
    const [near, far] = await open()
    await untilCarried([near, far])
    far.pause()
    const blocks = Array.from({ length: 64 }, () => allocateBuffer(MIB).fill(1))
    for (const block of blocks) {
      near.send(block)
      releaseBuffer(block)
    }
    let before = -1
    await eventually(() => {
      const hasHalted = tlsBytes() === before && before > MIB
      before = tlsBytes()
      return hasHalted
    })
    expect([near.writableNeedsDrain, blocks.at(-1)?.length]).toEqual([true, MIB])
    expect(far.readBufferLength).toBeLessThan(MIB)
    near.abort(new Error('cancelled'))
    expect(blocks.map(({ length }) => length)).toEqual(blocks.map(() => 0))
    await eventually(() => far.status === 'aborted')
  })

  it.each(['dialer', 'listener'] as const)('ends with its socket when the %s hangs up or stops', async (side) => {
    for (const end of ['hangs up', 'stops']) {
      const peers = await pair()
      const streams = await peers.open()
      await peers.untilCarried(streams)
      const { host } = peers[side]
      await (end === 'stops' ? host.stop() : host.getConnections()[0]?.close())
      await eventually(() => expect(streams.map(({ status }) => status)).toEqual(['aborted', 'aborted']))
      await eventually(() => peers.tls().every((socket) => socket.destroyed))
    }
  })

  it('fails if its socket is cut or altered, and later streams stay on libp2p', async () => {
    const cuts = [(socket: Socket) => socket.end(), (socket: Socket) => socket.write(Buffer.alloc(100, 0x17))]
    const cutOne = async (cut: (socket: Socket) => void) => {
      const { open, untilCarried, tls } = await pair()
      const streams = await open()
      await untilCarried(streams)
      for (const socket of tls()) cut(socket)
      await Promise.all(streams.map((stream) => once(stream, 'close')))
      expect(streams.map(({ status }) => status)).toEqual(['aborted', 'aborted'])
      await transfer(...(await open()), MIB)
      expect(tls()).toHaveLength(1)
    }
    await Promise.all(cuts.map(cutOne))
  })

  it('takes no further call once its socket is cut', async () => {
    const { open, untilCarried, tls } = await pair()
    const [near, far] = await open()
    await untilCarried([near, far])
    for (const socket of tls()) socket.end()
    await eventually(() => near.remoteWriteStatus !== 'writable')
    expect(near.status).toBe('open')
  })

  it.each(['dialer', 'listener'])(
    'outlasts a reader that pauses, but not a socket that swallows the bytes of the %s',
    async (side) => {
      const { schedule } = systemClock
      // Only the reports have this interval.
      const hurried = vi
        .spyOn(systemClock, 'schedule')
        .mockImplementation((ms, ...rest) => schedule(ms === REPORT_MS ? 50 : ms, ...rest))
      onTestFinished(() => hurried.mockRestore())
      const reports = () => hurried.mock.calls.filter(([ms]) => ms === REPORT_MS).length
      let swallow = () => {}
      const { open, untilCarried, tls } = await pair({}, (near, forward) => {
        const far = forward()
        swallow = () => (side === 'dialer' ? near : far).unpipe().resume()
      })
      const streams = await open()
      await untilCarried(streams)
      const [from, to] = side === 'dialer' ? streams : [streams[1], streams[0]]
      to.pause()
      const [paused, before] = [transfer(from, to, 4 * MIB), reports()]
      await eventually(() => reports() > before + 10)
      to.resume()
      await paused
      swallow()
      from.send(randomBytes(100))
      await Promise.all(streams.map((stream) => once(stream, 'close')))
      await transfer(...(await open()), MIB)
      expect(tls()).toHaveLength(1)
    },
  )

  it('gets no socket beyond the limit of its connection', async () => {
    const { open, tls, untilCarried } = await pair()
    // Until a quick round trip has been measured, the peers count as distant, and a short stream gets no socket.
    await untilCarried(await open())
    for (let n = 1; n < 34; n++) await transfer(...(await open()), 100_000)
    await eventually(() => expect(tls()).toHaveLength(32))
  })
})

describe('a stream stays on libp2p', () => {
  const losesLastMessage: Middlebox = (near, forward) => {
    const far = forward()
    near.once('data', () =>
      near
        .unpipe(far)
        .once('data', () => near.destroy())
        .resume(),
    )
  }

  it.each<[string, Middlebox]>([
    ['refuses TLS', (socket) => socket.resetAndDestroy()],
    ['cuts the end of the handshake', losesLastMessage],
  ])('behind a middlebox that %s, which later streams do not try', async (_, middlebox) => {
    const { dialer, open, tls } = await pair({}, middlebox)
    const [near, far] = await open()
    await Promise.all([transfer(near, far, MIB), transfer(far, near, MIB)])
    await eventually(() => expect(JSON.stringify(dialer.logger)).toContain(NO_TLS))
    await transfer(near, far, MIB)
    await transfer(...(await open()), MIB)
    expect(tls()).toHaveLength(1)
  })

  it('without waiting for a handshake that gets no answer', async () => {
    const { dialer, open } = await pair({}, () => {})
    await transfer(...(await open()), MIB)
    expect(JSON.stringify(dialer.logger)).not.toContain(NO_TLS)
  })

  it.each([
    ['while it has carried little', 0, 1_000, MIB],
    ['for longer between distant peers', 20, 2 * MIB, 16 * MIB],
  ])('%s', async (_, delayMs, little, much) => {
    const { open, tls, untilCarried } = await pair({}, undefined, delayMs)
    const [near, far] = await open()
    await transfer(far, near, little)
    await transfer(near, far, little)
    expect(tls()).toEqual([])
    await transfer(far, near, much)
    await untilCarried([near, far])
  })

  it('over WebSocket, and if either end does not allow a socket', async () => {
    const webSocket = await pair({ listen: ['/ip4/127.0.0.1/tcp/0/ws'] })
    await transfer(...(await webSocket.open()), MIB)
    const { dialer, listener, open, tls } = await pair()
    await transfer(...(await open(dialer, listener, false)), MIB)
    await transfer(...(await open(listener, dialer, false)), MIB)
    expect([webSocket.tls(), tls()]).toEqual([[], []])
  })
})

describe('a peer that waits for a socket', () => {
  it('treats a handshake with another ticket like any stranger, and still lets members connect', async () => {
    const { listener, open, tls } = await pair({}, () => {})
    await transfer(...(await open()), MIB)
    await eventually(() => tls().length === 1)
    const stranger = createServer((socket) => {
      const far = socket.pipe(connect(portOf(listener), '127.0.0.1')).on('error', () => {})
      far.once('data', (data: Buffer) => answer.resolve(data)).pipe(socket)
    })
    const answer = Promise.withResolvers<Buffer>()
    const dialing = dialTls(multiaddr(await listen(stranger)), randomBytes(TICKET_BYTES), new AbortController().signal)
    await expect(dialing).rejects.toThrow()
    expect(fingerprintIn((await answer.promise).subarray(0, NONCE_BYTES))).toBeDefined()
    await using member = await startPeer()
    await expect(member.host.services.ping.ping(listener.host.getMultiaddrs())).resolves.toBeTypeOf('number')
  })
})

describe('the handshake', () => {
  const { signal } = new AbortController()
  const ticket = randomBytes(TICKET_BYTES)

  async function handshake(shown: Buffer) {
    const accepted = Promise.withResolvers<Socket>()
    const address = await listen(createServer((socket) => accepted.resolve(acceptTls(socket, ticket, signal))))
    return Promise.allSettled([dialTls(multiaddr(address), shown, signal), accepted.promise])
  }

  it('is that of TLS 1.3, without a certificate', async () => {
    const [dialed] = await handshake(ticket)
    if (dialed.status === 'rejected') throw dialed.reason
    expect([dialed.value.getProtocol(), dialed.value.getPeerCertificate()]).toEqual(['TLSv1.3', {}])
    expect(dialed.value.getCipher().name).toMatch(/AES_128_GCM|CHACHA20/)
    dialed.value.destroy()
  })

  it('fails at both ends for a client that knows only the ID of the ticket', async () => {
    const outcomes = await handshake(Buffer.from(ticket).fill(0, 16))
    expect(outcomes.map(({ status }) => status)).toEqual(['rejected', 'rejected'])
  })

  it('fails with a server that shows a certificate in place of the key', async () => {
    const address = await listen(createTlsServer(new TestAuthority().issue('127.0.0.1')))
    await expect(dialTls(multiaddr(address), ticket, signal)).rejects.toThrow(/certificate/)
  })
})
