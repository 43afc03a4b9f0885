import { empty, Reader, text } from '@cluster/msgpack'
import { eventually, SeededRandom } from '@cluster/testkit'
import type { Stream } from '@libp2p/interface'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { responseCodec, serviceIdCodec } from '../src/header.ts'
import { type Echo, echoes, PROTOCOL } from './echo.ts'

let echo: Echo
/** A server and a client with short timeouts. */
let shortTimeouts: Echo
beforeAll(async () => {
  echo = await echoes(2)
  shortTimeouts = await echoes(3, { timeouts: { argMs: 100, stallMs: 100, pauseMs: 100, lingerMs: 100 } })
})
afterAll(async () => {
  await echo.stop()
  await shortTimeouts.stop()
})
afterEach(async () => {
  await echo.noStreams()
  await shortTimeouts.noStreams()
  expect(echo.server.openCalls + shortTimeouts.server.openCalls).toBe(0)
})

const open = async (to = echo): Promise<Stream> => {
  const [host, other] = to.hosts
  if (host === undefined || other === undefined) throw new Error('two nodes are needed')
  return host.dialProtocol(other.peerId, PROTOCOL)
}

/** Sends raw bytes, and returns everything received until the stream ends. */
const exchange = async (bytes: Uint8Array, closes = true): Promise<Uint8Array> => {
  const stream = await open()
  const pieces: Uint8Array[] = []
  stream.addEventListener('message', ({ data }) => void pieces.push(data.subarray().slice()))
  const closed = new Promise<void>((resolve) => stream.addEventListener('close', () => resolve()))
  const ended = new Promise<void>((resolve) => stream.addEventListener('remoteCloseWrite', () => resolve()))
  stream.send(bytes)
  if (closes) await stream.close()
  await Promise.race([closed, ended])
  if (!closes) await stream.close().catch(() => {})
  return Buffer.concat(pieces)
}

const requestOf = (service: string, method: string, arg: Uint8Array = new Uint8Array(0)): Uint8Array =>
  Buffer.concat([serviceIdCodec.encode({ service, method }), arg])

const headerOf = (response: Uint8Array) => responseCodec.read(new Reader(response))

describe("what Go's callers see", () => {
  test('an unknown service', async () => {
    const header = headerOf(await exchange(requestOf('Nope', 'ID')))
    expect(header).toMatchObject({ error: "rpc: can't find service Nope", errorType: 1 })
    expect(header.service).toEqual({ service: 'Nope', method: 'ID' })
  })

  test('an unknown method', async () => {
    const response = await exchange(requestOf('Echo', 'Nope'))
    expect(headerOf(response)).toMatchObject({ error: "rpc: can't find method Nope", errorType: 1 })
    expect(response.at(-1), 'a nil body').toBe(0xc0)
  })

  test('a method without a handler', async () => {
    const response = await exchange(requestOf('Echo', 'Unserved'))
    expect(headerOf(response)).toMatchObject({ error: "rpc: can't find method Unserved", errorType: 1 })
  })

  test('a closed method', async () => {
    const header = headerOf(await exchange(requestOf('Echo', 'Local')))
    expect(header).toMatchObject({ error: 'client does not have permissions to call Echo.Local', errorType: 3 })
  })

  test('an argument of the wrong type', async () => {
    const header = headerOf(await exchange(requestOf('Echo', 'Upper', empty().encode(undefined))))
    expect(header).toMatchObject({ error: expect.stringContaining('msgpack decode error'), errorType: 1 })
  })

  test('an argument of the wrong type in a stream', async () => {
    const header = headerOf(await exchange(requestOf('Echo', 'Double', text().encode('x'))))
    expect(header).toMatchObject({ error: expect.stringContaining('msgpack decode error'), errorType: 1 })
  })

  test('a method name from Object.prototype', async () => {
    const header = headerOf(await exchange(requestOf('constructor', 'name')))
    expect(header).toMatchObject({ errorType: 1 })
  })

  test('a reply, even if they half-close immediately', async () => {
    const response = await exchange(requestOf('Echo', 'Upper', text().encode('abc')))
    expect(Buffer.from(response).toString('latin1')).toMatch(/ABC$/)
  })
})

describe('misbehaving callers', () => {
  test('a caller that sends nothing is dropped', async () => {
    const stream = await open(shortTimeouts)
    await eventually(() => stream.status === 'reset')
  })

  test('a caller that sends half an argument is dropped', async () => {
    const stream = await open(shortTimeouts)
    stream.send(requestOf('Echo', 'Upper', text().encode('a long text').subarray(0, 4)))
    await eventually(() => stream.status === 'reset')
  })

  test('a caller that never closes its side is dropped', async () => {
    const stream = await open(shortTimeouts)
    stream.send(requestOf('Echo', 'Upper', text().encode('abc')))
    await eventually(() => stream.status === 'reset')
  })

  test('a caller that reads no replies is dropped, and its handler is cancelled', async () => {
    const stream = await open(shortTimeouts)
    stream.addEventListener('message', () => {})
    stream.pause()
    stream.send(requestOf('Echo', 'Flood', new Uint8Array([0xce, 0, 1, 0, 0])))
    await eventually(() => expect(shortTimeouts.server.openCalls).toBe(0))
  })

  test('an oversized argument is rejected before it arrives', async () => {
    const claim = new Uint8Array([0xdb, 0x7f, 0xff, 0xff, 0xff])
    expect(headerOf(await exchange(requestOf('Echo', 'Upper', claim), false))).toMatchObject({ errorType: 1 })
  })

  test('an oversized name is rejected', async () => {
    const stream = await open()
    stream.send(requestOf('x'.repeat(600), 'y'))
    await eventually(() => stream.status === 'reset')
  })

  test('corrupt calls do not affect other callers', async () => {
    const valid = [
      requestOf('Echo', 'Upper', text().encode('hello')),
      requestOf('Echo', 'Count', new Uint8Array([5, 3])),
      requestOf('Echo', 'Blocks', Buffer.concat([text().encode('abc'), text().encode('def')])),
    ]
    const { client, peer } = echo
    for (let seed = 1; seed <= 60; seed++) {
      const random = new SeededRandom(seed)
      const bytes = Buffer.from(valid[seed % valid.length] ?? [])
      for (let n = 1 + Math.floor(random.next() * 3); n > 0; n--) {
        bytes[Math.floor(random.next() * bytes.length)] = Math.floor(random.next() * 256)
      }
      const cut = random.next() < 0.3 ? Math.floor(random.next() * bytes.length) : bytes.length
      if (cut === 0) continue
      await exchange(bytes.subarray(0, cut))
      expect(await client.call(peer, 'Echo.Upper', 'still'), `seed ${seed}`).toBe('STILL')
    }
  })
})

describe('misbehaving servers', () => {
  const answering = async (respond: (stream: Stream) => void): Promise<unknown> => {
    const [, , rogue] = shortTimeouts.hosts
    const [, , peer] = shortTimeouts.peers
    if (rogue === undefined || peer === undefined) throw new Error('three nodes are needed')
    await rogue.handle(PROTOCOL, respond, { force: true })
    return shortTimeouts.client.call(peer, 'Echo.Upper', 'x', { timeoutMs: 300 }).catch((err: unknown) => err)
  }
  const ok = responseCodec.encode({ service: { service: '', method: '' }, error: '', errorType: 0, code: '', data: '' })

  test.each<[string, (stream: Stream) => void]>([
    ['says nothing', () => {}],
    ['closes without a reply', (stream) => void stream.close()],
    ['resets', (stream) => stream.abort(new Error('no'))],
    ['answers nonsense', (stream) => void stream.send(new Uint8Array([0xc1, 0xc1]))],
    ['sends a header only', (stream) => void stream.send(ok)],
    ['claims 2 GB', (stream) => void stream.send(Buffer.concat([ok, Buffer.from([0xdb, 0x7f, 0xff, 0xff, 0xff])]))],
  ])('the call is lost if the server %s', async (_, respond) => {
    expect(await answering(respond)).toMatchObject({ code: 'RPC_LOST' })
  })

  test('the call succeeds if the server sends extra bytes after the reply', async () => {
    const reply = await answering((stream) => {
      stream.send(Buffer.concat([ok, text().encode('X'), new Uint8Array(1_000)]))
    })
    expect(reply).toBe('X')
  })

  test('the call fails if the server sends an error without a body', async () => {
    const error = responseCodec.encode({
      service: { service: 'Echo', method: 'Upper' },
      error: 'no luck',
      errorType: 0,
      code: '',
      data: '',
    })
    const failure = await answering((stream) => {
      stream.send(error)
      void stream.close()
    })
    expect(failure).toMatchObject({ code: 'RPC_FAILED', message: 'no luck' })
  })

  test('an unknown error code is ignored', async () => {
    const error = responseCodec.encode({
      service: { service: 'Echo', method: 'Upper' },
      error: 'odd',
      errorType: 0,
      code: 'toString',
      data: '{}',
    })
    expect(await answering((stream) => void stream.send(Buffer.concat([error, Buffer.from([0xc0])])))).toMatchObject({
      code: 'RPC_FAILED',
      message: 'odd',
    })
  })
})
