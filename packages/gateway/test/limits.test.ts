import { once } from 'node:events'
import { connect } from 'node:net'
import { fileContent, nodeOf } from '@cluster/exporter'
import { VirtualClock } from '@cluster/testkit'
import type { CID } from 'multiformats/cid'
import { expect, it, vi } from 'vitest'
import { Slots } from '../src/slots.ts'
import { startGateway } from './support.ts'

const holder = (writableLength = 0) => ({ writableLength, destroy: vi.fn() })

it('gives a free slot to the request that has waited longest and is still there', async () => {
  const clock = new VirtualClock()
  const slots = new Slots(clock, 1)
  const [a, b, c, d] = [holder(), holder(), holder(), holder()]
  const taken = Promise.all([a, b, c, d].map((one) => slots.take(one)))
  slots.release(b)
  slots.release(a)
  await clock.advance(2_000)
  expect(await taken).toEqual([true, false, true, false])
})

it('takes a slot only from a client that has stopped reading, and only when it is needed', async () => {
  const clock = new VirtualClock()
  const slots = new Slots(clock, 3)
  const [fetching, reading, stalled] = [holder(), holder(1), holder(1)]
  for (const one of [fetching, reading, stalled]) await slots.take(one)
  await clock.advance(61_000)
  slots.noteWrite(reading)
  expect(stalled.destroy).not.toHaveBeenCalled()
  expect(await slots.take(holder())).toBe(true)
  expect([fetching, reading, stalled].map(({ destroy }) => destroy.mock.calls.length)).toEqual([0, 0, 1])
})

it('reads ahead less when there are many responses', async () => {
  const { source } = await startGateway()
  const cid = source.file(Array.from({ length: 20 }, (_, n) => source.leaf(`${n}`)))
  const bytesOf = (one: CID) => source.blocks.get(String(one)) ?? new Uint8Array()
  const readsWith = async (responses: number) => {
    const slots = new Slots(new VirtualClock(), 256)
    for (let n = 0; n < responses; n++) await slots.take(holder())
    const get = Object.assign(
      vi.fn(async (one: CID) => bytesOf(one)),
      { concurrency: slots.concurrency },
    )
    for await (const _ of fileContent(get, nodeOf({ cid, bytes: bytesOf(cid) }))) break
    return get.mock.calls.length
  }
  expect([await readsWith(1), await readsWith(64), await readsWith(256)]).toEqual([8, 2, 1])
})

it('answers 429 while all slots are taken, and frees the slot of a client that leaves', async () => {
  const clock = new VirtualClock()
  const { source, begin, get } = await startGateway({ max_concurrent_requests: 1 }, { clock })
  const large = source.file(Array(1000).fill(source.leaf(Buffer.alloc(1 << 20))))
  const download = await begin(`/ipfs/${large}`)
  const schedule = vi.spyOn(clock, 'schedule')
  const refused = get('/ipfs/bafkqaaa')
  await expect.poll(() => schedule.mock.calls.map(([ms]) => ms)).toContain(2_000)
  await clock.advance(2_000)
  expect(await refused).toMatchObject({ status: 429, headers: { 'retry-after': '5' } })
  expect(source.reads.length).toBeLessThan(100)
  download.destroy()
  expect((await get('/ipfs/bafkqaaa')).status).toBe(200)
})

it('frees the slots of the pipelined requests of a client that has left', async () => {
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
  expect((await get('/ipfs/bafkqaaa')).status).toBe(200)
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
