import {
  ADMIN_ACCOUNT,
  nanosOf,
  type PeerPinStatus,
  type Pin,
  PinKey,
  type PinRequest,
  pinOf,
  TrackerStatus,
} from '@cluster/interface'
import { createRestServer, restApiConfig } from '@cluster/rest-api'
import { createClient } from '@cluster/rest-api/client'
import { eventually, FAKE_PEER_ID, FakeClusterApi, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { type PinFilter, PinSource } from '../src/page/pin-source.ts'

const ALL: PinFilter = { search: '', holder: '', state: '', order: 'cid' }
/** The CIDs of the test's pins, in the order in which the API lists them. */
const cids = Array.from({ length: 350 }, (_, i) => {
  const digits = [i % 32, Math.floor(i / 32)].map((digit) => 'abcdefghijklmnopqrstuvwxyz234567'[digit] ?? 'a')
  return `bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s${digits.join('')}zy`
}).sort()

const open = async (filter: PinFilter, versions: readonly PinRequest[] = []) => {
  const clock = new VirtualClock()
  const api = new FakeClusterApi({ clock })
  for (const [i, cid] of cids.entries()) await api.pin(pinOf(cid, { name: `pin ${i}${i % 7 === 0 ? ' seventh' : ''}` }))
  const config = restApiConfig.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' })
  const server = createRestServer({ api, clock, logger: new MemoryLogger() }, config)
  await server.start()
  onTestFinished(() => server.stop())
  const source = new PinSource(createClient({ host: server.addresses[0] ?? '' }), filter, async () => versions)
  onTestFinished(() => source.stop())
  api.calls.length = 0
  return { api, source }
}
const nameAt = (source: PinSource, row: number) => source.line(row)?.name

test('loads only the visible pages, at any offset', async () => {
  const { source } = await open(ALL)
  source.show(305, 320)
  await eventually(() => expect(nameAt(source, 310)).toBe('pin 310'))
  expect(nameAt(source, 0)).toBeUndefined()
  expect(source.count(350)).toBe(350)
  expect(source.loaded).toHaveLength(50)
})

test('hides records in CID order', async () => {
  const { api, source } = await open(ALL)
  const [record = '', ...others] = cids
  api.pinset.set(record, pinOf(record, { metadata: { [PinKey.record]: record, [PinKey.recordKind]: 'site' } }))
  for (const row of [200, 0]) {
    source.show(row, row + 10)
    await eventually(() => expect(source.line(row)?.row.cid).toBe(others[row]))
  }
})

test('loads search results page by page until the end', async () => {
  const { source } = await open({ ...ALL, search: 'PIN' })
  expect(source.hasMore).toBe(true)
  source.show(0, 12)
  // Rows appear as they arrive, so having the first row does not mean that the page is complete.
  await eventually(() => expect(source.isLoading).toBe(false))
  expect([nameAt(source, 0), source.count(350), source.hasMore]).toEqual(['pin 0 seventh', 100, true])
  source.show(90, 349)
  await eventually(() => expect(source.hasMore).toBe(false))
  expect([source.count(350), nameAt(source, 349)]).toEqual([350, 'pin 349'])
})

test('shows search results while the search is still running', async () => {
  const { api, source } = await open({ ...ALL, search: 'seventh' })
  const all = api.pins.bind(api)
  const rest = Promise.withResolvers<void>()
  api.pins = async function* (...options) {
    for await (const chunk of all(...options)) {
      yield chunk
      await rest.promise
    }
  }
  source.start()
  await eventually(() => expect(nameAt(source, 0)).toBe('pin 0 seventh'))
  expect(source.hasMore).toBe(true)
  rest.resolve()
  await eventually(() => expect([source.count(0), source.hasMore]).toEqual([50, false]))
})

test('keeps the old rows during a reload, then replaces them', async () => {
  const { api, source } = await open({ ...ALL, search: 'seventh' })
  source.show(0, 20)
  await eventually(() => expect(source.count(0)).toBe(50))
  await api.unpin(cids[0] ?? '')
  await source.reload()
  expect([source.count(0), nameAt(source, 0)]).toEqual([49, 'pin 7 seventh'])
})

test('resumes a listing that failed midway', async () => {
  const { api, source } = await open({ ...ALL, search: 'seventh' })
  api.failNext('pins', new Error('away'))
  source.start()
  await eventually(() => expect(source.error).toBeDefined())
  await source.reload()
  expect([source.error, source.count(0)]).toEqual([undefined, 50])
})

test('fetches statuses only for visible pins, and only once for settled pins', async () => {
  const { api, source } = await open(ALL)
  const [done = '', failed = ''] = cids
  const status: PeerPinStatus = {
    peername: 'one',
    ipfsPeerId: undefined,
    ipfsPeerAddresses: [],
    status: TrackerStatus.pinError,
    timestamp: undefined,
    error: 'e',
    attemptCount: 1,
    priorityPin: false,
  }
  api.statuses.set(failed, new Map([[FAKE_PEER_ID, status]]))
  source.show(0, 1)
  await eventually(() => expect(source.statuses.size).toBe(2))
  api.calls.length = 0
  await source.pollStatuses(false)
  expect(api.calls).toEqual([`status ${failed} false`])
  await source.pollStatuses(true)
  expect(api.calls).toContain(`status ${done} false`)
})

test.each([
  ['under-replicated', ['pin 3', 'pin 5']],
  ['unavailable', ['pin 5']],
] as const)('the filter %s follows the replica counts', async (state, names) => {
  const { api, source } = await open({ ...ALL, state })
  api.replicas.set(cids[3] ?? '', { confirmed: 1, required: 2 })
  api.replicas.set(cids[5] ?? '', { confirmed: 0, required: 2 })
  source.start()
  await eventually(() => expect(source.hasMore).toBe(false))
  expect(source.loaded.map(({ name }) => name)).toEqual(names)
})

test.each(['', 'pin'])('pages through the pins that match %j by size, without records', async (search) => {
  const { api, source } = await open({ ...ALL, search, order: 'largest' })
  api.pins = async function* () {
    yield cids.map((cid, i) => ({
      ...pinOf(cid, { metadata: i < 290 ? {} : { [PinKey.record]: cid }, name: 'pin' }),
      ...(i > 0 && { size: i }),
    }))
  }
  source.show(0, 349)
  await eventually(() => expect(source.isLoading).toBe(false))
  expect(source.loaded.map(({ cid }) => cid)).toEqual(cids.slice(0, 290).reverse())
  expect([source.count(350), source.unknownSizes]).toEqual([290, 1])
})

test('a list by size ends where the peer stops sorting', async () => {
  const { source } = await open({ ...ALL, order: 'largest' })
  expect(source.count(50_000)).toBe(10_000)
  source.show(9_990, 10_005)
  await eventually(() => expect(source.isLoading).toBe(false))
  expect(source.error).toBeUndefined()
})

const NEWEST: PinFilter = { ...ALL, order: 'newest' }
/** Replaces the test's pins. Each is a second older than the one before. */
const fill = (api: FakeClusterApi, all: readonly string[], optionsOf: (i: number) => Partial<Pin>) => {
  api.pinset.clear()
  for (const [i, cid] of all.entries())
    api.pinset.set(cid, { ...pinOf(cid), timestamp: nanosOf(1e12 - 1_000 * i), ...optionsOf(i) })
}
const shown = async (source: PinSource, count: number) => {
  source.show(0, count - 1)
  await eventually(() => expect(source.isLoading).toBe(false))
  return Array.from({ length: count }, (_, i) => source.line(i)).map(
    (line) => line && [line.kind, line.name, cids.indexOf(line.row.cid), line.pins.length].join(' '),
  )
}

test('lists a name once', async () => {
  const { api, source } = await open(NEWEST)
  fill(api, cids.slice(1, 6), (i) => ({ name: ['a', '', 'b', '', 'a'][i] ?? '' }))
  expect(await shown(source, 5)).toEqual(['name a 1 2', 'pin  2 1', 'pin b 3 1', 'pin  4 1', undefined])
  expect([source.count(5), source.lineCount(5)]).toEqual([5, 4])
  source.toggle('a')
  expect(await shown(source, 4)).toEqual(['name a 1 2', 'version a 1 1', 'version a 5 1', 'pin  2 1'])
})

test('dates the versions of a name, and finds those on later pages without loading these', async () => {
  // The first version was saved with a clock that was ahead.
  const version = (i: number, createdAt: number) => {
    const metadata: PinRequest['metadata'] = { [PinKey.dates]: `${9 - createdAt}` }
    return { cid: cids[i], name: 'backup', createdAt, metadata } as PinRequest
  }
  // The backup has returned to the content of an old pin.
  const { api, source } = await open(NEWEST, [version(300, 2), version(0, 1)])
  const requested = (i: number) => ({
    name: 'backup',
    metadata: { [PinKey.requestedBy]: `${cids[i]} ${ADMIN_ACCOUNT}` },
  })
  fill(api, cids, (i) => (i % 300 === 0 ? requested(i) : { name: `pin ${i}` }))
  expect(await shown(source, 2)).toEqual(['name backup 300 2', 'pin pin 1 1 1'])
  expect(source.line(0)?.pins.map(({ date }) => date)).toEqual([7, 8])
  expect(source.loaded).toHaveLength(100)
})

test('pauses loading while the pages add only pins of the same name', async () => {
  const { api, source } = await open(NEWEST)
  const many = [...'abcd'].flatMap((letter) => cids.map((cid) => cid.replace('gh2a', `gh2${letter}`)))
  fill(api, many, () => ({ name: 'log' }))
  await shown(source, 12)
  expect([source.isPaused, source.loaded.length]).toEqual([true, 1_000])
  source.resume()
  await shown(source, 12)
  expect([source.isPaused, source.line(0)?.pins.length, source.lineCount(0)]).toEqual([false, 1_400, 1])
})
