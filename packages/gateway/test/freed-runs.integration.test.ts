import { randomBytes } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { gunzipSync, gzipSync } from 'node:zlib'
import type { GatewaySource, ReadAhead } from '@cluster/interface'
import { allocateBuffer } from '@cluster/runtime/buffers'
import { expect, it, vi } from 'vitest'
import { MemorySource, startGateway } from './support.ts'

const host = 'own.example'
const CHUNK = 100_000
const text = Buffer.from(randomBytes(1 << 20).toString('hex'))

/** The source allocates a buffer for each block of a run, as a peer does. */
async function startSite(releasesRuns: boolean) {
  const source = new MemorySource()
  const fileOf = (bytes: Buffer) =>
    source.file(
      Array.from({ length: Math.ceil(bytes.length / CHUNK) }, (_, n) =>
        source.leaf(bytes.subarray(n * CHUNK, (n + 1) * CHUNK)),
      ),
    )
  const _headers = '/b.txt\n Content-Encoding: gzip'
  const root = source.directory({ 'a.txt': fileOf(text), 'b.txt': fileOf(gzipSync(text)), _headers })
  source.sites.set(host, root)
  const pulled: Uint8Array[] = []
  const readAhead: ReadAhead = {
    allow: () => Number.POSITIVE_INFINITY,
    async pull(cids) {
      const blocks = cids.slice(0, 4).flatMap((cid) => source.blocks.get(cid) ?? [])
      const run = blocks.map((block) => allocateBuffer(block.length).fill(block))
      pulled.push(...run)
      return run
    },
  }
  const { open, resolveSite, denylist } = source
  const openRuns: GatewaySource['open'] = async (...args) =>
    Object.assign(await open(...args), { readAhead, reserve() {} })
  const { begin } = await startGateway({}, { source: { open: openRuns, resolveSite, denylist }, releasesRuns })
  const read = async (...args: Parameters<typeof begin>) => buffer(await begin(...args))
  return { root, read, pulled }
}

it.each([
  { name: 'a file', path: '/a.txt', headers: {} },
  { name: 'a range', path: '/a.txt', headers: { range: 'bytes=50000-' }, from: 50_000 },
  { name: 'a file that it compresses', path: '/a.txt', headers: { 'accept-encoding': 'gzip' }, decode: gunzipSync },
  { name: 'a file that it decompresses', path: '/b.txt', headers: {} },
])('frees the blocks of $name once they are sent', async ({ path, headers, from, decode }) => {
  const { read, pulled } = await startSite(true)
  const body = await read(path, { host, ...headers })
  expect((decode?.(body) ?? body).equals(text.subarray(from))).toBe(true)
  await vi.waitFor(() => expect(pulled.at(-2)).toHaveLength(0))
})

it.each(['car', 'tar'])('sends the same %s whether or not it frees its blocks', async (format) => {
  vi.setSystemTime(0)
  const [freeing, keeping] = [await startSite(true), await startSite(false)]
  const path = `/ipfs/${freeing.root}?format=${format}`
  const [first, second] = [await freeing.read(path), await keeping.read(path)]
  vi.useRealTimers()
  expect(first.length).toBeGreaterThan(text.length)
  expect(first.equals(second)).toBe(true)
  expect(keeping.pulled.filter(({ length }) => length === 0)).toHaveLength(0)
  await vi.waitFor(() => expect(freeing.pulled.filter(({ length }) => length === CHUNK)).toHaveLength(0))
})
