import { on } from 'node:events'
import type { Clock } from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import type { Connection, Stream, StreamMessageEvent } from '@libp2p/interface'
import * as lengthPrefixed from 'it-length-prefixed'
import { decodeMessage, encodeMessage, MESSAGE_BYTES, type Message } from './message.ts'

export const PROTOCOL = '/ipfs/bitswap/1.2.0'

/**
 * Milliseconds for one message. It has up to 4 MiB, which take minutes on a slow line. If the other node is gone, the
 * pings of libp2p notice that earlier.
 */
const MESSAGE_MS = 600_000

/** Resolves when the last byte of the message has left, or the message is lost. Only then the next one may be sent. */
export type Send = (message: Partial<Message>) => Promise<void>

export interface StreamEdges {
  clock: Clock
  onError: (err: unknown) => void
}

/** Sends to one node over a stream that stays open: a new one costs a round trip, and begins with a small window. */
export function sender(newest: () => Connection | undefined, { clock, onError }: StreamEdges): Send {
  let open: { connection: Connection; stream: Stream } | undefined
  return async (message) => {
    // If a node has moved, its older connection leads nowhere.
    const connection = newest()
    if (connection === undefined) return
    using deadline = messageDeadline(clock)
    try {
      if (open?.connection !== connection || open.stream.writeStatus !== 'writable') {
        open?.stream.close().catch(onError)
        open = { connection, stream: await connection.newStream(PROTOCOL, { signal: deadline.signal }) }
      }
      await write(open.stream, encodeMessage(message), deadline.signal)
    } catch (cause) {
      open?.stream.abort(new Error('a message was not sent', { cause }))
      onError(cause)
    }
  }
}

async function write(stream: Stream, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
  stream.send(lengthPrefixed.encode.single(bytes, { maxDataLength: MESSAGE_BYTES }))
  if (stream.writeBufferLength === 0) return
  // `onDrain` would resolve as soon as there is room for a part of the message.
  for await (const _ of on(stream, 'idle', { signal, close: ['close'] })) return
}

export interface Receiver {
  onMessage: (message: Message) => void
  /** Called for bytes that do not complete a message. On a slow line only they show that a block is coming. */
  onPart: () => void
}

/** Reads a stream to its end. It is reset if it has anything but messages. */
export async function receive(stream: Stream, receiver: Receiver, { clock, onError }: StreamEdges): Promise<void> {
  using deadline = messageDeadline(clock)
  const { signal } = deadline
  let messages = 0
  // The iterator of the stream itself never ends if the other node has closed it before it is read.
  async function* chunks(): AsyncGenerator<StreamMessageEvent['data']> {
    if (stream.readableEnded) return
    for await (const [{ data }] of on(stream, 'message', { signal, close: ['end', 'close'] })) {
      const before = messages
      yield data
      if (messages === before) receiver.onPart()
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
    stream.abort(new Error('a message was not received', { cause }))
    onError(cause)
  }
}

const messageDeadline = (clock: Clock): Deadline =>
  new Deadline(clock, MESSAGE_MS, { expired: () => new Error('no whole message in time') })
