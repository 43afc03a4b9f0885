import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { systemClock } from '@cluster/runtime'
import { eventually, SlowLink } from '@cluster/testkit'
import type { Stream } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, onTestFinished, test } from 'vitest'
import { createApiHost } from '../src/libp2p/index.ts'
import { LIBP2P_HTTP } from '../src/libp2p/serve.ts'
import { StreamSocket } from '../src/libp2p/stream-socket.ts'

const MIB = 2 ** 20
/**
 * The value of `StreamState.Paused`, which yamux does not export. In any other state, yamux sends a window update for
 * each frame that it receives.
 */
const YAMUX_PAUSED = 5
const PIECE = Buffer.alloc(64 * 1024)

/**
 * Returns both ends of a libp2p stream. A link latency of `delayMs` makes yamux grow its receive window to the maximum
 * quickly, as it does on a busy machine.
 */
async function connect(delayMs: number) {
  const server = await createApiHost({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  const client = await createApiHost()
  const link = await SlowLink.to(Number(server.getMultiaddrs()[0]?.getComponents()[1]?.value), { delayMs })
  onTestFinished(async () => {
    await Promise.all([client.stop(), server.stop()])
    await link[Symbol.asyncDispose]()
  })
  const accepted = Promise.withResolvers<Stream>()
  await server.handle(LIBP2P_HTTP, accepted.resolve)
  const incoming = await client.dialProtocol(multiaddr(`/ip4/127.0.0.1/tcp/${link.port}`), LIBP2P_HTTP)
  const outgoing = await accepted.promise
  const socketOf = (stream: Stream) => {
    const socket = new StreamSocket(stream, 'peer', systemClock)
    // Tests read the error from `errored`.
    socket.on('error', () => {})
    return socket
  }
  return { incoming, outgoing, reader: socketOf(incoming), writer: socketOf(outgoing) }
}

async function send(writer: Duplex, bytes: number, onPiece = () => {}): Promise<void> {
  for (let sent = 0; sent < bytes; sent += PIECE.length) {
    if (!writer.write(PIECE)) await once(writer, 'drain')
    onPiece()
  }
}

async function readAll(reader: Duplex): Promise<number> {
  let bytes = 0
  for await (const chunk of reader) bytes += chunk.length
  return bytes
}

test('a reader that pauses with a large window loses nothing', async () => {
  const { incoming, reader, writer } = await connect(20)
  let read = 0
  const count = (chunk: Buffer) => {
    read += chunk.length
  }
  reader.on('data', count)
  await send(writer, 2 * MIB)
  await eventually(() => expect(read).toBe(2 * MIB))
  reader.off('data', count).pause()
  await send(writer, 6 * MIB)
  writer.end()
  await eventually(() => expect(incoming.remoteWriteStatus).toBe('closed'))
  expect(await readAll(reader)).toBe(6 * MIB)
})

test('a reader that is full again as soon as it resumes grants no further windows', async () => {
  const { incoming, reader, writer } = await connect(0)
  const sending = send(writer, MIB).then(() => writer.end())
  await eventually(() => expect(incoming.readBufferLength).toBeGreaterThanOrEqual(PIECE.length))
  const first: Buffer = reader.read(reader.readableLength)
  expect(incoming).toMatchObject({ readStatus: 'paused', state: YAMUX_PAUSED })
  const [rest] = await Promise.all([readAll(reader), sending])
  expect(first.length + rest).toBe(MIB)
})

test('a writer waits each time that the stream is full', async () => {
  const { outgoing, reader, writer } = await connect(5)
  const reading = readAll(reader)
  let mostWaiting = 0
  await send(writer, 4 * MIB, () => {
    mostWaiting = Math.max(mostWaiting, outgoing.writeBufferLength)
  })
  writer.end()
  expect(await reading).toBe(4 * MIB)
  expect(mostWaiting).toBeLessThanOrEqual(PIECE.length)
})
