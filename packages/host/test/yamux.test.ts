import { yamux } from '@chainsafe/libp2p-yamux'
import { eventually } from '@cluster/testkit'
import type { Stream, StreamMuxer } from '@libp2p/interface'
import { multiaddrConnectionPair } from '@libp2p/utils'
import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished } from 'vitest'
import { FrameScheduler } from '../src/yamux/frame-scheduler.ts'
import {
  DATA,
  FIN,
  type Frame,
  frameOf,
  GO_AWAY,
  type Header,
  HeaderReader,
  parseFrame,
  RST,
  SYN,
  WINDOW_UPDATE,
} from '../src/yamux/frames.ts'
import { pacedYamux } from '../src/yamux/index.ts'
import { FIRST_WINDOW, Windows } from '../src/yamux/windows.ts'
import { drained } from './counted-stream.ts'

const data = (stream: number, length: number, flags = 0): Frame =>
  frameOf({ type: DATA, flags, stream, length }, new Uint8Array(length).fill(1))
const grant = (stream: number, length: number, flags = 0): Frame =>
  frameOf({ type: WINDOW_UPDATE, flags, stream, length })
const headerOf = ({ type, flags, stream, length }: Header): Header => ({ type, flags, stream, length })

it('headers are found at any chunk boundary', async () => {
  const number = fc.nat(2 ** 32 - 1)
  const frame = fc.oneof(
    fc.tuple(number, fc.nat(40), fc.nat(15)).map((args) => data(...args)),
    fc.tuple(number, number, fc.nat(15)).map((args) => grant(...args)),
  )
  await fc.assert(
    fc.property(
      fc.array(frame),
      fc.iterator(fc.integer({ min: 1, max: 60 }), { minLength: Infinity }),
      (frames, sizes) => {
        const all = Buffer.concat(frames.map(({ bytes }) => bytes.subarray()))
        const found: Header[] = []
        const reader = new HeaderReader((header) => found.push(header))
        for (let rest = all; rest.length > 0;) {
          const size = Number(sizes.next().value)
          reader.read(rest.subarray(0, size))
          rest = rest.subarray(size)
        }
        expect(found).toEqual(frames.map(headerOf))
        expect(frames.map(({ bytes }) => headerOf(parseFrame(bytes)))).toEqual(found)
      },
    ),
  )
})

describe('frames queued on a full link', () => {
  function line(first: number) {
    let room = first
    const sent: Header[] = []
    const writers: string[] = []
    const scheduler = new FrameScheduler({
      pace: {
        roomFor: () => room,
        sent: (_, bytes) => {
          room -= bytes
        },
      },
      send: (bytes) => sent.push(headerOf(parseFrame(bytes))),
      onWaiting: (stream) => writers.push(`${stream} waits`),
      onSent: (stream) => writers.push(`${stream} resumes`),
    })
    const widen = (bytes: number) => {
      room += bytes
      while (scheduler.sendQueued());
    }
    return { scheduler, sent, writers, widen }
  }

  it('block their writer and the close of their stream, but not window updates', () => {
    const { scheduler, sent, writers, widen } = line(10)
    scheduler.put(data(1, 30, SYN | FIN))
    scheduler.put(grant(1, 500))
    expect(sent).toEqual([data(1, 10, SYN), grant(1, 500)].map(headerOf))
    expect(writers).toEqual(['1 waits'])
    widen(20)
    expect(sent.slice(2)).toEqual([headerOf(data(1, 20, FIN))])
    expect(writers).toEqual(['1 waits', '1 resumes'])
  })

  it('are sent round-robin with those of other streams', () => {
    const { scheduler, sent, widen } = line(0)
    for (const stream of [1, 3]) scheduler.put(data(stream, 100))
    for (let round = 0; round < 4; round++) widen(10)
    expect(sent.map(({ stream }) => stream)).toEqual([1, 3, 1, 3])
  })

  it('are dropped when their stream is reset', () => {
    const { scheduler, sent, widen } = line(0)
    scheduler.put(data(1, 100))
    scheduler.put(grant(1, 0, RST))
    widen(100)
    expect(sent).toEqual([headerOf(grant(1, 0, RST))])
  })

  it('are sent before the reset if their writer had closed the stream', () => {
    const { scheduler, sent, widen } = line(0)
    const frames = [data(1, 100), grant(1, 0, FIN), grant(1, 0, RST)]
    for (const frame of frames) scheduler.put(frame)
    widen(100)
    expect(sent).toEqual(frames.map(headerOf))
  })

  it('are sent before the connection is closed', () => {
    const { scheduler, sent } = line(0)
    const frames = [data(1, 100), frameOf({ type: GO_AWAY, flags: 0, stream: 0, length: 0 })]
    for (const frame of frames) scheduler.put(frame)
    expect(sent).toEqual(frames.map(headerOf))
  })
})

describe('a window', () => {
  const HALF = FIRST_WINDOW / 2
  /**
   * Receives half of the initial window, lets libp2p-yamux grant `offered` bytes, and returns the size of the window
   * update that is actually sent.
   */
  function grantAtHalf(shortest: number, offered: number): number {
    const windows = new Windows({ measure: () => undefined, shortest })
    windows.received(grant(1, 0, SYN))
    windows.received(data(1, HALF - 1))
    expect(windows.sending(grant(1, HALF - 1))).toBe(0)
    windows.received(data(1, 1))
    return windows.sending(grant(1, offered - (HALF - 1)))
  }

  it('doubles if half of it was used within a round trip', () => {
    expect(grantAtHalf(60_000, 16 * FIRST_WINDOW)).toBe(HALF + FIRST_WINDOW)
  })

  it('keeps its size while the round-trip time is unknown, regardless of what the library grants', () => {
    expect(grantAtHalf(Number.POSITIVE_INFINITY, 16 * FIRST_WINDOW)).toBe(HALF)
  })

  it('is never larger than the library has granted', () => {
    expect(grantAtHalf(60_000, HALF)).toBe(HALF)
  })
})

it.each([
  ['to another', pacedYamux, pacedYamux],
  ['to the plain library', pacedYamux, yamux],
  ['from the plain library', yamux, pacedYamux],
])('streams arrive intact %s, even if the reader pauses and the connection closes immediately', async (_, from, to) => {
  const [near, far] = multiaddrConnectionPair()
  const sender: StreamMuxer = from()().createStreamMuxer(near)
  const receiver: StreamMuxer = to()().createStreamMuxer(far)
  onTestFinished(() => receiver.abort(new Error('the test is over')))
  const arrived = new Map<string, Uint8Array[]>()
  receiver.addEventListener('stream', ({ detail: stream }) => {
    const bytes: Uint8Array[] = []
    arrived.set(stream.id, bytes)
    stream.addEventListener('message', ({ data }) => {
      bytes.push(data.subarray())
      if (stream.readStatus !== 'readable') return
      stream.pause()
      setImmediate(() => stream.readStatus === 'paused' && stream.resume())
    })
  })
  const write = async (stream: Stream, bytes: Uint8Array, piece: number) => {
    for (let at = 0; at < bytes.length; at += piece)
      if (!stream.send(bytes.subarray(at, at + piece))) await drained(stream)
    await stream.close()
  }
  const content = Buffer.from(Uint32Array.from({ length: 300_000 }, (_, n) => n).buffer)
  const pieces = [5_000, 65_536, content.length]
  await Promise.all(pieces.map(async (piece) => write(await sender.createStream(), content, piece)))
  await sender.close()
  await eventually(() =>
    expect([...arrived.values()].map((bytes) => content.equals(Buffer.concat(bytes)))).toEqual(pieces.map(() => true)),
  )
})
