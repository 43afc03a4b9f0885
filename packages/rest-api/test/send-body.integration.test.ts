import { once } from 'node:events'
import { createServer, get, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Duplex } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { silentLogger, systemClock } from '@cluster/runtime'
import { allocateBuffer, releaseBuffer } from '@cluster/runtime/buffers'
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { sendBody } from '../src/serving.ts'

const [KIB, MIB] = [1 << 10, 1 << 20]
const deps = { clock: systemClock, logger: silentLogger, ended: new AbortController().signal }
const contentOf = (sizes: readonly number[]) => Buffer.concat(sizes.map((size, i) => Buffer.alloc(size, i + 1)))

/** Serves chunks of these sizes, and frees each when the next is asked for. `end` runs after the last. */
function serve(sizes: readonly number[], { hasLength = false, end = async () => {} } = {}) {
  const made: Uint8Array[] = []
  async function* chunks() {
    for (const [i, size] of sizes.entries()) {
      const chunk = allocateBuffer(size).fill(i + 1)
      made.push(chunk)
      using _ = { [Symbol.dispose]: () => releaseBuffer(chunk) }
      yield chunk
    }
    await end()
  }
  const headers = hasLength ? { 'Content-Length': contentOf(sizes).length } : {}
  const sent = Promise.withResolvers<ServerResponse>()
  const server = createServer((_, res) => {
    const body = { name: 'test', chunks: chunks(), hasLength, bufferBytes: 256 * KIB }
    sendBody(deps, body, () => res.writeHead(200, headers)).then(() => sent.resolve(res), sent.reject)
  })
  onTestFinished(() => void server.close())
  const request = async (): Promise<IncomingMessage> => {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo
    return (await once(get({ host: '127.0.0.1', port, agent: false }), 'response'))[0]
  }
  return { server, request, sent: sent.promise, unfreed: () => made.filter(({ length }) => length >= 32 * KIB).length }
}

it('sends chunks of any size that are freed behind it', async () => {
  const sizes = fc.array(fc.constantFrom(0, 1, 512, 40 * KIB, 64 * KIB, 64 * KIB + 1, MIB), { maxLength: 20 })
  const property = fc.property(sizes, fc.boolean(), async (sizes, hasLength) => {
    const { request, unfreed } = serve(sizes, { hasLength })
    expect((await buffer(await request())).equals(contentOf(sizes))).toBe(true)
    await vi.waitFor(() => expect(unfreed()).toBe(0))
  })
  await fc.assert(property, { numRuns: 40 })
})

it('frees the chunks of a client that has left', async () => {
  const { request, sent, unfreed } = serve(Array(200).fill(MIB))
  const response = await request()
  await once(response, 'readable')
  response.destroy()
  await sent
  await vi.waitFor(() => expect(unfreed()).toBe(0))
})

it('frees nothing that it has written to a stream which calls back early', async () => {
  const sizes = [MIB, MIB, MIB]
  const { server, sent } = serve(sizes, { hasLength: true })
  const queued: Buffer[] = []
  const write = (chunk: Buffer, _: unknown, done: () => void) => {
    queued.push(chunk)
    done()
  }
  const stream = new Duplex({ read() {}, write })
  server.emit('connection', stream)
  stream.push('GET / HTTP/1.1\r\nHost: peer\r\n\r\n')
  await sent
  const written = Buffer.concat(queued)
  expect(written.subarray(-3 * MIB).equals(contentOf(sizes))).toBe(true)
})

it('sends what it has while its source stalls, except for the last byte of an archive', async () => {
  const sizes = [256 * KIB, 100, 100]
  const stall = Promise.withResolvers<void>()
  const response = await serve(sizes, { end: () => stall.promise }).request()
  let bytes = 0
  response.on('data', ({ length }: Buffer) => {
    bytes += length
    if (bytes === contentOf(sizes).length - 1) stall.reject(new Error('lost'))
  })
  await expect(once(response, 'end')).rejects.toThrow('aborted')
  expect(bytes).toBe(contentOf(sizes).length - 1)
})
