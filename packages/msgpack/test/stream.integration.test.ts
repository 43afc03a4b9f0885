import { allocateBuffer, releaseBuffer } from '@cluster/runtime/buffers'
import { eventually } from '@cluster/testkit'
import type { Stream } from '@libp2p/interface'
import { describe, expect, test } from 'vitest'
import { bytes, bytesView, text } from '../src/index.ts'
import { FrameWriter, StreamReader, StreamResetError } from '../src/stream.ts'
import { killableStream, streamPair } from './nodes.ts'

/** Leaves a stream closed with its data still unread, as when a Go caller sends and closes immediately. */
const endedWithUnreadData = async (stream: Stream): Promise<void> => {
  const held: Uint8Array[] = []
  const hold = ({ data }: { data: { subarray(): Uint8Array } }): void => void held.push(data.subarray())
  stream.addEventListener('message', hold)
  await eventually(() => held.length > 0)
  // Wait for the sender's close, which arrives in a separate frame after the data.
  await eventually(() => stream.readableEnded)
  stream.removeEventListener('message', hold)
  for (const data of held.reverse()) stream.unshift(data)
}

describe('reading a stream', () => {
  test('reads the values and the end of a stream that closed before the first read', async () => {
    const { near, far } = await streamPair()
    near.send(text().encode('hello'))
    const ready = endedWithUnreadData(far)
    await eventually(() => near.writeBufferLength === 0)
    await new Promise((resolve) => setImmediate(resolve))
    await near.close()
    await ready
    expect(far.readableEnded).toBe(true)
    expect(far.readBufferLength).toBeGreaterThan(0)

    const reader = new StreamReader(far)
    expect(await reader.ended()).toBe(false)
    expect(await reader.read(text())).toBe('hello')
    expect(await reader.ended()).toBe(true)
  })

  test('reassembles a value from many chunks and keeps the data after it', async () => {
    const { near, far } = await streamPair()
    const sent = new Uint8Array(300_000).fill(7)
    const frame = bytes().encode(sent)
    const reader = new StreamReader(far)
    for (let at = 0; at < frame.length; at += 70_000) near.send(frame.subarray(at, at + 70_000))
    near.send(new Uint8Array([9]))
    expect(await reader.read(bytes())).toEqual(sent)
    expect(await reader.byte()).toBe(9)
  })

  test('reads a multi-megabyte delivery in order, without concatenating it', async () => {
    const { far } = await streamPair()
    const reader = new StreamReader(far)
    const values = Array.from({ length: 20 }, (_, n) => Buffer.alloc(100_000 + n * 20_000, n))
    const raw = Buffer.alloc(4_000_000, 'raw')
    const sent = [...values.map((value) => bytes().encode(value)), raw]
    far.pause()
    for (const part of sent) far.push(part)
    far.resume()
    expect(reader.buffered).toBe(Buffer.concat(sent).length)

    for (const value of values) expect(value.equals(await reader.read(bytes()))).toBe(true)
    const taken: Uint8Array[] = []
    while (reader.buffered > 0) taken.push((await reader.take(raw.length)) ?? new Uint8Array())
    expect(Buffer.concat(taken).equals(raw)).toBe(true)
    expect(Math.max(...taken.map(({ buffer }) => (buffer === raw.buffer ? 0 : buffer.byteLength)))).toBeLessThan(
      2 ** 21,
    )
  })

  test('fails if the stream ends inside a value', async () => {
    const { near, far } = await streamPair()
    near.send(text().encode('cut short').subarray(0, 4))
    await near.close()
    await expect(new StreamReader(far).read(text())).rejects.toMatchObject({ code: 'truncated' })
  })

  test('fails a pending read when the remote peer resets the stream', async () => {
    const { near, far } = await streamPair()
    const waiting = new StreamReader(far).ended()
    near.abort(new Error('gone'))
    await expect(waiting).rejects.toThrow(StreamResetError)
  })

  test('does not mistake a killed peer for a clean end of the stream', async () => {
    const { near, far, die } = await killableStream()
    const reader = new StreamReader(near)
    far.send(text().encode('the first'))
    expect(await reader.read(text())).toBe('the first')
    const waiting = reader.ended()
    die()
    await expect(waiting).rejects.toThrow(StreamResetError)
  })

  test('reads the data that a peer sent before it was killed', async () => {
    const { near, far, die } = await killableStream()
    far.send(text().encode('the last'))
    await eventually(() => near.readBufferLength > 0)
    die()
    await eventually(() => near.status === 'closed')
    const reader = new StreamReader(near)
    expect(await reader.read(text())).toBe('the last')
    await expect(reader.ended()).rejects.toThrow(StreamResetError)
  })

  test('fails a pending read with the reason of a local abort', async () => {
    const { far } = await streamPair()
    const waiting = new StreamReader(far).ended()
    far.abort(new Error('took too long'))
    await expect(waiting).rejects.toThrow('took too long')
  })

  test('rejects an oversized value before it has fully arrived', async () => {
    const { near, far } = await streamPair()
    near.send(new Uint8Array([0xdb, 0x7f, 0xff, 0xff, 0xff]))
    const reader = new StreamReader(far, { maxValueBytes: 1000 })
    await expect(reader.read(bytes())).rejects.toMatchObject({ code: 'too-large' })
  })

  test('yields to the event loop while reading many buffered values', async () => {
    const { near, far } = await streamPair()
    const writer = new FrameWriter(near)
    const reader = new StreamReader(far)
    let iterations = 0
    const count = (): void => {
      iterations++
      if (iterations < 1_000_000) setImmediate(count)
    }
    setImmediate(count)
    const values = 1_000
    for (let i = 0; i < values; i++) if (!writer.sendBytes(text().encode('x'))) await writer.drained()
    expect(iterations).toBeGreaterThan(10)
    await eventually(() => near.writeBufferLength === 0)
    iterations = 0
    for (let i = 0; i < values; i++) await reader.read(text())
    expect(iterations).toBeGreaterThan(10)
    iterations = Number.POSITIVE_INFINITY
  })

  test('applies backpressure to the sender until reading resumes', async () => {
    const { near, far } = await streamPair()
    const reader = new StreamReader(far)
    const writer = new FrameWriter(near)
    const block = new Uint8Array(64 * 1024)
    const total = 20 * 1024 * 1024
    let sent = 0
    const sending = (async () => {
      for (; sent < total; sent += block.length) if (!writer.sendBytes(block)) await writer.drained()
      await writer.close()
    })()
    let before = -1
    // Wait until backpressure has stopped the sender, that is, until it sends nothing between two polls.
    await eventually(() => {
      const halted = writer.isFull && sent === before
      before = sent
      return halted
    })
    expect(sent).toBeLessThan(total / 2)
    expect(near.writeBufferLength).toBeLessThan(1 << 20)
    let received = 0
    for (;;) {
      const chunk = await reader.take(1 << 20)
      if (chunk === undefined) break
      received += chunk.length
    }
    await sending
    expect(received).toBe(total)
  })
})

describe('writing frames', () => {
  test('batches the frames of one tick and keeps their order', async () => {
    const { near, far } = await streamPair()
    const pieces: Uint8Array[] = []
    far.addEventListener('message', ({ data }) => void pieces.push(data.subarray()))
    const writer = new FrameWriter(near)
    for (let i = 0; i < 100; i++) writer.sendBytes(new Uint8Array([i]))
    await eventually(() => Buffer.concat(pieces).length === 100)
    expect([...Buffer.concat(pieces)]).toEqual(Array.from({ length: 100 }, (_, i) => i))
    expect(pieces.length).toBeLessThanOrEqual(2)
  })

  test('a value may be released once it was sent, and is refused after that', async () => {
    const { near, far } = await streamPair()
    const [writer, reader] = [new FrameWriter(near), new StreamReader(far)]
    const send = (value: Uint8Array) => writer.send((w) => bytesView({ isImmutable: true }).write(w, value))
    for (let n = 0; n < 4; n++) {
      const value = allocateBuffer(1 << 20).fill(n)
      send(value)
      releaseBuffer(value)
      expect(() => send(value)).toThrow('after its owner had released it')
    }
    for (let n = 0; n < 4; n++) expect(Buffer.alloc(1 << 20, n).equals(await reader.read(bytes()))).toBe(true)
  })

  test('sending on a closed stream is an error', async () => {
    const { near } = await streamPair()
    const writer = new FrameWriter(near)
    await writer.close()
    expect(() => writer.sendBytes(new Uint8Array([1]))).toThrow()
  })
})
