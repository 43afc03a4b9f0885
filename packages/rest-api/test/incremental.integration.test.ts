import { createImporter, hasherNamed } from '@cluster/importer'
import { type AddOptions, ClusterError, type DagLink, type UploadPart } from '@cluster/interface'
import { eventually, freePorts } from '@cluster/testkit'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import { describe, expect, onTestFinished, test } from 'vitest'
import {
  type AddInput,
  createClient,
  createNodeTransport,
  type RestError,
  type Transport,
  type UploadOptions,
  type UploadProgress,
} from '../src/client/index.ts'
import { UPLOAD_TYPE } from '../src/contract/content-types.ts'
import { encodeParts } from '../src/contract/upload-frames.ts'
import { blockCluster, MIB, noise, reusing } from './block-cluster.ts'
import { rawRequest } from './raw-request.ts'
import { startServer } from './server-for-test.ts'

const LARGE = noise('large', MIB + 300_000)
const INCREMENTAL = ['/blocks/missing', '/add/blocks', '/blocks/missing']

/** `intercept` stands for a reverse proxy: it returns the status and body of its own response. */
async function setUp(intercept: (path: string) => readonly [number, string] | undefined = () => undefined) {
  const cluster = blockCluster()
  const { url, port, server, clock } = await startServer(cluster.api)
  // The connection of a refused upload is closed only after the server's grace period.
  onTestFinished(async () => void (await Promise.all([server.stop(), clock.advance(10_000)])))
  const paths: string[] = []
  const node = createNodeTransport()
  const transport: Transport = async (request) => {
    const [path = ''] = request.path.split('?')
    paths.push(path)
    const [status, text = ''] = intercept(path) ?? []
    if (status === undefined) return node(request)
    return { status, header: () => undefined, body: reusing(Buffer.from(text)), trailer: () => [] }
  }
  const client = createClient({ host: url, transport })
  const add = (input: AddInput, options: Partial<AddOptions> = {}, call: UploadOptions = {}) =>
    Array.fromAsync(client.add(input, options, call))
  return { ...cluster, url, port, paths, client, add }
}

/** The items of a call, followed by its error. */
async function outcomeOf(call: AsyncIterable<unknown>): Promise<unknown[]> {
  const seen: unknown[] = []
  await Array.fromAsync(call, (item) => seen.push(item)).catch(({ name, status, code, message }: RestError) =>
    seen.push({ name, status, code, message }),
  )
  return seen
}

const blocksOf = (parts: readonly UploadPart[]) => parts.filter((part) => part.type === 'block')
const skippedOf = (parts: readonly UploadPart[]) => parts.flatMap((part) => (part.type === 'skipped' ? part.bytes : []))

const tree = () => [
  { path: 'top/a/small', content: reusing(LARGE.subarray(0, 300), 100) },
  { path: 'top/a/empty', content: '' },
  { path: 'top/large', content: reusing(LARGE) },
  { path: '/top/./x/../ü +%"\udcff\ud800', content: 'odd name' },
  { path: 'top/nothing' },
  { type: 'symlink' as const, path: 'top/link', target: '../\udcfe' },
  { content: '' },
  { path: 'second', content: reusing(LARGE.subarray(0, 600_000), MIB) },
]

function carOf(data: Buffer): Buffer {
  const section = (...parts: Uint8Array[]) => {
    const { length } = Buffer.concat(parts)
    return Buffer.concat([varint.encodeTo(length, new Uint8Array(varint.encodingLength(length))), ...parts])
  }
  const cidOf = (block: Buffer) => CID.createV1(0x55, hasherNamed('sha2-256').digest(block)).bytes
  const [root, other] = [data.subarray(0, 50_000), data.subarray(50_000)]
  const hex = (text: string) => Buffer.from(text, 'hex')
  const header = section(hex('a265726f6f747381d82a582500'), cidOf(root), hex('6776657273696f6e01'))
  return Buffer.concat([header, section(cidOf(root), root), section(cidOf(other), other)])
}

test('an incremental upload names its first blocks, also those that it leaves out', async () => {
  const { add, parts } = await setUp()
  await add(LARGE)
  const sample = blocksOf(parts.splice(0)).map(({ cid, data }) => ({ cid, size: data.length }))
  await add(LARGE)
  expect(parts[0]).toMatchObject({ type: 'start', sample })
})

describe('an incremental upload yields the same as a plain one', () => {
  const CHUNKERS = ['', 'size-5000', 'rabin', 'rabin-10000-20000-80000', 'buzhash']
  test.each<Partial<AddOptions>>([
    {},
    ...CHUNKERS.flatMap((chunker) => (['balanced', 'trickle'] as const).map((layout) => ({ chunker, layout }))),
    { cidVersion: 1 },
    { cidVersion: 1, rawLeaves: false },
    { rawLeaves: true },
    { cidVersion: 1, chunker: 'size-1048576', maxFileLinks: 1024, hamtSizeEstimation: 'block' },
    { cidVersion: 1, hashFunction: 'SHA2-512' },
    { maxFileLinks: 2 },
    { maxFileLinks: 0 },
    { wrap: true },
    { progress: true },
    { streamChannels: false },
  ])('with %j', async (options) => {
    const { add, paths, stored } = await setUp()
    const incremental = await add(tree(), options)
    const blocks = [...stored]
    expect(paths).toContain('/add/blocks')
    expect(incremental).toEqual(await add(tree(), options, { isIncremental: false }))
    expect([...stored]).toEqual(blocks)
  })

  test.each<[string, Partial<AddOptions>, readonly { path: string; content: string }[]]>([
    ['an unknown chunker', { chunker: 'no' }, []],
    ['a hash that needs CIDv1', { hashFunction: 'sha1' }, []],
    ['an invalid pin option', { origins: ['no'] }, []],
    ['a repeated name', {}, [{ path: 'top/large', content: '' }]],
    ['a repeated name, without streaming', { streamChannels: false }, [{ path: 'top/large', content: '' }]],
  ])('after %s', async (_, options, more) => {
    const { client } = await setUp()
    const input = [{ path: 'top/large', content: LARGE }, ...more]
    const plain = await outcomeOf(client.add(input, options, { isIncremental: false }))
    expect(plain.at(-1)).toMatchObject({ name: 'RestError' })
    expect(await outcomeOf(client.add(input, options))).toEqual(plain)
  })

  test.each([
    ['a CAR file', carOf(LARGE)],
    ['a CAR file that is cut short', carOf(LARGE).subarray(0, -1)],
    ['a file that is no CAR file', LARGE],
  ])('for %s', async (_, car) => {
    const { client, paths } = await setUp()
    const incremental = await outcomeOf(client.addCar(reusing(car), {}, { fileName: './a.car' }))
    expect(paths).toContain('/add/blocks')
    const call = { fileName: './a.car', isIncremental: false }
    expect(incremental).toEqual(await outcomeOf(client.addCar(reusing(car), {}, call)))
  })
})

describe('an incremental upload', () => {
  test('sends only changed blocks, their parents and the root, under the same key', async () => {
    const { add, parts } = await setUp()
    const data = noise('file', 36 * MIB)
    const [first] = await add({ content: data })
    const [start] = parts
    expect(blocksOf(parts)).toHaveLength(145)
    expect(await add({ content: data })).toEqual([first])
    expect(blocksOf(parts).map(({ cid }) => cid)).toEqual([first?.cid])

    data.write('changed', 19 * MIB)
    const seen: UploadProgress[] = []
    const [changed] = await add({ content: data }, {}, { onProgress: (progress) => seen.push(progress) })
    const sentBytes = blocksOf(parts).reduce((sum, block) => sum + block.data.length, 0)
    const skippedBytes = Number(changed?.size) - sentBytes
    expect(blocksOf(parts)).toHaveLength(2)
    expect(parts[0]).toEqual(start)
    expect(parts.at(-1)).toEqual({ type: 'end', roots: [changed?.cid] })
    expect(skippedOf(parts).reduce((sum, bytes) => sum + bytes)).toBe(skippedBytes)
    expect(seen.at(-1)).toEqual({ sentBytes, skippedBytes, queuedBytes: 0 })
  })

  test('sends a repeated block once, and asks about at most 1,024 blocks at a time', async () => {
    const { add, parts, api } = await setUp()
    await add({ content: Buffer.alloc(2 * MIB) })
    expect(blocksOf(parts)).toHaveLength(2)
    const sizes: number[] = []
    api.missingBlocks = async ({ length }) => {
      sizes.push(length)
      return []
    }
    await add({ content: LARGE }, { chunker: 'size-1000', cidVersion: 1, hashFunction: 'sha2-512' })
    expect(Math.max(...sizes)).toBe(1024)
  })

  test('sends all blocks if the peer stops answering questions', async () => {
    const { add, parts, api } = await setUp()
    await add({ content: LARGE }, {}, { isIncremental: false })
    api.missingBlocks = async ({ length }) => {
      if (length > 0) throw new ClusterError('INTERNAL', { why: 'broken' })
      return []
    }
    await add({ content: LARGE })
    expect(blocksOf(parts)).toHaveLength(7)
  })

  test('does not report a CAR file that the peer refuses in the end', async () => {
    const { client, api } = await setUp()
    const { addBlocks } = api
    api.addBlocks = async function* (...args: Parameters<typeof addBlocks>) {
      yield* addBlocks(...args)
      throw new ClusterError('BAD_REQUEST', { why: 'incomplete' })
    }
    expect(await outcomeOf(client.addCar(reusing(carOf(LARGE))))).toMatchObject([{ message: 'incomplete' }])
  })

  test.each([
    ['unixfs', LARGE],
    ['car', carOf(LARGE).subarray(0, -1)],
  ] as const)('of the format %s throws the error of its source, and does not end', async (format, data) => {
    const { add, parts } = await setUp()
    const failure = new ClusterError('BAD_REQUEST', { why: 'unreadable' })
    async function* content() {
      yield data
      throw failure
    }
    await expect(add({ content: content() }, { format })).rejects.toBe(failure)
    expect(parts.map(({ type }) => type)).not.toContain('end')
  })

  test('closes an endless source when it is aborted', async () => {
    const { add } = await setUp()
    const control = new AbortController()
    let isClosed = false
    async function* endless() {
      try {
        for (;;) yield LARGE
      } finally {
        isClosed = true
      }
    }
    const onProgress = ({ sentBytes }: UploadProgress) => sentBytes > 0 && control.abort()
    await expect(add({ content: endless() }, {}, { signal: control.signal, onProgress })).rejects.toMatchObject({
      status: 0,
    })
    await eventually(() => expect(isClosed).toBe(true))
  })

  test('fails over to a host that is up', async () => {
    const { url, parts } = await setUp()
    const [down] = await freePorts(1)
    await Array.fromAsync(createClient({ host: [`127.0.0.1:${down}`, url] }).add({ content: LARGE }))
    expect(parts.at(-1)?.type).toBe('end')
  })

  test('says so if a reverse proxy refuses only the upload itself', async () => {
    const { add } = await setUp((path) => (path === '/add/blocks' ? [403, 'forbidden'] : undefined))
    await expect(add({ content: LARGE })).rejects.toThrow('forbidden. A reverse proxy must treat /add/blocks like /add')
  })
})

describe('an upload', () => {
  test.each<[string, Uint8Array, Partial<AddOptions>, readonly string[]]>([
    ['below 1 MiB', LARGE.subarray(0, MIB - 1_000), {}, ['/add']],
    ['above 1 MiB', LARGE, {}, INCREMENTAL],
    ['with shard', LARGE, { shard: true }, ['/add']],
    ['with noPin', LARGE, { noPin: true }, ['/add']],
  ])('%s takes its route', async (_, content, options, expected) => {
    const { add, paths } = await setUp()
    await add({ content }, options)
    expect(paths).toEqual(expected)
  })

  test.each([
    [404, 'not found'],
    [403, 'forbidden'],
    [200, '<html>'],
    [200, '{}'],
  ])('is plain and complete if the probe gets %i %s', async (status, text) => {
    const { add, paths } = await setUp((path) => (path === '/add' ? undefined : [status, text]))
    const added = await add(tree())
    expect(paths).toEqual(['/blocks/missing', '/add'])
    expect(added).toEqual(await add(tree(), {}, { isIncremental: false }))
  })
})

describe('the routes', () => {
  const headers = [['Content-Type', UPLOAD_TYPE]] as const
  const body = Buffer.concat([
    ...encodeParts([
      { type: 'start', key: '' },
      { type: 'end', roots: [] },
    ]),
  ])

  test('keep the connection alive with empty lines, and refuse a truncated body', async () => {
    const { port } = await setUp()
    const post = (sent: Uint8Array) => rawRequest(port, { method: 'POST', path: '/add/blocks', headers, body: sent })
    expect(await post(body)).toMatchObject({ status: 200, body: '\n' })
    expect(await post(body.subarray(0, -5))).toMatchObject({ status: 400, body: expect.stringContaining('cut short') })
  })

  test.each([
    [Array(1025).fill({ cid: 'bafkqaaa', size: 0 }), '1024'],
    [[{ cid: 'no', size: 0 }], 'error decoding Cid'],
    [[{ cid: 'bafkqaaa', size: -1 }], 'blocks.0.size'],
  ])('refuse the invalid question %#', async (blocks, text) => {
    const { port } = await setUp()
    const response = await rawRequest(port, {
      method: 'POST',
      path: '/blocks/missing',
      body: JSON.stringify({ blocks }),
    })
    expect(response).toMatchObject({ status: 400, body: expect.stringContaining(text) })
  })
})

describe('modes and times', () => {
  const BOTH = { preserveMode: true, preserveMtime: true }
  const entries = () => tree().map((entry) => ({ ...entry, mode: 0o104750, mtime: { secs: -1, nsecs: 5e6 } }))

  test('give the same CIDs whether the client or the peer builds the DAG', async () => {
    const { add, paths } = await setUp()
    const added = await add(entries(), BOTH)
    expect(paths).toContain('/add/blocks')
    expect(await add(entries(), BOTH, { isIncremental: false })).toEqual(added)
    const without = (await add(tree())).map(({ cid }) => cid)
    expect(added.filter(({ cid }) => without.includes(cid))).toEqual([])
  })

  test('take a Date', async () => {
    const { add } = await setUp()
    expect(await add({ content: 'a', mtime: new Date(-995) }, BOTH)).toEqual(
      await add({ content: 'a', mtime: { secs: -1, nsecs: 5e6 } }, BOTH),
    )
  })

  test.each([
    [{ mode: -1 }, BOTH, 'its mode is -1'],
    [{ mtime: new Date(Number.NaN) }, BOTH, 'not a time'],
    [{ mode: 0o600 }, { preserveMtime: true }, 'Set preserveMode'],
    [{}, { ...BOTH, format: 'car' }, 'imported unchanged'],
  ] as const)('are never dropped silently: %j with %j', async (metadata, options, message) => {
    const { add } = await setUp()
    await expect(add({ content: 'a', ...metadata }, options)).rejects.toThrow(message)
  })
})

test('with raw leaves, a new time does not change the block that holds the bytes of a small file', async () => {
  const blocksAt = async (secs: number) => {
    const blocks: { cid: string; bytes: number }[] = []
    const source = { type: 'file', path: 'a', content: reusing(LARGE.subarray(0, 5_000)), mtime: { secs } } as const
    await createImporter({ rawLeaves: true, preserveMtime: true })(ReadableStream.from([source]), {
      put: async (cid, { length }) => void blocks.push({ cid: `${cid}`, bytes: length }),
      emit: async () => {},
    })
    return blocks
  }
  const [before, after] = [await blocksAt(1), await blocksAt(2)]
  expect(after[0]).toEqual({ cid: before[0]?.cid, bytes: 5_000 })
  expect(after[1]?.cid).not.toBe(before[1]?.cid)
})

test.each([
  ['is not read by an incremental upload', true],
  ['is sent in a plain upload', false],
])('a stored file %s, and gives the same CIDs', async (_, isIncremental) => {
  const { add } = await setUp()
  const file = { type: 'file', path: 'top/large' } as const
  let stored: DagLink | undefined
  const first = await add({ ...file, content: reusing(LARGE), onImported: (dag) => (stored = dag) })
  let isRead = false
  async function* content() {
    isRead = true
    yield LARGE
  }
  expect(await add({ ...file, content: content(), stored }, {}, { isIncremental })).toEqual(first)
  expect(isRead).toBe(!isIncremental)
})
