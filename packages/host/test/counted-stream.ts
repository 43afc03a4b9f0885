import type { Stream } from '@libp2p/interface'
import type { TestPeer } from './hosts.ts'

export const PROTOCOL = '/test/1.0.0'

/** Opens a stream, waits until both sides have it, and counts the bytes received. */
export async function openCounted(
  a: TestPeer,
  b: TestPeer,
  addresses = b.addresses(),
): Promise<{ stream: Stream; received: () => number }> {
  // Start the count at -1, so that the first byte is not counted. That byte is only a handshake: peer `b` answers it to
  // confirm that the stream is open on both sides.
  let received = -1
  await b.host.handle(PROTOCOL, (stream) => {
    stream.addEventListener('message', ({ data }) => {
      if (received < 0) stream.send(Uint8Array.of(0))
      received += data.byteLength
    })
  })
  await a.book.learn(addresses)
  const stream = await a.connections.openStream(b.id, PROTOCOL, { signal: AbortSignal.timeout(20_000) })
  const answered = new Promise((resolve) => stream.addEventListener('message', resolve, { once: true }))
  stream.send(Uint8Array.of(0))
  await answered
  return { stream, received: () => received }
}

export const drained = (stream: Stream): Promise<void> =>
  new Promise((resolve) => {
    stream.addEventListener('drain', () => resolve(), { once: true })
  })
