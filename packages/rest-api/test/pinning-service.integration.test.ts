import { createHash } from 'node:crypto'
import { type PeerPinStatus, PinType, pinOf, replicationOf, TrackerStatus } from '@cluster/interface'
import { eventually, type FakeClusterApi, fakePeer, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { base58btc } from 'multiformats/bases/base58'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { restApiConfig } from '../src/index.ts'
import { delegatesAmong } from '../src/pinning-service/delegates.ts'
import { createPinningService } from '../src/pinning-service/index.ts'
import { fakeApi, portOf } from './server-for-test.ts'

const cidOf = (text: string): string =>
  base58btc.baseEncode(Uint8Array.from([0x12, 0x20, ...createHash('sha256').update(text).digest()]))
const [A, B, C] = ['a', 'b', 'c'].map(cidOf) as [string, string, string]
const OTHER = fakePeer('12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN', 'two')

/** By default, the clock of the service is far from the timestamps of all pins, so that lists do not wait. */
const startService = async (api: FakeClusterApi = fakeApi(), clock = new VirtualClock(1e12)) => {
  const service = createPinningService(
    { api, clock, logger: new MemoryLogger() },
    restApiConfig.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' }),
  )
  await service.start()
  onTestFinished(() => service.stop())
  const base = `http://127.0.0.1:${portOf(service.addresses[0] ?? '')}`
  const send = async (method: string, path: string, body?: unknown) => {
    const response = await fetch(base + path, { method, ...(body === undefined ? {} : { body: JSON.stringify(body) }) })
    const text = await response.text()
    return { status: response.status, json: text === '' ? undefined : JSON.parse(text) }
  }
  const list = async (query = '') => {
    const { json } = await send('GET', `/pins${query}`)
    return { count: json.count, cids: json.results.map((pin: { requestid: string }) => pin.requestid) }
  }
  return { api, send, list }
}

const SECOND = 1_000_000_000n
const pinned = (api: FakeClusterApi, cid: string, second: number, more: Parameters<typeof pinOf>[1] = {}) =>
  api.pinset.set(cid, { ...pinOf(cid, more), timestamp: BigInt(second) * SECOND })
const seen = (status: TrackerStatus): PeerPinStatus => ({
  peername: '',
  ipfsPeerId: undefined,
  ipfsPeerAddresses: [],
  status,
  timestamp: undefined,
  error: '',
  attemptCount: 0,
  priorityPin: false,
})

test('lists at most 20 delegates, public addresses first', () => {
  const at = (ip: string) => `/ip4/${ip}/tcp/4001/p2p/${OTHER.id}`
  const far = Array.from({ length: 15 }, (_, i) => at(`198.51.100.${i}`))
  const near = Array.from({ length: 15 }, (_, i) => at(`10.0.0.${i}`))
  expect(delegatesAmong([at('127.0.0.1'), ...near, ...far, ...far])).toEqual([...far, ...near.slice(0, 5)])
})

test('rejects a write that asks for a dry run', async () => {
  const { api, send } = await startService()
  pinned(api, A, 100)
  const answers = [
    await send('DELETE', `/pins/${A}?dry-run=true`),
    await send('DELETE', `/pins/${A}`, { dryRun: true }),
    await send('POST', `/pins/${A}?dry_run=1`, { cid: B }),
    await send('POST', '/pins', { cid: B, dry_run: true }),
  ]
  for (const response of answers)
    expect(response).toMatchObject({
      status: 400,
      json: { error: { reason: expect.stringContaining('does not support dry runs') } },
    })
  expect([...api.pinset.keys()]).toEqual([A])
})

describe('a list', () => {
  test('has the newest pins first, and the total count', async () => {
    const { api, list } = await startService()
    pinned(api, A, 100)
    pinned(api, B, 300)
    pinned(api, C, 200)
    expect(await list()).toEqual({ count: 3, cids: [B, C, A] })
    expect(await list('?limit=2')).toEqual({ count: 3, cids: [B, C] })
    expect(await list('?limit=0')).toEqual({ count: 3, cids: [] })
  })

  test('is paginated by timestamp, even among pins of the same second', async () => {
    const { api, send } = await startService()
    for (let i = 0; i < 950; i++) pinned(api, cidOf(String(i)), 100 + Math.floor(i / 400))
    const found = new Set<string>()
    let before = ''
    for (let page = 0; page < 10; page++) {
      const { json } = await send('GET', `/pins?limit=100${before && `&before=${encodeURIComponent(before)}`}`)
      expect(json.count).toBe(950 - found.size)
      for (const { requestid } of json.results) found.add(requestid)
      // Round-trip through `Date`, as a JavaScript client would.
      before = new Date(json.results.at(-1)?.created ?? before).toISOString()
    }
    expect(found).toEqual(new Set(api.pinset.keys()))
  })

  test('can be followed with `after`, although pins arrive during a second that it lists', async () => {
    const clock = new VirtualClock(100_000)
    const { api, send } = await startService(fakeApi(), clock)
    const waits = vi.spyOn(clock, 'schedule')
    pinned(api, A, 100)
    const first = send('GET', '/pins')
    await eventually(() => waits.mock.calls.some(([delayMs]) => delayMs === 1_250))
    for (let i = 0; i < 40; i++) pinned(api, cidOf(String(i)), i < 20 ? 100 : 101)
    await clock.advance(1_250)
    const { count, results } = (await first).json
    expect(count).toBe(21)
    for (let i = 40; i < 60; i++) pinned(api, cidOf(String(i)), 101)
    await clock.advance(1_000)
    expect((await send('GET', `/pins?after=${encodeURIComponent(results[0].created)}`)).json.count).toBe(40)
  })

  test.each([
    ['', ['one']],
    ['&match=exact', ['one']],
    ['&match=iexact', ['One', 'one']],
    ['&match=partial', ['one', 'someone']],
    ['&match=ipartial', ['One', 'one', 'someone']],
    ['&match=other', ['one']],
  ])('finds names%s', async (match, names) => {
    const { api, send } = await startService()
    for (const name of ['one', 'One', 'someone', 'two']) pinned(api, cidOf(name), 1, { name })
    const { json } = await send('GET', `/pins?name=one${match}`)
    expect(json.results.map((each: { pin: { name: string } }) => each.pin.name).sort()).toEqual(names)
  })

  test('combines metadata, time and CID filters', async () => {
    const { api, list } = await startService()
    pinned(api, A, 100, { name: 'x', metadata: { k: 'v', l: 'w' } })
    pinned(api, B, 200, { name: 'x', metadata: { k: 'v' } })
    pinned(api, C, 300, { name: 'y', metadata: { k: 'v' } })
    const meta = encodeURIComponent('{"k":"v"}')
    expect((await list(`?meta=${meta}`)).cids).toEqual([C, B, A])
    expect((await list(`?meta=${encodeURIComponent('{"k":"v","l":"w"}')}`)).cids).toEqual([A])
    expect((await list('?meta%5Bl%5D=w')).cids).toEqual([A])
    expect((await list(`?meta=${meta}&meta[l]=w&_=1`)).cids).toEqual([A])
    expect((await list(`?cid[]=${A}&cid[]=${C}&status[0]=queued&status[1]=pinned`)).cids).toEqual([C, A])
    expect((await list('?after=1970-01-01T00:02:00Z')).cids).toEqual([C, B])
    expect((await list('?before=1970-01-01T00:02:00Z')).cids).toEqual([A])
    expect((await list(`?cid=${A},${B},${cidOf('unknown')}`)).cids).toEqual([B, A])
    expect((await list(`?cid=${A},${C}&name=x`)).cids).toEqual([A])
  })

  test.each(['clusterError', 'pinError', 'pinQueued'] as const)(
    'keeps stored content while a third peer is in %s',
    async (status) => {
      const { api, list } = await startService(fakeApi({ others: [OTHER] }))
      api.members.push({ ...OTHER, id: 'third' })
      pinned(api, A, 1)
      api.statuses.set(
        A,
        new Map([
          [OTHER.id, seen(TrackerStatus.pinned)],
          ['third', seen(TrackerStatus[status])],
        ]),
      )
      expect(await list()).toEqual({ count: 1, cids: [A] })
      expect((await list('?status=queued,pinning,failed')).cids).toEqual([])
    },
  )

  test('has only pinned items by default', async () => {
    const { api, list } = await startService(fakeApi({ others: [OTHER] }))
    for (const [cid, second] of [
      [A, 3],
      [B, 2],
      [C, 1],
    ] as const)
      pinned(api, cid, second)
    api.statuses.set(A, new Map([[OTHER.id, seen(TrackerStatus.pinError)]]))
    api.statuses.set(B, new Map([[OTHER.id, seen(TrackerStatus.pinning)]]))
    expect(await list()).toEqual({ count: 1, cids: [C] })
    expect((await list('?status=failed')).cids).toEqual([A])
    expect((await list('?status=pinning,nonsense')).cids).toEqual([B])
    expect((await list('?status=queued')).cids).toEqual([])
    expect((await list('?status=queued,pinning,pinned,failed')).cids).toEqual([A, B, C])
  })

  test.each([
    ['status=none', "error decoding 'status' query param: no valid filter"],
    ['before=x', "error decoding 'before' query param: x: parsing time"],
    ['limit=-1', "error parsing 'limit' query param: -1"],
    ['meta=[]', "error unmarshalling 'meta' query param: []: json: cannot unmarshal array into Go value"],
    ['cids=x', 'unknown parameter cids'],
    ['cid=', 'parameter cid is empty'],
    ['meta={"k":"v"}&meta[k]=w', 'parameter meta[k] is given twice'],
    ['cid=x', 'error decoding cid x: invalid cid'],
  ])('rejects %s', async (query, reason) => {
    const { send } = await startService()
    const { status, json } = await send('GET', `/pins?${query}`)
    expect(status).toBe(400)
    expect(json.error.reason).toContain(reason)
  })
})

describe('a pin', () => {
  test.each([
    ['unreachable', 'pinning'],
    ['failed', 'pinning'],
    ['pinned', 'pinned'],
  ] as const)('for both of two peers, whose second copy is %s, is %s', async (state, status) => {
    const { api, send } = await startService(fakeApi({ others: [OTHER] }))
    pinned(api, A, 1)
    const replication = replicationOf(-1, [
      { name: 'one', state: 'pinned' },
      { name: 'two', state },
    ])
    vi.spyOn(api, 'status').mockResolvedValue({ ...(await api.status(A)), replication })
    expect((await send('GET', `/pins/${A}`)).json.status).toBe(status)
  })

  test('is created with delegates and a stable timestamp', async () => {
    const { api, send } = await startService()
    const addresses = ['/ip4/10.0.0.1/tcp/4001/p2p/12D3KooWLzX5Qmi7uM3NncjSNkvGjZdBZe4hTvgVvHH8EBWwFcqd']
    const value = JSON.stringify({ ipfs_addresses: addresses })
    const metric = { name: 'ping', expire: 0n, valid: true, weight: 0n, partitionable: false, receivedAt: 0n }
    api.metricValues.set('ping', [
      { ...metric, peer: api.self.id, value },
      { ...metric, peer: OTHER.id, value: 'no json' },
    ])
    const body = { cid: A, name: 'n', origins: [...addresses, '/ip4/10.0.0.1/tcp/1'], meta: { k: 'v' } }
    const { status, json } = await send('POST', '/pins', body)
    expect(status).toBe(202)
    expect(json).toMatchObject({
      requestid: A,
      status: 'queued',
      pin: { ...body, origins: addresses },
      delegates: addresses,
    })
    const later = await send('GET', `/pins/${A}`)
    expect(later).toMatchObject({ status: 200, json: { status: 'pinned', created: json.created } })
    expect(api.pinset.get(A)).toMatchObject({ name: 'n', metadata: { k: 'v' }, origins: addresses })
  })

  test.each(['/pins', `/pins/${A}`])('keeps `created` when it is pinned again with POST %s', async (path) => {
    const { api, send } = await startService()
    pinned(api, A, 100)
    const { created } = (await send('GET', `/pins/${A}`)).json
    expect((await send('POST', path, { cid: A, name: 'new' })).json).toMatchObject({ created, pin: { name: 'new' } })
    expect((await send('GET', `/pins/${A}`)).json.created).toBe(created)
  })

  test('may have a name of 255 characters in any script', async () => {
    const { send } = await startService()
    expect((await send('POST', '/pins', { cid: A, name: '名'.repeat(255) })).status).toBe(202)
  })

  test.each([
    [{ name: 5 }, 'cannot unmarshal number into Go struct field Pin.name of type string'],
    [{ name: 'x'.repeat(256) }, 'pin name is over 255 chars'],
    [{ meta: { k: 1 } }, 'cannot unmarshal number into Go struct field Pin.meta of type string'],
    [{ meta: [] }, 'cannot unmarshal array into Go struct field Pin.meta of type map[string]string'],
    [{ origins: 'x' }, 'cannot unmarshal string into Go struct field Pin.origins'],
    [{ origins: ['x'] }, 'error decoding request body: failed to parse multiaddr "x": must begin with /'],
    [{ cid: 'x' }, 'invalid cid'],
    [{ cid: '' }, 'cid is missing'],
  ])('is rejected with %o', async (fields, reason) => {
    const { api, send } = await startService()
    const { status, json } = await send('POST', '/pins', { cid: A, ...fields })
    expect(status).toBe(400)
    expect(json.error.reason).toContain(reason)
    expect(api.pinset.size).toBe(0)
  })

  test('is rejected if the body is too large', async () => {
    const { send } = await startService()
    const { status, json } = await send('POST', '/pins', { cid: A, meta: { k: 'x'.repeat(300_000) } })
    expect([status, json.error.reason]).toEqual([400, 'request body exceeds 262144 bytes'])
  })

  test('is hidden as soon as it is replaced, but stays in the pinset until the new one is held', async () => {
    const { api, send, list } = await startService()
    await api.pin(pinOf(A, { name: 'old', metadata: { k: 'old' } }))
    const { status, json } = await send('POST', `/pins/${A}`, { cid: B, name: 'new', meta: { l: 'w' } })
    expect([status, json.requestid, json.pin.meta]).toEqual([202, B, { l: 'w' }])
    expect([...api.pinset.keys()]).toEqual([A, B])
    expect(await list()).toEqual({ count: 1, cids: [B] })
    expect((await send('GET', `/pins/${A}`)).status).toBe(404)
    expect((await send('DELETE', `/pins/${A}`)).status).toBe(404)
    expect([...api.pinset.keys()]).toEqual([A, B])
    // A client retries after losing the response.
    expect((await send('POST', `/pins/${A}`, { cid: B })).status).toBe(202)
    expect((await send('POST', '/pins', { cid: A })).status).toBe(202)
    expect((await list()).cids.sort()).toEqual([A, B].sort())
  })

  test('is still pinned when it is replaced by itself', async () => {
    const { api, send } = await startService()
    await api.pin(pinOf(A))
    expect((await send('POST', `/pins/${A}`, { cid: A, name: 'new' })).status).toBe(202)
    expect(api.pinset.get(A)).toMatchObject({ name: 'new' })
  })

  test('cannot be replaced if it is sharded', async () => {
    const { api, send } = await startService()
    api.pinset.set(A, { ...pinOf(A, { mode: 'direct' }), type: PinType.meta, reference: C })
    const { status, json } = await send('POST', `/pins/${A}`, { cid: B })
    expect([status, json.error.reason]).toEqual([500, 'this pin type cannot be updated'])
    expect([...api.pinset.keys()]).toEqual([A])
  })

  test('cannot be replaced if it does not exist, or its ID is not a CID', async () => {
    const { api, send } = await startService()
    expect((await send('POST', `/pins/${A}`, { cid: B })).status).toBe(404)
    expect((await send('POST', '/pins/nonsense', { cid: B })).status).toBe(400)
    expect(api.pinset.size).toBe(0)
  })

  test('is removed', async () => {
    const { api, send } = await startService()
    await api.pin(pinOf(A))
    expect(await send('DELETE', `/pins/${A}`)).toEqual({ status: 202, json: undefined })
    expect((await send('GET', `/pins/${A}`)).json).toEqual({ error: { reason: 'pin not found' } })
    expect((await send('DELETE', `/pins/${A}`)).status).toBe(404)
  })
})
