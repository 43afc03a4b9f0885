import { once } from 'node:events'
import { createServer, request as httpRequest } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { type BulkChange, type BulkLine, ClusterError, PinType, pinOf, type RestoredPin } from '@cluster/interface'
import { storedPin } from '@cluster/interface/api'
import { VirtualClock } from '@cluster/testkit'
import * as fc from 'fast-check'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createClient as createBrowserClient } from '../src/client/browser.ts'
import { createClient } from '../src/client/index.ts'
import { bulkLinesOf } from '../src/rest/bulk-body.ts'
import { CID, OTHER } from './busy-cluster.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const PIN = pinOf(CID, {
  name: 'a "name", ü\n',
  mode: 'direct',
  metadata: { 'a=b': 'x,y\nz', empty: '' },
  replicationFactorMin: 1,
  replicationFactorMax: 2,
  shardSize: 2n ** 60n,
  expireAt: 2_051_319_845_000_000_001n,
  origins: [`/ip4/10.10.0.9/tcp/4001/p2p/${OTHER}`],
  userAllocations: [OTHER],
  pinUpdate: CID,
})
const OTHER_CID = 'bafkreigks6arfsq3xxfpvqrrwonchxcnu6do76auprhhfomao6c273sixm'
const UNPIN: BulkChange = { type: 'unpin', cid: CID }
const UNPIN_LINE = `{"type":"unpin","cid":"${CID}"}\n`
const end = (changes: unknown) => `${JSON.stringify({ type: 'end', changes })}\n`
const linesIn = (body: string): unknown[] =>
  body
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))

const resultOf = (line: BulkLine): RestoredPin => ({
  cid: line.type === 'pin' ? line.pin.cid : line.cid,
  change: ({ pin: 'add', unpin: 'remove', invalid: 'keep' } as const)[line.type],
  error: line.type === 'invalid' ? line.error : '',
  name: '',
  what: '',
})

/** Starts a fake peer that answers each line at once. `completed` has the inputs that ended without an error. */
async function bulkPeer() {
  const completed: { lines: BulkLine[]; options: unknown }[] = []
  const api = Object.assign(fakeApi(), {
    resolve: async () => OTHER_CID,
    async *bulk(input: AsyncIterable<BulkLine>, options: unknown) {
      const lines: BulkLine[] = []
      for await (const line of input) {
        lines.push(line)
        yield [resultOf(line)]
      }
      if (lines.length > 0) completed.push({ lines, options })
    },
  })
  const { url, port } = await startServer(api)
  const post = (body: string, query = '') => rawRequest(port, { method: 'POST', path: `/bulk${query}`, body })
  return { url, completed, post }
}

describe.each([
  ['Node', createClient],
  ['browsers', createBrowserClient],
])('the client for %s', (_, clientOf) => {
  test('sends all options, and yields one result for each change', async () => {
    const { url, completed } = await bulkPeer()
    const changes: BulkChange[] = [{ type: 'pin', pin: PIN }, { type: 'pin', pin: pinOf(CID) }, UNPIN]
    const paths = [
      { type: 'pin', path: '/ipns/example.org', options: { name: 'site' } },
      { type: 'unpin', path: `/ipfs/${CID}` },
    ] as const
    const options = { command: 'mirror', isDryRun: true, purges: true, maxRemovals: 0 }
    const results = await Array.fromAsync(clientOf({ host: url }).bulk([...changes, ...paths], options))
    const lines: BulkChange[] = [...changes, { type: 'pin', pin: pinOf(OTHER_CID, { name: 'site' }) }, UNPIN]
    expect(results).toEqual(lines.map(resultOf))
    expect(completed).toEqual([{ lines, options: expect.objectContaining(options) }])
  })

  test('does not complete the request if its source fails, and throws the error of the source', async () => {
    const { url, completed } = await bulkPeer()
    async function* failing() {
      yield* Array(2_000).fill(UNPIN)
      throw new Error('the source has stopped')
    }
    await expect(Array.fromAsync(clientOf({ host: url }).bulk(failing()))).rejects.toThrow('the source has stopped')
    expect(completed).toEqual([])
  })

  test.each([
    ['lacks its last line', `${JSON.stringify(resultOf(UNPIN))}\n`],
    ['lacks a result', end(1)],
  ])('throws if a response that ends cleanly %s', async (_, body) => {
    const server = createServer((request, response) => request.resume().on('end', () => response.end(body)))
    onTestFinished(() => void server.close())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const client = clientOf({ host: `http://127.0.0.1:${(server.address() as AddressInfo).port}` })
    await expect(Array.fromAsync(client.bulk([UNPIN]))).rejects.toThrow('may not have been applied')
  })
})

test('a result arrives while the request is still open', async () => {
  const { url } = await bulkPeer()
  const answered = Promise.withResolvers<void>()
  async function* changes() {
    yield UNPIN
    await answered.promise
    yield UNPIN
  }
  let results = 0
  for await (const _ of createClient({ host: url }).bulk(changes())) if (++results === 1) answered.resolve()
  expect(results).toBe(2)
})

test('the client does not turn sharded content into a plain pin', async () => {
  const { url } = await bulkPeer()
  const steps = createClient({ host: url }).bulk([{ type: 'pin', pin: { ...PIN, type: PinType.meta } }])
  await expect(Array.fromAsync(steps)).rejects.toThrow('is sharded content')
})

describe('with a peer that has no bulk route, the client', () => {
  const pin = (cid: string, name = ''): BulkChange => ({ type: 'pin', pin: pinOf(cid, { name }) })
  async function olderPeer() {
    const api = fakeApi()
    api.pinset.set(CID, pinOf(CID))
    const client = createClient({ host: (await startServer(api)).url })
    return { api, bulk: (...args: Parameters<typeof client.bulk>) => Array.fromAsync(client.bulk(...args)) }
  }

  test('sends single requests, and keeps the order of a CID', async () => {
    const { api, bulk } = await olderPeer()
    const results = await bulk([pin(OTHER_CID, 'first'), pin(OTHER_CID, 'second'), UNPIN, UNPIN, pin(CID, 'back')])
    expect(results.map(({ change, what, error }) => `${change} ${what}${error}`)).toEqual([
      'add ',
      'add ',
      'remove no undo',
      'keep not pinned',
      'add ',
    ])
    expect([...api.pinset.values()].map(({ name }) => name).sort()).toEqual(['back', 'second'])
  })

  test('unpins nothing in a dry run, above the limit, or after a failed source or pin', async () => {
    const { api, bulk } = await olderPeer()
    function* failing() {
      yield* Array(100).fill(UNPIN)
      throw new Error('the source has stopped')
    }
    expect(await bulk([UNPIN], { isDryRun: true })).toMatchObject([{ change: 'remove', error: '' }])
    await expect(bulk([UNPIN], { maxRemovals: 0 })).rejects.toMatchObject({ code: 'TOO_MANY_REMOVALS' })
    await expect(bulk(failing())).rejects.toThrow('the source has stopped')
    expect(await bulk([pin('nonsense'), UNPIN])).toMatchObject([
      { status: 400 },
      { error: 'not removed, because 1 pin of the input failed' },
    ])
    expect([...api.pinset.keys()]).toEqual([CID])
  })

  test('throws an error that would fail every pin', async () => {
    const { api, bulk } = await olderPeer()
    vi.spyOn(api, 'pin').mockRejectedValue(new ClusterError('FOLLOWER_MODE', {}))
    await expect(bulk([pin(CID)])).rejects.toMatchObject({ code: 'FOLLOWER_MODE' })
  })
})

describe('the body', () => {
  function read(body: Buffer, size: number) {
    async function* chunks() {
      for (let at = 0; at < body.length; at += size) yield body.subarray(at, at + size)
    }
    return Array.fromAsync(bulkLinesOf(chunks(), { clock: new VirtualClock(), resolve: async () => CID }))
  }

  test('is not taken for complete if it is truncated at any byte', async () => {
    const { post, completed } = await bulkPeer()
    const body = `${UNPIN_LINE}${end(1)}`.trimEnd()
    for (let length = 0; length < body.length; length++) {
      const response = await post(body.slice(0, length))
      expect(JSON.stringify(linesIn(response.body).at(-1))).toMatch(/"code":400,"message":"the body is truncated/)
    }
    expect(completed).toEqual([])
    expect(linesIn((await post(body)).body).at(-1)).toEqual({ type: 'end', changes: 1, failed: 0 })
  })

  test('is read alike in any chunks, with a byte order mark, CRLF and blank lines', async () => {
    const named = `{"type":"pin","cid":"${CID}","name":"ü"}\n`
    const body = Buffer.from(`\uFEFF${named}\n${UNPIN_LINE}${end(2)}\n`.replaceAll('\n', '\r\n'))
    const deps = { clock: new VirtualClock(), resolve: async () => CID }
    await fc.assert(
      fc.property(fc.array(fc.nat(body.length)), async (cuts) => {
        const ends = [0, ...cuts.toSorted((a, b) => a - b), body.length]
        async function* chunks() {
          for (let i = 1; i < ends.length; i++) yield body.subarray(ends[i - 1], ends[i])
        }
        const lines = await Array.fromAsync(bulkLinesOf(chunks(), deps))
        expect(lines).toEqual([{ type: 'pin', pin: pinOf(CID, { name: 'ü' }) }, UNPIN])
      }),
    )
  })

  test('is read alike with joined or indented objects, in an array, and as UTF-16', async () => {
    const name = fc.string({ unit: fc.constantFrom(...'{}[]",:\\\nü ') })
    const layout = fc.constantFrom<(objects: object[]) => string>(
      (objects) => objects.map((each) => JSON.stringify(each)).join(''),
      (objects) => objects.map((each) => JSON.stringify(each, null, 2)).join('\n'),
      (objects) => JSON.stringify(objects),
      (objects) => JSON.stringify(objects, null, '\t'),
    )
    const encoding = fc.constantFrom('utf8' as const, 'utf16le' as const)
    await fc.assert(
      fc.property(fc.array(name), layout, encoding, fc.nat(40), async (names, write, encoding, size) => {
        const pins = names.map((name) => ({ type: 'pin', cid: CID, name, meta: { k: name }, origins: [] }))
        const body = Buffer.from(write([...pins, { type: 'end', changes: pins.length }]), encoding)
        expect(await read(body, size + 1)).toEqual(
          names.map((name) => ({ type: 'pin', pin: pinOf(CID, { name, metadata: { k: name } }) })),
        )
      }),
    )
  })

  test('is limited for each object, not for a line of joined ones', async () => {
    const pin = (length: number) => JSON.stringify({ type: 'pin', cid: CID, name: 'x'.repeat(length) })
    expect(await read(Buffer.from(pin(60_000) + pin(70_000) + pin(60_000) + end(3)), 1_000)).toMatchObject([
      { type: 'pin' },
      { error: 'object 2 on line 1 of the body: the line exceeds 65536 bytes' },
      { type: 'pin' },
    ])
  })

  test('can have the pins of a listing', async () => {
    const pin = pinOf(CID, { name: 'a', mode: 'direct', metadata: { k: 'v' } })
    const body = `${storedPin.encode({ ...pin, timestamp: 1n, size: 5 })}\n${end(1)}`
    expect(await read(Buffer.from(body), 100)).toEqual([{ type: 'pin', pin }])
  })

  test.each([
    [`[${UNPIN_LINE}]`, 'the array lacks its last item'],
    [`${UNPIN_LINE}{"type":"end","changes":1,"dry_run":true}`, 'the end line has only type and changes'],
    [`${UNPIN_LINE}${end(2)}`, 'has 1 changes, but its last line says 2'],
    [`${end(0)}${UNPIN_LINE}`, 'line 2 of the body comes after the end line'],
  ])('fails with a wrong end line (%#)', async (body, why) => {
    const { post, completed } = await bulkPeer()
    expect((await post(body)).body).toContain(why)
    expect(completed).toEqual([])
  })

  const pinLine = (options: object) => JSON.stringify({ type: 'pin', cid: CID, ...options })
  test.each([
    [`["${CID}"]`, 'not a JSON object'],
    ['{"type":"pin",', 'the object is not closed'],
    ['{"type":"pin","name":"a', 'the object is not closed'],
    ['{"type":"pin",}', 'invalid JSON'],
    [`{"changes":[\n${UNPIN_LINE},\n${UNPIN_LINE}]}`, 'has no "type"'],
    [pinLine({ owner: 'design' }), 'unknown key "owner"'],
    [pinLine({ options: { owner: 'design' } }), 'unknown key "owner"'],
    [pinLine({ meta: 'design' }), 'must be an object'],
    [pinLine({ meta: { k: 'a' }, metadata: { k: 'b' } }), 'given twice'],
    [pinLine({ mode: 'shallow' }), 'must be recursive or direct'],
    [pinLine({ max_depth: 0 }), 'does not fit the mode'],
    [pinLine({ type: 'remove' }), 'must be pin, unpin or end'],
    [pinLine({ cid: undefined }), 'either a cid or a path'],
    [pinLine({ path: `/ipfs/${CID}` }), 'either a cid or a path'],
    [pinLine({ cid: undefined, path: 'a/b' }), 'must start with /ipfs/'],
    [pinLine({ cid: '"quoted\\' }), 'invalid cid'],
    [pinLine({ type: 'unpin', dry_run: true }), 'an unpin has only type and cid'],
    [pinLine({ expires: '1h' }), 'did you mean expire-in'],
    [pinLine({ replication_factor_min: 'two' }), 'is not a number of peers'],
    [pinLine({ origins: ['/ip4/10.10.0.9'] }), 'does not contain peer ID'],
    [pinLine({ name: 'x'.repeat(300_000) }), 'line 1 of the body: the line exceeds 65536 bytes'],
  ])('goes on after an invalid line, which gets an error (%#)', async (line, why) => {
    const { post } = await bulkPeer()
    expect(linesIn((await post(`${line}\n${pinLine({})}\n${end(2)}`)).body)).toMatchObject([
      { error: expect.stringContaining(why) },
      { cid: CID, error: '' },
      { type: 'end', changes: 2, failed: 1 },
    ])
  })
})

test.each(['max-removals=', 'max-removals=-1', 'max-removals=1.5', 'max-removals=9&max-removals=1', 'command=a%0Ab'])(
  'a bulk change with ?%s is rejected',
  async (query) => {
    const { post, completed } = await bulkPeer()
    expect((await post(`${UNPIN_LINE}${end(1)}`, `?${query}`)).status).toBe(400)
    expect(completed).toEqual([])
  },
)

describe('behind a reverse proxy', () => {
  const RESULT = resultOf(UNPIN)

  /** Sends the headers of a request, but no body yet. */
  async function proxied(bulk: (lines: AsyncIterable<BulkLine>) => AsyncIterable<RestoredPin[]>) {
    const { url, port } = await startServer(Object.assign(fakeApi(), { bulk }), {}, undefined, { allowAnonymous: true })
    const request = httpRequest(`${url}/bulk`, { method: 'POST', headers: { 'x-forwarded-proto': 'https' } })
    request.flushHeaders()
    const response = once(request, 'response').then(([body]) => text(body))
    return { request, response, roundTrip: () => rawRequest(port, { method: 'GET', path: '/version' }) }
  }

  test.each([
    ['a few results', '', 3],
    ['more results than fit in memory', 'n'.repeat(600_000), 2],
  ])('%s wait for the end of the request', async (_, name, taken) => {
    let yielded = 0
    const { request, response, roundTrip } = await proxied(async function* (lines) {
      const readAhead = Array.fromAsync(lines)
      for (yielded of [1, 2, 3]) yield [{ ...RESULT, name, what: `${yielded}` }]
      await readAhead
    })
    await vi.waitUntil(() => yielded > 0)
    await roundTrip()
    const before = { yielded, received: request.socket?.bytesRead }
    request.end(end(0))
    expect(linesIn(await response)).toMatchObject([{ what: '1' }, { what: '2' }, { what: '3' }, { type: 'end' }])
    expect(before).toEqual({ yielded: taken, received: 0 })
  })

  test('the results before a failure are still sent', async () => {
    const { request, response } = await proxied(async function* (lines) {
      yield [RESULT]
      await Array.fromAsync(lines)
    })
    request.end(UNPIN_LINE)
    expect(linesIn(await response)).toMatchObject([RESULT, { stream_error: expect.anything() }])
  })
})
