import type { SeededRandom } from '@cluster/testkit-base'

/** The subset of a libp2p stream that `misuse` needs. */
interface MisusableStream {
  readonly status: string
  addEventListener(type: 'message', listener: () => void): void
  send(data: Uint8Array): boolean
  pause(): void
  close(): Promise<void>
  abort(err: Error): void
}

/**
 * Splits the bytes at a random offset and sends both chunks. Then, at random, closes the stream, resets it or leaves it
 * open. If `mayPause` is set, the response is sometimes left unread.
 */
export async function misuse(
  stream: MisusableStream,
  bytes: Uint8Array,
  random: SeededRandom,
  { mayPause = false } = {},
): Promise<void> {
  stream.addEventListener('message', () => {})
  if (mayPause && random.chance(0.3)) stream.pause()
  const cut = random.int(0, bytes.length)
  for (const piece of [bytes.subarray(0, cut), bytes.subarray(cut)]) {
    if (piece.length > 0 && stream.status === 'open') stream.send(piece)
    await new Promise((resolve) => setImmediate(resolve))
  }
  const end = random.int(0, 2)
  if (end === 0) await stream.close()
  else if (end === 1) stream.abort(new Error('reset'))
}
