import { on } from 'node:events'
import type { Clock } from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import type { Connection, Stream, StreamMessageEvent } from '@libp2p/interface'
import * as lengthPrefixed from 'it-length-prefixed'
import type { Uint8ArrayList } from 'uint8arraylist'
import { decodeMessage, encodeMessage, MESSAGE_BYTES, type Message } from './message.ts'

export const PROTOCOL = '/ipfs/bitswap/1.2.0'

/**
 * Timeout for one message. It is long because a 4 MiB message takes minutes on a slow link. If the remote node is down,
 * libp2p's pings detect that before this timeout expires.
 */
const MESSAGE_TIMEOUT_MS = 600_000

/** Resolves once the message is fully written or lost. Wait for that before sending the next message. */
export type Send = (message: Partial<Message>) => Promise<void>

export interface StreamDeps {
  clock: Clock
  onError: (err: unknown) => void
}

/**
 * Returns a function that sends messages to one node over a long-lived stream. Opening a stream per message would cost
 * a round trip and start with a small flow-control window. `onBlockBytes` is called when a message with blocks
 * starts, and whenever the node has taken more of it.
 */
export function sender(
  newest: () => Connection | undefined,
  { clock, onError }: StreamDeps,
  onBlockBytes?: () => void,
): Send {
  let open: { connection: Connection; stream: Stream } | undefined
  return async (message) => {
    // Always use the newest connection: if the remote node's address has changed, its older connections are dead.
    const connection = newest()
    if (connection === undefined) return
    using deadline = messageDeadline(clock)
    try {
      if (open?.connection !== connection || open.stream.writeStatus !== 'writable') {
        open?.stream.close().catch(onError)
        open = { connection, stream: await connection.newStream(PROTOCOL, { signal: deadline.signal }) }
      }
      await write(
        open.stream,
        encodeMessage(message),
        deadline.signal,
        message.blocks?.length ? onBlockBytes : undefined,
      )
    } catch (cause) {
      open?.stream.abort(new Error('failed to send a bitswap message', { cause }))
      onError(cause)
    }
  }
}

async function write(stream: Stream, bytes: Uint8ArrayList, signal: AbortSignal, onProgress = () => {}): Promise<void> {
  onProgress()
  stream.send(lengthPrefixed.encode.single(bytes, { maxDataLength: MESSAGE_BYTES }))
  if (stream.writeBufferLength === 0) return
  stream.addEventListener('drain', onProgress)
  try {
    // Wait for `idle`, which fires once the whole message is written. `onDrain` would resolve as soon as there is room
    // for part of it.
    for await (const _ of on(stream, 'idle', { signal, close: ['close'] })) return
  } finally {
    stream.removeEventListener('drain', onProgress)
  }
}

export interface Receiver {
  onMessage: (message: Message) => void
  /**
   * Called when only part of a message has arrived. On a slow link, this is the only sign that a block is on its way.
   */
  onPartialData: (bytes: number) => void
}

/** Reads a stream to its end. Resets the stream on malformed data. */
export async function receive(stream: Stream, receiver: Receiver, { clock, onError }: StreamDeps): Promise<void> {
  using deadline = messageDeadline(clock)
  const { signal } = deadline
  let messages = 0
  // Read the stream through its events. Its built-in iterator never ends if the remote node closed the stream before
  // reading started.
  async function* chunks(): AsyncGenerator<StreamMessageEvent['data']> {
    if (stream.readableEnded) return
    for await (const [{ data }] of on(stream, 'message', { signal, close: ['end', 'close'] })) {
      const before = messages
      yield data
      if (messages === before) receiver.onPartialData(data.byteLength)
    }
  }
  try {
    for await (const bytes of lengthPrefixed.decode(chunks(), { maxDataLength: MESSAGE_BYTES })) {
      messages++
      deadline.restart()
      receiver.onMessage(decodeMessage(bytes.subarray()))
    }
    await stream.close({ signal })
  } catch (cause) {
    stream.abort(new Error('failed to receive a bitswap message', { cause }))
    onError(cause)
  }
}

const messageDeadline = (clock: Clock): Deadline =>
  new Deadline(clock, MESSAGE_TIMEOUT_MS, { expired: () => new Error('bitswap message timed out') })
