import { type AddedOutput, type AddSource, ClusterError } from '@cluster/interface'
import { VirtualClock } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { parseAddOptions } from '../src/add/add-options.ts'
import { createClient } from '../src/client/index.ts'
import { addOptionEntries, queryText } from '../src/client/to-query.ts'
import { parseQuery } from '../src/http/query.ts'
import { rawRequest, readingTrailers } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const HEADERS: [string, string][] = [['Content-Type', 'multipart/form-data; boundary=b']]
const line = (name: string): AddedOutput => ({ name, cid: CID, bytes: undefined, size: 3n, allocations: undefined })
const filePart = (name: string, content: string, type = 'application/octet-stream') =>
  `--b\r\nContent-Disposition: form-data; name="file"; filename="${name}"\r\nContent-Type: ${type}\r\n\r\n${content}\r\n`

const file = (path: string, content: string): AddSource => ({
  type: 'file',
  path,
  content: (async function* () {
    yield Buffer.from(content)
  })(),
})

describe('an upload', () => {
  test('preserves order, directories, symlinks and names', async () => {
    const api = fakeApi()
    const { port } = await startServer(api)
    const body =
      filePart('d', '', 'application/x-directory') +
      filePart('d%2Fa+b%25.txt', 'one') +
      filePart('../../etc/./x//y', 'two') +
      filePart('d%2Fln', '../target', 'application/symlink') +
      filePart('100%', 'three') +
      '--b--\r\n'
    const response = await rawRequest(port, { method: 'POST', path: '/add', headers: HEADERS, body })
    expect(response.status).toBe(200)
    expect(api.adds[0]?.entries).toEqual([
      { type: 'directory', path: 'd', content: '' },
      { type: 'file', path: 'd/a b%.txt', content: 'one' },
      { type: 'file', path: 'etc/x/y', content: 'two' },
      { type: 'symlink', path: 'd/ln', content: '../target' },
      { type: 'file', path: '100%', content: 'three' },
    ])
  })

  test.each([
    `filename*=utf-8''na%C3%AFve.txt`,
    `filename="naive.txt"; filename*=UTF-8'en'na%C3%AFve.txt`,
    `filename*=utf-8''na%C3%AFve.txt; filename="naive.txt"`,
  ])('decodes the file name in %s', async (parameters) => {
    const api = fakeApi()
    const { port } = await startServer(api)
    const body = `--b\r\nContent-Disposition: form-data; name="file"; ${parameters}\r\n\r\nx\r\n--b--\r\n`
    await rawRequest(port, { method: 'POST', path: '/add', headers: HEADERS, body })
    expect(api.adds[0]?.entries.map(({ path }) => path)).toEqual(['naïve.txt'])
  })

  test('from the typed client arrives unchanged', async () => {
    const api = fakeApi()
    api.added = () => [line('d/ü "x"'), line('d')]
    const { url } = await startServer(api)
    const sources: AddSource[] = [
      { type: 'directory', path: 'd' },
      file('d/ü "x"', 'content\r\n--x'),
      { type: 'symlink', path: 'd/l', target: 'ü' },
    ]
    const options = { name: 'n', wrap: true, cidVersion: 1 as const, layout: 'trickle' as const, metadata: { k: 'v' } }
    const added = await Array.fromAsync(createClient({ host: url }).add(sources, options))
    expect(added).toEqual([line('d/ü "x"'), line('d')])
    expect(api.adds[0]?.options).toMatchObject({ ...options, rawLeaves: true, streamChannels: true })
    expect(api.adds[0]?.entries).toEqual([
      { type: 'directory', path: 'd', content: '' },
      { type: 'file', path: 'd/ü "x"', content: 'content\r\n--x' },
      { type: 'symlink', path: 'd/l', content: 'ü' },
    ])
  })

  test('takes its size hint from the query, or else from Content-Length', async () => {
    const api = fakeApi()
    const { url } = await startServer(api)
    await Array.fromAsync(createClient({ host: url }).add([file('a', 'a')], { sizeHint: 20_000_000 }))
    const body = `${filePart('a', 'a')}--b--\r\n`
    for (const query of ['', '?size-hint=large'])
      await (await fetch(`${url}/add${query}`, { method: 'POST', headers: HEADERS, body })).text()
    expect(api.adds.map(({ options }) => options.sizeHint)).toEqual([20_000_000, body.length, body.length])
  })

  test('streams each result while the upload continues', async () => {
    const api = fakeApi()
    api.add = async function* (sources) {
      for await (const source of sources) {
        if (source.type === 'file') for await (const _ of source.content);
        yield line(source.path)
      }
    }
    const { url } = await startServer(api)
    const seen: string[] = []
    const next = Promise.withResolvers<void>()
    async function* sources(): AsyncIterable<AddSource> {
      yield file('first', 'x')
      // The server only knows that the first file is complete once the headers of this second part arrive.
      yield { type: 'file', path: 'second', content: waiting() }
    }
    async function* waiting() {
      yield Buffer.from('y')
      await next.promise
    }
    for await (const { name } of createClient({ host: url }).add(sources())) {
      seen.push(name)
      next.resolve()
    }
    expect(seen).toEqual(['first', 'second'])
  })

  test('without files gets an error response, not a dropped connection', async () => {
    const { port } = await startServer(fakeApi())
    const request = { method: 'POST', headers: HEADERS, body: '--b--\r\n' }
    const streamed = await rawRequest(port, { ...request, path: '/add' })
    expect([streamed.status, JSON.parse(streamed.body).message]).toEqual([400, 'the upload contains no files'])
    const collected = await rawRequest(port, { ...request, path: '/add?stream-channels=false' })
    expect([collected.status, JSON.parse(collected.body).message]).toEqual([500, 'the upload contains no files'])
    const wrapped = await rawRequest(port, { ...request, path: '/add?wrap-with-directory=true' })
    expect(wrapped.trailers).toEqual([])
  })

  test('gets an error status if it fails before the first line, and a trailing error otherwise', async () => {
    const api = fakeApi()
    const { port } = await startServer(api)
    const request = { method: 'POST', path: '/add', headers: HEADERS, body: `${filePart('f', 'x')}--b--\r\n` }
    api.failNext('add', new ClusterError('NOT_ENOUGH_PEERS', { needed: 3, wanted: 3, available: 1, refused: [] }))
    const early = await rawRequest(port, request)
    expect(early).toMatchObject({ status: 500, trailers: [] })
    expect(JSON.parse(early.body).message).toContain('not enough peers to allocate CID')
    api.added = () => [line('f')]
    api.failNext('add', new ClusterError('NO_LEADER', { waitedMs: 1, missing: [] }), 1)
    const late = await rawRequest(port, readingTrailers(request))
    expect(late).toMatchObject({ status: 200, trailers: [['X-Stream-Error', expect.any(String)]] })
    expect(JSON.parse(late.body).name).toBe('f')
  })

  test('gets its headers early if the first line takes long', async () => {
    const api = fakeApi()
    const [asked, goOn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    api.add = async function* () {
      asked.resolve()
      await goOn.promise
      yield line('f')
    }
    const { url, clock } = await startServer(api)
    const body = `${filePart('f', 'x')}--b--\r\n`
    const answering = fetch(`${url}/add`, { method: 'POST', headers: HEADERS, body })
    await asked.promise
    await clock.advance(10_000)
    const response = await answering
    goOn.resolve()
    expect(JSON.parse(await response.text()).name).toBe('f')
  })

  test('is drained after an early failure, so that the client sees the error', async () => {
    const api = fakeApi()
    api.add = async function* () {
      yield line('partial')
      throw new ClusterError('FOLLOWER_MODE', {})
    }
    const { url } = await startServer(api)
    const adding = Array.fromAsync(createClient({ host: url }).add([file('big', 'x'.repeat(2_000_000))]))
    await expect(adding).rejects.toThrow('follower mode')
  })

  test('fails with the error of an unreadable source', async () => {
    const { url } = await startServer(fakeApi())
    const content = (async function* (): AsyncIterable<Uint8Array> {
      yield Buffer.from('some')
      throw new Error('disk on fire')
    })()
    const adding = Array.fromAsync(createClient({ host: url }).add([{ type: 'file', path: 'f', content }]))
    await expect(adding).rejects.toThrow('disk on fire')
  })

  test('returns a single list without stream-channels', async () => {
    const api = fakeApi()
    api.added = () => [line('a'), line('b')]
    const { url } = await startServer(api)
    const added = createClient({ host: url }).add([file('a', 'x')], { streamChannels: false })
    expect(await Array.fromAsync(added)).toEqual([line('a'), line('b')])
    api.added = () => []
    expect(await Array.fromAsync(createClient({ host: url }).add([file('a', 'x')], { streamChannels: false }))).toEqual(
      [],
    )
  })
})

describe('a CAR', () => {
  test('is passed to the cluster unchanged, and reported under the name of its part', async () => {
    const api = fakeApi()
    api.added = () => [line('')]
    const { url } = await startServer(api)
    const content = (async function* () {
      yield Buffer.from('car bytes')
    })()
    const added = await Array.fromAsync(createClient({ host: url }).addCar(content, { name: 'x.car' }))
    expect(added).toEqual([line('x.car')])
    expect(api.adds[0]?.entries[0]?.content).toBe('car bytes')
  })
})

describe('parameters', () => {
  const parse = (query: string) => parseAddOptions(parseQuery(query), new VirtualClock())

  test('default to the same values as in Go', () => {
    expect(parse('').options).toMatchObject({
      format: 'unixfs',
      layout: 'balanced',
      chunker: 'size-262144',
      hashFunction: 'sha2-256',
      cidVersion: 0,
      rawLeaves: false,
      streamChannels: true,
      mode: 'recursive',
      shardSize: 0n,
    })
  })

  test('of a version go with a format that Go peers refuse', () => {
    const options = { format: 'car', keep: 'inherit', isIncomplete: true, ifCurrent: CID } as const
    const query = queryText(addOptionEntries(options)).slice(1)
    expect(query).toContain('format=car-version')
    expect(parse(query).options).toMatchObject(options)
  })

  test('derive dependent defaults', () => {
    expect(parse('cid-version=1').options.rawLeaves).toBe(true)
    expect(parse('cid-version=1&raw-leaves=F').options.rawLeaves).toBe(false)
    expect(parse('shard=1').options.shardSize).toBe(104_857_600n)
    expect(parse('shard=1&shard-size=5').options.shardSize).toBe(5n)
    expect(parse(`mode=direct&pin-update=${CID}`).options).toMatchObject({ mode: 'recursive', pinUpdate: undefined })
    expect(parse('hash=SHA3-512&chunker=default').options).toMatchObject({
      hashFunction: 'sha3-512',
      chunker: 'size-262144',
    })
  })

  test.each([
    ['format=zip', 'format parameter is invalid: "zip" is neither unixfs nor car'],
    ['keep=', 'keep is "", but must be a number, or a list'],
    ['if-current=', 'invalid cid'],
    ['layout=tower', 'layout parameter is invalid: "tower" is neither balanced nor trickle'],
    ['cid-version=x', 'parameter cid-version invalid: "x" is neither 0 nor 1'],
    ['progress=maybe', 'parameter progress invalid: "maybe" is neither true nor false'],
    ['replication=x', 'parameter replication-min invalid: "x" is not a number of peers, such as 2, or -1 for all'],
    ['pin-update=x', 'error decoding update option parameter: invalid cid: cid too short'],
  ])('%s is rejected', (query, message) => {
    expect(() => parse(query)).toThrow(message)
  })

  test.each([
    ['cid-version=2', 'bad CID Version: unknown CID version: 2: must be 0 or 1'],
    ['format=car&wrap-with-directory=true', 'cannot wrap a CAR file upload'],
  ])('%s fails while adding', (query, message) => {
    expect(parse(query).lateError?.message).toBe(message)
  })
})
