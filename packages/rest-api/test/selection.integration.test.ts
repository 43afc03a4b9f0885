import { once } from 'node:events'
import { createServer } from 'node:http'
import { type GlobalPinInfo, type Pin, PinType, pinOf, type StatusFilter, TrackerStatus } from '@cluster/interface'
import { FAKE_PEER_ID, fakePeer } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createClient, type SelectionOptions } from '../src/client/index.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const OTHER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'
const cidOf = (n: number) =>
  CID.createV1(
    0x55,
    create(
      0x12,
      Uint8Array.from({ length: 32 }, () => n),
    ),
  ).toString()
const time = (second: number): bigint => BigInt(1_767_225_600 + second) * 1_000_000_000n

/** The pins that are allocated to a single peer. */
const HELD_ELSEWHERE = new Set([4, 5].map(cidOf))

/** Sets up twenty unordered pins. Every third has a name, every fourth has metadata, every fifth failed on one peer. */
const setUp = async () => {
  const api = fakeApi({ others: [fakePeer(OTHER, 'two')], chunkSize: 6 })
  const numbers = Array.from({ length: 20 }, (_, n) => (n * 7) % 20)
  for (const n of numbers) {
    const options = {
      name: n % 3 === 0 ? 'third' : '',
      metadata: n % 4 === 0 ? { k: 'v', other: String(n % 8) } : {},
    }
    await api.pin(pinOf(cidOf(n), options))
    const pin = api.pinset.get(cidOf(n))
    const allocations = HELD_ELSEWHERE.has(cidOf(n)) ? [FAKE_PEER_ID] : []
    if (pin !== undefined) api.pinset.set(pin.cid, { ...pin, allocations, timestamp: n === 19 ? undefined : time(n) })
    const failed = (await api.status(cidOf(n))).peerMap.get(OTHER)
    if (n % 5 === 0 && failed !== undefined)
      api.statuses.set(cidOf(n), new Map([[OTHER, { ...failed, status: TrackerStatus.pinError }]]))
  }
  api.calls.length = 0
  const { url, port } = await startServer(api)
  return { api, port, client: createClient({ host: url }) }
}

const ordered = (pins: Iterable<Pin>): string[] => [...pins].map(({ cid }) => cid).sort()
const SELECTIONS: readonly (readonly [string, SelectionOptions, (pin: Pin) => boolean])[] = [
  ['nothing', {}, () => true],
  ['a name', { name: 'third' }, ({ name }) => name === 'third'],
  ['an unknown name', { name: 'fourth' }, () => false],
  ['metadata', { metadata: { k: 'v' } }, ({ metadata }) => metadata.k === 'v'],
  ['two metadata', { metadata: { k: 'v', other: '0' } }, ({ metadata }) => metadata.other === '0'],
  ['a metadata key from Object.prototype', { metadata: { constructor: 'x' } }, () => false],
  ['a start time', { after: time(14) }, ({ timestamp }) => timestamp !== undefined && timestamp >= time(14)],
  ['an end time', { before: time(5) }, ({ timestamp }) => timestamp !== undefined && timestamp <= time(5)],
  ['a part of the name, in upper case', { search: 'HIR' }, ({ name }) => name === 'third'],
  ['a part of the metadata', { search: 'OTHER' }, ({ metadata }) => metadata.other !== undefined],
  ['the CID, in capitals', { search: cidOf(3).toUpperCase() }, ({ cid }) => cid === cidOf(3)],
  ['a string that matches nothing', { search: '<b>' }, () => false],
  ['a peer that holds it', { holder: OTHER }, ({ cid }) => !HELD_ELSEWHERE.has(cid)],
  [
    'a time range and a name',
    { after: time(6), before: time(9), name: 'third' },
    ({ timestamp }) => timestamp === time(6) || timestamp === time(9),
  ],
]

describe.each(SELECTIONS)('selected by %s', (_, selection, matches) => {
  test('lists the matching pins, unpaginated or in pages of any size', async () => {
    const { api, client } = await setUp()
    const expected = ordered([...api.pinset.values()].filter(matches))
    expect((await Array.fromAsync(client.allocations(PinType.all, selection))).map(({ cid }) => cid)).toEqual(expected)
    for (const limit of [3, 20]) {
      const paged = await pages((page) => client.allocations(PinType.all, { ...selection, ...page }), limit)
      expect(paged.map(({ cid }) => cid)).toEqual(expected)
    }
  })

  test.each([
    ['all', 0],
    ['pinned', TrackerStatus.pinned],
    ['failed', TrackerStatus.pinError],
  ] as const)('lists the matching statuses: %s', async (_name, filter) => {
    const { api, client } = await setUp()
    const all = (await Array.fromAsync(api.statusAll(filter))).flat()
    const isWanted = ({ cid }: GlobalPinInfo) => {
      const pin = api.pinset.get(cid)
      return pin !== undefined && matches(pin)
    }
    const expected = all.filter(isWanted).sort((a, b) => (a.cid < b.cid ? -1 : 1))
    const whole = await Array.fromAsync(client.statusAll(filter, selection))
    expect(whole.sort((a, b) => (a.cid < b.cid ? -1 : 1))).toEqual(expected)
    for (const limit of [5]) {
      expect(await pages((page) => client.statusAll(filter, { ...selection, ...page }), limit)).toEqual(expected)
    }
  })
})

/** Fetches pages until one is not full. */
const pages = async <T extends { cid: string }>(
  ask: (page: SelectionOptions) => AsyncIterable<T>,
  limit: number,
): Promise<T[]> => {
  const items: T[] = []
  for (;;) {
    const cursor = items.at(-1)?.cid
    const page = await Array.fromAsync(ask({ limit, cursor }))
    items.push(...page)
    if (page.length < limit) return items
  }
}

test('asks for the statuses of a few named pins one by one, and for those of many in one listing', async () => {
  const { api, client } = await setUp()
  const list = async () => {
    api.calls.length = 0
    const { length } = await Array.fromAsync(client.statusAll(0, { name: 'third' }))
    return [length, JSON.stringify(api.calls).includes('statusAll')]
  }
  expect(await list()).toEqual([7, false])
  for (let n = 20; n < 220; n++) await api.pin(pinOf(cidOf(n), { name: 'third' }))
  expect(await list()).toEqual([207, true])
})

test('a list can skip pins, and filter by expiry', async () => {
  const { api, client } = await setUp()
  const all = ordered(api.pinset.values())
  const from = await Array.fromAsync(client.allocations(PinType.all, { skip: 7, limit: 2 }))
  expect(from.map(({ cid }) => cid)).toEqual(all.slice(7, 9))
  for (const [i, cid] of all.slice(0, 3).entries()) {
    const pin = api.pinset.get(cid)
    if (pin !== undefined) api.pinset.set(cid, { ...pin, expireAt: time(i) })
  }
  const expiring = await Array.fromAsync(client.allocations(PinType.all, { expiresBefore: time(1) }))
  expect(expiring.map(({ cid }) => cid)).toEqual(all.slice(0, 2))
})

test('sorts newest first in pages of any size, even within one second', async () => {
  const { api, client } = await setUp()
  for (const n of [3, 4, 5]) {
    const pin = api.pinset.get(cidOf(n))
    if (pin !== undefined) api.pinset.set(pin.cid, { ...pin, timestamp: time(9) })
  }
  const expected = [...api.pinset.values()]
    .sort((a, b) => Number((b.timestamp ?? 0n) - (a.timestamp ?? 0n)) || (a.cid < b.cid ? -1 : 1))
    .map(({ cid }) => cid)
  for (const limit of [1, 3, 20]) {
    const found: Pin[] = []
    for (let isLast = false; !isLast;) {
      const last = found.at(-1)
      const behind = last === undefined ? {} : { cursor: last.cid, before: last.timestamp ?? 0n }
      const page = await Array.fromAsync(client.allocations(PinType.all, { limit, isNewestFirst: true, ...behind }))
      found.push(...page)
      isLast = page.length < limit
    }
    expect(found.map(({ cid }) => cid)).toEqual(expected)
  }
  await expect(Array.fromAsync(client.allocations(PinType.all, { isNewestFirst: true }))).rejects.toThrow(
    'must be at most',
  )
})

test('stops reading the pinset when the page is full', async () => {
  const { api, client } = await setUp()
  let left = false
  const { pins } = api
  api.pins = async function* (filter, options) {
    try {
      yield* pins.call(api, filter, options)
      throw new Error('read to the end')
    } finally {
      left = true
    }
  }
  expect(await Array.fromAsync(client.allocations(PinType.all, { limit: 8 }))).toHaveLength(8)
  expect(left).toBe(true)
  expect(await Array.fromAsync(client.statusAll(0, { limit: 8 }))).toHaveLength(8)
})

test('a page of local statuses does not query other peers', async () => {
  const { api, client } = await setUp()
  const page = await Array.fromAsync(client.statusAll(0, { limit: 3, local: true }))
  expect(page.map(({ peerMap }) => [...peerMap.keys()])).toEqual([[FAKE_PEER_ID], [FAKE_PEER_ID], [FAKE_PEER_ID]])
  expect(api.calls.filter((call) => call.startsWith('status '))).toEqual(page.map(({ cid }) => `status ${cid} true`))
})

test('a page of failed pins does not scan the pinset', async () => {
  const { api, client } = await setUp()
  const filter: StatusFilter = TrackerStatus.pinError | TrackerStatus.unpinning
  expect(await Array.fromAsync(client.statusAll(filter, { limit: 3 }))).toHaveLength(3)
  expect(api.calls).toEqual([`statusAll ${filter} false`])
})

test.each([
  'limit=0',
  'limit=-1',
  'limit=1.5',
  'limit=x',
  'limit=99999999999999999999',
  'cursor=x',
  'after=tomorrow',
  'before=2026-13-01T00:00:00Z',
  'holder=x',
])('%s is rejected', async (query) => {
  const { port } = await setUp()
  for (const path of ['/allocations', '/pins'])
    expect((await rawRequest(port, { path: `${path}?${query}` })).status).toBe(400)
})

test('a page of unexpectedly unpinned pins does not scan the pinset', async () => {
  const { api, client } = await setUp()
  const filter: StatusFilter = TrackerStatus.unexpectedlyUnpinned
  expect(await Array.fromAsync(client.statusAll(filter, { limit: 3 }))).toEqual([])
  expect(api.calls).toEqual([`statusAll ${filter} false`])
})

test('a limit above the maximum page size is rejected, not clamped', async () => {
  const { client } = await setUp()
  await expect(Array.fromAsync(client.statusAll(0, { limit: 10_001 }))).rejects.toMatchObject({ status: 400 })
  expect(await Array.fromAsync(client.statusAll(0, { limit: 10_000 }))).toHaveLength(20)
})

test('the client fails if the peer ignores the selection', async () => {
  const go = createServer((_req, res) => {
    res.writeHead(200, { 'Content-Type': 'application/json' })
    res.end(`{"cid":"${cidOf(0)}"}\n`)
  }).listen(0, '127.0.0.1')
  await once(go, 'listening')
  onTestFinished(() => {
    go.closeAllConnections()
    go.close()
  })
  const address = go.address()
  const host = `http://127.0.0.1:${typeof address === 'object' && address !== null ? address.port : 0}`
  const client = createClient({ host })
  expect(await Array.fromAsync(client.allocations(PinType.all))).toHaveLength(1)
  await expect(Array.fromAsync(client.allocations(PinType.all, { name: 'x' }))).rejects.toMatchObject({ status: 501 })
})

test('plain dates are in UTC, and must exist', async () => {
  const { port } = await setUp()
  const get = (query: string) => fetch(`http://127.0.0.1:${port}/allocations?${query}`)
  const cidsIn = async (query: string) => (await (await get(query)).text()).match(/bafk\w+/g) ?? []
  expect(await cidsIn('before=2026-01-01')).toEqual([cidOf(0)])
  expect(await cidsIn('after=2026-01-01&before=2026-01-01+00:01')).toHaveLength(19)
  expect((await get('after=2026-02-30')).status).toBe(400)
})

test('sorts the matching pins largest first in pages, and counts those of unknown size, which come last', async () => {
  const { api, client } = await setUp()
  for (const [n, size] of [
    [0, 5],
    [1, 999],
    [3, 0],
    [6, 70],
    [9, 8],
    [12, 600],
    [15, 9],
  ] as const)
    Object.assign(api.pinset.get(cidOf(n)) ?? {}, { size })
  const unknown: number[] = []
  const options = { isLargestFirst: true, name: 'third', limit: 2, onUnknownSizes: (n: number) => unknown.push(n) }
  const sizes: (number | undefined)[] = []
  for (const skip of [0, 2, 4, 6])
    for await (const { size } of client.allocations(PinType.all, { ...options, skip })) sizes.push(size)
  expect(sizes).toEqual([600, 70, 9, 8, 5, 0, undefined])
  expect(unknown).toEqual([1, 1, 1, 1])
  for (const bad of [{}, { limit: 2, skip: 9_999 }, { limit: 1, cursor: cidOf(1) }, { limit: 1, isNewestFirst: true }])
    await expect(
      Array.fromAsync(client.allocations(PinType.all, { isLargestFirst: true, ...bad })),
    ).rejects.toMatchObject({ status: 400 })
})

test('hides records before it applies the limit, but not a pin that has copied their metadata', async () => {
  const { api, client } = await setUp()
  const [record = '', ...others] = ordered(api.pinset.values())
  for (const pin of api.pinset.values()) pin.metadata = { 'pin-record': record }
  const cidsOf = async (items: AsyncIterable<{ cid: string }>) =>
    (await Array.fromAsync(items, ({ cid }) => cid)).sort()
  for (const page of [{}, { limit: 19 }, { limit: 19, isNewestFirst: true }, { limit: 19, isLargestFirst: true }]) {
    expect(await cidsOf(client.allocations(PinType.all, { ...page, hidesRecords: true }))).toEqual(others)
    expect(await cidsOf(client.statusAll(0, { limit: page.limit, hidesRecords: true }))).toEqual(others)
  }
  expect(await cidsOf(client.allocations(PinType.all))).toContain(record)
})

test('does not count hidden records in an offset', async () => {
  const { api, client } = await setUp()
  const all = ordered(api.pinset.values())
  const records = all.filter((_, i) => [0, 4, 5, 19].includes(i))
  for (const pin of api.pinset.values())
    if (records.includes(pin.cid)) pin.metadata = { 'pin-record': pin.cid, 'pin-record-kind': 'site' }
  const others = all.filter((cid) => !records.includes(cid))
  for (const skip of all.keys()) {
    const page = client.allocations(PinType.all, { skip, limit: 3, hidesRecords: true })
    expect(await Array.fromAsync(page, ({ cid }) => cid)).toEqual(others.slice(skip, skip + 3))
  }
})

test.each([
  ['name', ['apple', 'Éclair', 'Scan 9', 'scan 10', '']],
  ['name-descending', ['scan 10', 'Scan 9', 'Éclair', 'apple', '']],
  ['oldest', ['scan 10', '', 'Éclair', 'Scan 9', 'apple']],
  ['smallest', ['apple', 'Scan 9', 'Éclair', '', 'scan 10']],
] as const)('sorts by %s in pages', async (sort, expected) => {
  const { api, client } = await setUp()
  const pins = [...api.pinset.values()].slice(0, 5)
  api.pinset.clear()
  for (const [n, pin] of pins.entries()) {
    const name = ['scan 10', '', 'Éclair', 'Scan 9', 'apple'][n] ?? ''
    api.pinset.set(pin.cid, { ...pin, name, timestamp: BigInt(n + 1) * 10n ** 9n, ...(n > 0 && { size: 4 - n }) })
  }
  const names: string[] = []
  for (const skip of [0, 2, 4])
    for await (const { name } of client.allocations(PinType.all, { sort, limit: 2, skip })) names.push(name)
  expect(names).toEqual(expected)
  for (const bad of [{}, { limit: 1, isLargestFirst: true }, { limit: 1, isNewestFirst: true }])
    await expect(Array.fromAsync(client.allocations(PinType.all, { sort, ...bad }))).rejects.toMatchObject({
      status: 400,
    })
})
