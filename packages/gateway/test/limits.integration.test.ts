import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { VirtualClock } from '@cluster/testkit'
import type { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { startGateway } from './support.ts'

it('refuses long downloads but serves pages while its budget is used up, until a client leaves', async () => {
  const left = Promise.withResolvers<void>()
  const { source, begin, get } = await startGateway(
    { max_concurrent_requests: 1 },
    { onResponse: ({ bytes }) => bytes >= 1 << 20 && left.resolve() },
  )
  const chunk = source.leaf(Buffer.alloc(1 << 20))
  const large = source.file(Array(1000).fill(chunk))
  const download = await begin(`/ipfs/${large}`)
  expect(await get(`/ipfs/${large}`)).toMatchObject({ status: 429, headers: { 'retry-after': '5' } })
  expect(await get(`/ipfs/${source.directory({ 'index.html': 'home' })}/`)).toMatchObject({ status: 200, text: 'home' })
  expect(source.reads.length).toBeLessThan(100)
  download.destroy()
  await left.promise
  expect((await get(`/ipfs/${chunk}`)).status).toBe(200)
})

it('answers a HEAD and a small range of a large file while its budget is used up', async () => {
  const { source, begin, get } = await startGateway({ max_concurrent_requests: 1 })
  const large = () => `/ipfs/${source.file(Array(100).fill(source.leaf(randomBytes(1 << 20))))}`
  const download = await begin(large())
  expect((await get(large(), {}, 'HEAD')).status).toBe(200)
  for (const range of ['bytes=1048570-1048669', 'bytes=0-262143'])
    expect((await get(large(), { range })).status).toBe(206)
  expect((await get(large(), { range: 'bytes=0-262144' })).status).toBe(429)
  expect((await get(`/ipfs/${source.leaf(randomBytes(1 << 20))}`)).status).toBe(429)
  download.destroy()
})

it.each([
  { kib: 1024, query: '', admitted: 1 },
  { kib: 256, query: '', admitted: 4 },
  { kib: 256, query: '?format=tar', admitted: 2 },
])('admits downloads by the memory that they take: %o', async ({ kib, query, admitted }) => {
  const { source, begin } = await startGateway({ max_concurrent_requests: 2 })
  const large = source.file(Array(1000).fill(source.leaf(Buffer.alloc(kib << 10))))
  const responses = []
  while (responses.length <= admitted) responses.push(await begin(`/ipfs/${large}${query}`))
  for (const response of responses) response.destroy()
  expect(responses.map(({ statusCode }) => statusCode)).toEqual([...Array(admitted).fill(200), 429])
})

it('refuses an archive of tiny files before its status, and then drops a client that has stalled for a minute', async () => {
  const clock = new VirtualClock()
  const left = Promise.withResolvers<void>()
  const { source, begin, get } = await startGateway(
    { max_concurrent_requests: 1 },
    { clock, onResponse: ({ kind }) => kind === 'file' && left.resolve() },
  )
  const files = Array.from({ length: 2_000 }, (_, n) => [`${n}`, `${n}`.padEnd(100)])
  const archive = `/ipfs/${source.directory(Object.fromEntries(files))}?format=tar`
  // The kernel's buffers cannot take a block of this size, so the response stalls at its first write.
  const stalled = await begin(`/ipfs/${source.leaf(Buffer.alloc(32 << 20))}`)
  await clock.advance(60_000)
  expect((await get(archive)).status).toBe(429)
  await left.promise
  expect((await get(archive)).status).toBe(200)
  stalled.destroy()
})

it('frees the budget of the pipelined requests of a client that has left', async () => {
  const records: unknown[] = []
  const { source, port, get } = await startGateway(
    { max_concurrent_requests: 1 },
    { onResponse: (record) => records.push(record) },
  )
  const large = source.file(Array(1000).fill(source.leaf(Buffer.alloc(1 << 20))))
  const socket = connect(port, '127.0.0.1')
  socket.write(`GET /ipfs/${large} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n`.repeat(4))
  await once(socket, 'data')
  socket.destroy()
  await expect.poll(() => records).not.toHaveLength(0)
  expect((await get(`/ipfs/${large}`, { range: 'bytes=0-999999' })).status).toBe(206)
})

it('serves other requests during a walk that produces no output', async () => {
  const { source, get } = await startGateway()
  const shard = (entries: Record<string, CID>) =>
    source.directory(entries, { type: 'hamt-sharded-directory', fanout: 256n })
  let root = shard({})
  for (let level = 0; level < 40; level++) root = shard({ '00': root, '01': root })
  let isListed = false
  const listing = get(`/ipfs/${root}/`).finally(() => {
    isListed = true
  })
  expect([(await get('/ipfs/bafkqaaa')).status, isListed]).toEqual([200, false])
  expect((await listing).status).toBe(500)
})
