import { eventually } from '@cluster/testkit'
import type { Stream } from '@libp2p/interface'
import { describe, expect, test } from 'vitest'
import { bytes, text } from '../src/index.ts'
import { FrameWriter, StreamReader, StreamResetError } from '../src/stream.ts'
import { mortalStream, streamPair } from './nodes.ts'

/** Brings a stream into the state in which Go's calls arrive that send and close at once: ended, and still unread. */
const endedWithUnreadData = async (stream: Stream): Promise<void> => {
  const held: Uint8Array[] = []
  const hold = ({ data }: { data: { subarray(): Uint8Array } }): void => void held.push(data.subarray())
  stream.addEventListener('message', hold)
  await eventually(() => held.length > 0)
  // Only afterwards does the end come, as a frame of its own.
  await eventually(() => stream.readableEnded)
  stream.removeEventListener('message', hold)
  for (const data of held.reverse()) stream.unshift(data)
}

describe('reading a stream', () => {
  test('values and the end are found when the stream had ended before anybody looked', async () => {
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

  test('a value in many pieces is read whole, and what follows it is not lost', async () => {
    const { near, far } = await streamPair()
    const sent = new Uint8Array(300_000).fill(7)
    const frame = bytes().encode(sent)
    const reader = new StreamReader(far)
    for (let at = 0; at < frame.length; at += 70_000) near.send(frame.subarray(at, at + 70_000))
    near.send(new Uint8Array([9]))
    expect(await reader.read(bytes())).toEqual(sent)
    expect(await reader.byte()).toBe(9)
  })

  test('megabytes that libp2p gives at once are read in their order, and are never joined', async () => {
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

  test('an end inside a value is an error', async () => {
    const { near, far } = await streamPair()
    near.send(text().encode('cut short').subarray(0, 4))
    await near.close()
    await expect(new StreamReader(far).read(text())).rejects.toMatchObject({ code: 'truncated' })
  })

  test('a reset by the other side ends the wait', async () => {
    const { near, far } = await streamPair()
    const waiting = new StreamReader(far).ended()
    near.abort(new Error('gone'))
    await expect(waiting).rejects.toThrow(StreamResetError)
  })

  test('a process that was killed at the other end has not ended its stream', async () => {
    const { near, far, die } = await mortalStream()
    const reader = new StreamReader(near)
    far.send(text().encode('the first'))
    expect(await reader.read(text())).toBe('the first')
    const waiting = reader.ended()
    die()
    await expect(waiting).rejects.toThrow(StreamResetError)
  })

  test('what a process had sent before it was killed is read', async () => {
    const { near, far, die } = await mortalStream()
    far.send(text().encode('the last'))
    await eventually(() => near.readBufferLength > 0)
    die()
    await eventually(() => near.status === 'closed')
    const reader = new StreamReader(near)
    expect(await reader.read(text())).toBe('the last')
    await expect(reader.ended()).rejects.toThrow(StreamResetError)
  })

  test('an abort on this side ends the wait with its reason', async () => {
    const { far } = await streamPair()
    const waiting = new StreamReader(far).ended()
    far.abort(new Error('took too long'))
    await expect(waiting).rejects.toThrow('took too long')
  })

  test('a value beyond the bound is refused before it has arrived', async () => {
    const { near, far } = await streamPair()
    near.send(new Uint8Array([0xdb, 0x7f, 0xff, 0xff, 0xff]))
    const reader = new StreamReader(far, { maxValueBytes: 1000 })
    await expect(reader.read(bytes())).rejects.toMatchObject({ code: 'too-large' })
  })

  test('many values lie ready, and others still have their turn between them', async () => {
    const { near, far } = await streamPair()
    const writer = new FrameWriter(near)
    const reader = new StreamReader(far)
    let turns = 0
    const count = (): void => {
      turns++
      if (turns < 1_000_000) setImmediate(count)
    }
    setImmediate(count)
    const values = 1_000
    for (let i = 0; i < values; i++) if (!writer.sendBytes(text().encode('x'))) await writer.drained()
    expect(turns).toBeGreaterThan(10)
    await eventually(() => near.writeBufferLength === 0)
    turns = 0
    for (let i = 0; i < values; i++) await reader.read(text())
    expect(turns).toBeGreaterThan(10)
    turns = Number.POSITIVE_INFINITY
  })

  test('a sender waits while nobody reads, and goes on when somebody does', async () => {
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
    // It has come to a halt when nothing more is sent from one look to the next.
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
  test('frames of one tick arrive in order, in few pieces', async () => {
    const { near, far } = await streamPair()
    const pieces: Uint8Array[] = []
    far.addEventListener('message', ({ data }) => void pieces.push(data.subarray()))
    const writer = new FrameWriter(near)
    for (let i = 0; i < 100; i++) writer.sendBytes(new Uint8Array([i]))
    await eventually(() => Buffer.concat(pieces).length === 100)
    expect([...Buffer.concat(pieces)]).toEqual(Array.from({ length: 100 }, (_, i) => i))
    expect(pieces.length).toBeLessThanOrEqual(2)
  })

  test('sending on a closed stream is an error', async () => {
    const { near } = await streamPair()
    const writer = new FrameWriter(near)
    await writer.close()
    expect(() => writer.sendBytes(new Uint8Array([1]))).toThrow()
  })
})
