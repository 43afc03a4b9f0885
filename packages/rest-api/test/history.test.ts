import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type BulkChange, ClusterError, PinType, pinOf } from '@cluster/interface'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createClient as createBrowserClient } from '../src/client/browser.ts'
import { createClient } from '../src/client/index.ts'
import { busyCluster, CID, OPERATION, OTHER, STEP } from './busy-cluster.ts'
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
const UNPIN: BulkChange = { type: 'unpin', cid: CID }
const UNPIN_LINE = `{"type":"unpin","cid":"${CID}"}\n`
const end = (changes: unknown) => `${JSON.stringify({ type: 'end', changes })}\n`

/**
 * Creates a fake peer that applies a bulk change only after the input has ended without an error, as `ClusterApi`
 * requires.
 */
async function bulkPeer() {
  const applied: { changes: BulkChange[]; options: unknown }[] = []
  const started = Promise.withResolvers<void>()
  const api = Object.assign(fakeApi(), {
    async *bulk(input: AsyncIterable<BulkChange>, options: unknown) {
      started.resolve()
      applied.push({ changes: await Array.fromAsync(input), options })
      yield [STEP]
    },
  })
  const { url, port } = await startServer(api)
  const post = (body: string, query = '') => rawRequest(port, { method: 'POST', path: `/bulk${query}`, body })
  return { url, applied, post, started: started.promise }
}

describe.each([
  ['Node', createClient],
  ['browsers', createBrowserClient],
])('a bulk change with the client for %s', (_, clientOf) => {
  test('reaches the cluster with all options', async () => {
    const { url, applied } = await bulkPeer()
    const changes: BulkChange[] = [{ type: 'pin', pin: PIN }, { type: 'pin', pin: pinOf(CID) }, UNPIN]
    const options = { command: 'mirror', isDryRun: true, purges: true, maxRemovals: 0 }
    expect(await Array.fromAsync(clientOf({ host: url }).bulk(changes, options))).toEqual([STEP])
    expect(applied).toEqual([{ changes, options: expect.objectContaining(options) }])
  })

  test('changes nothing if its source fails, and throws the error of the source', async () => {
    const { url, applied } = await bulkPeer()
    async function* failing() {
      yield* Array(5_000).fill(UNPIN)
      throw new Error('the source has stopped')
    }
    await expect(Array.fromAsync(clientOf({ host: url }).bulk(failing()))).rejects.toThrow('the source has stopped')
    expect(applied).toEqual([])
  })

  test('gets a 400 for an invalid change at the start of a long body', async () => {
    const { url, applied } = await bulkPeer()
    const changes = [{ type: 'unpin', cid: 'nonsense' }, ...Array(50_000).fill(UNPIN)]
    await expect(Array.fromAsync(clientOf({ host: url }).bulk(changes))).rejects.toMatchObject({
      status: 400,
      message: expect.stringContaining('nothing was changed: line 1 of the body'),
    })
    expect(applied).toEqual([])
  })
})

test('a bulk request starts before its source has a change, so that the header timeout does not end it', async () => {
  const { url, started } = await bulkPeer()
  async function* slow() {
    await started
    yield UNPIN
  }
  expect(await Array.fromAsync(createClient({ host: url }).bulk(slow()))).toEqual([STEP])
})

test('the client does not turn sharded content into a plain pin', async () => {
  const { url } = await bulkPeer()
  const steps = createClient({ host: url }).bulk([{ type: 'pin', pin: { ...PIN, type: PinType.meta } }])
  await expect(Array.fromAsync(steps)).rejects.toThrow('is sharded content')
})

describe('the body of a bulk change', () => {
  test('changes nothing if it is truncated at any byte', async () => {
    const { post, applied } = await bulkPeer()
    const body = `${UNPIN_LINE}${UNPIN_LINE}${end(2)}`.trimEnd()
    for (let length = 0; length < body.length; length++) expect((await post(body.slice(0, length))).status).toBe(400)
    expect(applied).toEqual([])
    expect((await post(body)).status).toBe(200)
  })

  test('may have CRLF and blank lines', async () => {
    const { post, applied } = await bulkPeer()
    await post(`\n${UNPIN_LINE}\n${end(1)}\n`.replaceAll('\n', '\r\n'))
    expect(applied[0]?.changes).toEqual([UNPIN])
  })

  const pinLine = (options: object) => `${JSON.stringify({ type: 'pin', cid: CID, ...options })}\n${end(1)}`
  test.each([
    [`${UNPIN_LINE}${end(2)}`, 'has 1 changes, but its last line says 2'],
    [`${end(0)}${UNPIN_LINE}`, 'line 2 of the body comes after the end line'],
    [`[]\n${end(1)}`, 'not a JSON object'],
    [pinLine({ type: 'remove' }), 'must be pin, unpin or end'],
    [pinLine({ cid: undefined }), 'has no cid'],
    [pinLine({ type: 'unpin', dry_run: true }), 'an unpin has only type and cid'],
    [pinLine({ expires: '1h' }), 'did you mean expire-in'],
    [pinLine({ replication_factor_min: 'two' }), 'is not a number of peers'],
    [pinLine({ origins: ['/ip4/10.10.0.9'] }), 'does not contain peer ID'],
    [pinLine({ name: 'x'.repeat(70_000) }), 'line 1 of the body exceeds 65536 bytes'],
  ])('is rejected (%#)', async (body, why) => {
    const { post, applied } = await bulkPeer()
    expect(await post(body)).toMatchObject({ status: 400, body: expect.stringContaining(why) })
    expect(applied).toEqual([])
  })
})

test.each(['max-removals=', 'max-removals=-1', 'max-removals=1.5', 'max-removals=9&max-removals=1', 'command=a%0Ab'])(
  'a bulk change with ?%s is rejected',
  async (query) => {
    const { post, applied } = await bulkPeer()
    expect((await post(end(0), `?${query}`)).status).toBe(400)
    expect(applied).toEqual([])
  },
)

describe('a restore', () => {
  async function* backup() {
    for (let i = 0; i < 64; i++) yield new Uint8Array(65_536)
  }

  test('reaches the cluster with all options', async () => {
    const api = await busyCluster()
    const restore = vi.spyOn(api, 'restore')
    const options = { removesOthers: true, purges: true, maxRemovals: 7, replicationMin: -1, replicationMax: 2 }
    await Array.fromAsync(createClient({ host: (await startServer(api)).url }).restore(backup(), options))
    expect(restore.mock.calls[0]?.[1]).toMatchObject(options)
  })

  test.each([
    [new ClusterError('BACKUP_DAMAGED', { file: 'the backup', why: 'it is cut' }), 400],
    [new ClusterError('TOO_MANY_REMOVALS', { removals: 2, max: 1 }), 409],
  ])('that the cluster rejects mid-upload gets an error status: %s', async (err, status) => {
    const restore = () => {
      throw err
    }
    const { url } = await startServer(Object.assign(fakeApi(), { restore }))
    const steps = createBrowserClient({ host: url }).restore(backup())
    await expect(Array.fromAsync(steps)).rejects.toMatchObject({ status, code: err.code })
  })

  test.each([{ maxRemovals: 0 }, { replicationMin: 1 }, { replicationMax: 1 }])(
    'with %o is not sent to an older release, which would ignore it',
    async (options) => {
      const asked: unknown[] = []
      const older = createServer((req, res) => {
        asked.push(req.method)
        res.writeHead(404).end()
      })
      await once(older.listen(0, '127.0.0.1'), 'listening')
      onTestFinished(() => void older.close())
      const client = createClient({ host: `127.0.0.1:${(older.address() as AddressInfo).port}` })
      await expect(Array.fromAsync(client.restore(backup(), options))).rejects.toMatchObject({ status: 501 })
      expect(asked).toEqual(['GET'])
    },
  )
})

describe('the history', () => {
  async function historyPeer() {
    const api = await busyCluster()
    const { url, port } = await startServer(api)
    return { api, port, client: createClient({ host: url }) }
  }
  const { operation } = OPERATION

  test('is listed by CID and operation, with all fields', async () => {
    const { api, client } = await historyPeer()
    const expected = (await Array.fromAsync(api.history())).flat()
    const [history, operations] = [vi.spyOn(api, 'history'), vi.spyOn(api, 'operations')]
    expect(await Array.fromAsync(client.history({ cid: CID, operation }))).toEqual(expected)
    expect(history.mock.calls).toMatchObject([[{ cid: CID, operation }]])
    expect(await Array.fromAsync(client.operations({ limit: 3 }))).toEqual(await api.operations())
    expect(operations.mock.calls[0]).toMatchObject([{ limit: 3 }])
  })

  test('undoes an operation', async () => {
    const { api, client } = await historyPeer()
    const undo = vi.spyOn(api, 'undo')
    expect(await Array.fromAsync(client.undo(operation, { isDryRun: true }))).toEqual([STEP])
    expect(undo.mock.calls).toMatchObject([[operation, { isDryRun: true }]])
  })

  test('is purged for all operations only on an unambiguous request', async () => {
    const { api, client, port } = await historyPeer()
    const purge = vi.spyOn(api, 'purge')
    for (const path of [
      `/history/purge-all?operation=${operation}`,
      '/history/purge-all?dry-run=true',
      '/history/purge',
    ])
      expect((await rawRequest(port, { method: 'POST', path })).status, path).toBeGreaterThanOrEqual(400)
    await expect(client.purge({ operation: '' })).rejects.toThrow('is empty')
    expect(purge).not.toHaveBeenCalled()
    expect(await client.purge({ operation })).toEqual([{ peer: OTHER, pins: 3, error: 'an <error>' }])
    await client.purge()
    expect(purge.mock.calls.map(([options]) => options?.operation)).toEqual([operation, undefined])
  })
})
