import { hash } from 'node:crypto'
import { text } from 'node:stream/consumers'
import { ALL, account } from '@cluster/account-service/harness'
import { type BucketApi, ClusterError, KEY_BYTES_MAX, type Scope } from '@cluster/interface'
import { expect, it, vi } from 'vitest'
import {
  BUCKET,
  bodyOf,
  bytesOf,
  CHUNK,
  cidOfAdd,
  everyPart,
  GRACE_MS,
  named,
  outcomesOf,
  startSite,
  unread,
} from './support.ts'

const refused = (code: string, data = {}) => ({ code, data })
const factors = (n: number) => ({ replicationFactorMin: n, replicationFactorMax: n })

it('an object has the CID of an add, and is on every peer when its put resolves', async () => {
  const site = await startSite()
  for (const content of [Buffer.of(), Buffer.from('small'), bytesOf(4 * CHUNK + 1, 'large')]) {
    const headers = { 'content-type': 'image/png' }
    const object = await site.put('a', content, { headers })
    expect(site.holdersOf(object.cid)).toEqual([0, 1, 2])
    expect(object).toMatchObject({ ...named('a'), size: content.length, etag: hash('md5', content), headers })
    expect(await site.run(site.via(1).object(named('a')))).toEqual(object)
    expect((await site.get('a')).equals(content)).toBe(true)
    expect(object.cid).toBe(await cidOfAdd(site, content))
  }
})

it('objects spread over the peers, and each peer reads them all, also in ranges', async () => {
  const { put, run, via, holdersOf } = await startSite({ cluster: factors(1) })
  const holders = new Set<number>()
  for (const key of 'abcdef') {
    const object = await put(key, `object ${key}`)
    const [holder = -1, ...others] = holdersOf(object.cid)
    expect(others).toEqual([])
    holders.add(holder)
    expect(await run(text(via((holder + 1) % 3).read(object, { start: 5, end: 8 })))).toBe(`t ${key}`)
  }
  expect(holders.size).toBe(3)
})

it('a bucket counts its objects, lists them in pages, belongs to one account, and is removed only if empty', async () => {
  const { peers, put, run, via, keys } = await startSite({ count: 1 })
  const api = via(0)
  for (const key of ['b/1', 'é 😀', 'a', 'b/2']) await put(key, 'xy')
  await run(api.create(BUCKET))
  expect(await run(api.list())).toEqual([await run(api.get(BUCKET))])
  expect(await run(api.get(BUCKET))).toMatchObject({ name: BUCKET, objects: 4, bytes: 8 })
  const first = await run(api.objects(BUCKET, { delimiter: '/', limit: 2 }))
  expect(first).toMatchObject({ items: [{ key: 'a', size: 2 }], prefixes: ['b/'], next: 'b/' })
  const second = await run(api.objects(BUCKET, { delimiter: '/', after: first.next }))
  expect(second).toMatchObject({ items: [{ key: 'é 😀' }], prefixes: [] })
  const { buckets: bobs } = await run(account(peers.at(0).cluster, 'bob'))
  await expect(run(bobs.object(named('a')))).rejects.toMatchObject(refused('BUCKET_NOT_FOUND'))

  await expect(run(api.remove(BUCKET))).rejects.toMatchObject(refused('BUCKET_NOT_EMPTY'))
  const doomed = [{ key: '' }, { key: 'a', ifMatch: ['other'] }, { key: 'b/1' }, { key: 'absent' }]
  const errors = [{ code: 'BAD_REQUEST' }, { code: 'CONDITION_FAILED' }, undefined, undefined]
  expect(await run(api.delete(BUCKET, doomed))).toMatchObject(errors)
  expect(await keys()).toEqual(['a', 'b/2', 'é 😀'])
  await expect(run(api.object(named('b/1')))).rejects.toMatchObject(refused('OBJECT_NOT_FOUND'))
  const rest = (await keys()).map((key) => ({ key }))
  await run(api.delete(BUCKET, rest))
  await run(api.remove(BUCKET))
  expect(await run(api.list())).toEqual([])
  const calls = [api.get(BUCKET), api.remove(BUCKET), api.delete(BUCKET, []), api.put(named('a'), unread())]
  expect(new Set(await run(outcomesOf(calls)))).toEqual(new Set(['BUCKET_NOT_FOUND']))
})

it('input past a limit is refused before the body is read', async () => {
  const { put, run, via } = await startSite({ count: 1 })
  const api = via(0)
  const upload = await run(api.beginUpload(named('a')))
  // A lone surrogate would be stored as this character.
  await put('\ufffd', 'other')
  await put('é'.repeat(KEY_BYTES_MAX / 2), 'longest')
  const calls = [
    api.create('Photos'),
    api.put(named(''), unread()),
    api.put(named(`${'é'.repeat(KEY_BYTES_MAX / 2)}x`), unread()),
    api.put(named('\ud800'), unread()),
    api.object(named('\ud800')),
    api.put(named('a'), unread(), { headers: { 'x-amz-meta-a': 'x'.repeat(8_192) } }),
    api.objects(BUCKET, { limit: 1_001 }),
    ...[0, 1.5, 10_001].map((number) => api.putPart(upload, number, unread())),
  ]
  expect(await run(outcomesOf(calls))).toEqual(calls.map(() => 'BAD_REQUEST'))
})

it('a body that fails, even after its last chunk, leaves the key as it was', async () => {
  const { put, get, run, via } = await startSite({ count: 1 })
  await put('a', 'old')
  const error = new Error('wrong checksum')
  async function* chunks() {
    yield Buffer.from('new')
    throw error
  }
  await expect(run(via(0).put(named('a'), { ...bodyOf('new'), chunks: chunks() }))).rejects.toBe(error)
  expect(`${await get('a')}`).toBe('old')
})

it('each method needs its scope, and an overwrite also needs unpin', async () => {
  const { put, get, run, via } = await startSite({ count: 1 })
  const object = await put('a', 'old')
  const upload = await run(via(0).beginUpload(named('a')))
  await run(via(0).putPart(upload, 1, bodyOf('part')))
  const calls: Partial<Record<Scope, (api: BucketApi) => Promise<unknown>[]>> = {
    read: (api) => [
      api.list(),
      api.get(BUCKET),
      api.objects(BUCKET, {}),
      api.object(object),
      text(api.read(object, undefined)),
      api.uploads(BUCKET, {}),
      api.copy(object, named('b')),
    ],
    add: (api) => [
      api.create('other'),
      api.put(named('b'), unread()),
      api.copy(object, named('b')),
      api.beginUpload(named('b')),
      api.putPart(upload, 2, unread()),
      api.completeUpload(upload, everyPart),
      api.abortUpload(upload),
    ],
    unpin: (api) => [
      api.remove(BUCKET),
      api.delete(BUCKET, [object]),
      api.put(object, unread()),
      api.copy(object, object),
      api.completeUpload(upload, everyPart),
    ],
  }
  for (const scope of ALL) {
    const others = ALL.filter((other) => other !== scope)
    for (const result of await run(Promise.allSettled(calls[scope]?.(via(0, others)) ?? [])))
      expect(result).toMatchObject({ reason: refused('SCOPE_MISSING', { scope }) })
  }
  await expect(run(via(0, ['unpin']).upload(upload))).rejects.toMatchObject(refused('SCOPE_MISSING'))
  expect(await run(Promise.all([BUCKET, 'other'].map((name) => via(0, []).exists(name))))).toEqual([true, false])
  expect(await run(via(0, ['add']).parts(upload, { after: 0, limit: 10 }))).toHaveLength(1)
  await run(via(0, ['add']).put(named('b'), bodyOf('new')))
  expect([`${await get('a')}`, `${await get('b')}`]).toEqual(['old', 'new'])
})

it('of concurrent conditional writes through three peers, exactly one wins', async () => {
  const { get, run, via } = await startSite()
  const race = async (round: string, condition: Parameters<BucketApi['put']>[2]) => {
    const writes = Array.from({ length: 9 }, (_, i) => via(i % 3).put(named('lock'), bodyOf(round + i), condition))
    const outcomes = await run(outcomesOf(writes))
    expect(outcomes.toSorted()).toEqual([...Array(8).fill('CONDITION_FAILED'), 'done'])
    const winner = round + outcomes.indexOf('done')
    expect(`${await get('lock')}`).toBe(winner)
    return winner
  }
  const first = await race('first', { ifNoneMatch: ['*'] })
  await race('second', { ifMatch: [hash('md5', first)] })
  const late = via(1).put(named('lock'), unread(), { ifNoneMatch: ['*'] })
  await expect(run(late)).rejects.toMatchObject(refused('CONDITION_FAILED'))
})

it('a follower that is behind neither reads an old object, nor refuses a write that the log accepts', async () => {
  const { peers, run, via } = await startSite({ quota: { bytes: 100 } })
  const leader = peers.ids.findIndex((_, i) => peers.at(i).cluster.peerStatus().role === 'leader')
  const follower = (leader + 1) % 3
  await run(via(leader).put(named('full'), bodyOf('x'.repeat(60))))
  await peers.pass(500)
  peers.network.isolate(peers.ids[follower] ?? '')
  await run(via(leader).delete(BUCKET, [{ key: 'full' }]))
  await run(via(leader).create('new'))
  const { etag } = await run(via(leader).put(named('a'), bodyOf('a')))
  const calls = [
    via(follower).object(named('full')),
    via(follower).put({ bucket: 'new', key: 'b' }, bodyOf('b')),
    via(follower).put(named('a'), bodyOf('c'), { ifMatch: [etag] }),
    via(follower).put(named('large'), bodyOf('y'.repeat(90))),
  ]
  const outcomes = outcomesOf(calls)
  await peers.pass(10)
  peers.network.heal()
  expect(await run(outcomes)).toEqual(['OBJECT_NOT_FOUND', 'done', 'done', 'done'])
})

it('concurrent writes through a follower share a call to the leader, and so do reads', async () => {
  const { peers, run, via } = await startSite()
  const api = via(peers.ids.findIndex((_, i) => peers.at(i).cluster.peerStatus().role !== 'leader'))
  const keys = [...'abcdefghijklmnop']
  peers.calls.length = 0
  const objects = await run(Promise.all(keys.map((key) => api.put(named(key), bodyOf(key)))))
  expect(await run(Promise.all(keys.map((key) => api.object(named(key)))))).toEqual(objects)
  for (const method of ['Consensus.Write', 'Consensus.ReadIndex'])
    expect(peers.calls.filter((name) => name === method).length).toBeLessThan(keys.length / 2)
})

it('a put whose client leaves during the commit keeps its blocks from a collection', async () => {
  const { peers, nodes, put, get, run, via } = await startSite({ count: 1 })
  await put('a', 'old')
  const client = new AbortController()
  const log = peers.at(0).session.accountLog ?? expect.unreachable()
  const commit = log.commit.bind(log)
  const resumed = Promise.withResolvers<void>()
  vi.spyOn(log, 'commit').mockImplementationOnce((commands) => {
    client.abort()
    return resumed.promise.then(() => commit(commands))
  })
  const outcomes = outcomesOf([via(0).put(named('a'), bodyOf('new'), { signal: client.signal })])
  await peers.pass(1_000)
  nodes[0]?.collect()
  resumed.resolve()
  await run(outcomes)
  await peers.pass(1_000)
  expect(`${await get('a')}`).toBe('new')
})

it('a put with an unknown outcome keeps its blocks from a collection, since it may still be committed', async () => {
  const { peers, nodes, put, get, run, via } = await startSite()
  await put('a', 'old')
  const log = peers.at(0).session.accountLog ?? expect.unreachable()
  const commit = log.commit.bind(log)
  const spy = vi.spyOn(log, 'commit').mockRejectedValueOnce(new ClusterError('UNKNOWN_OUTCOME', {}))
  expect(await run(outcomesOf([via(0).put(named('a'), bodyOf('new'))]))).toEqual(['UNKNOWN_OUTCOME'])
  await peers.pass(20_000)
  for (const node of nodes) node.collect()
  await run(commit(spy.mock.calls[0]?.[0] ?? []))
  await peers.pass(1_000)
  expect(`${await get('a')}`).toBe('new')
})

it('writes work with one of three peers off, and fail without a trace if they would have one copy', async () => {
  const { peers, put, get, keys, run, via, holdersOf } = await startSite()
  await peers.stop(1)
  const object = await put('a', 'two copies')
  expect(holdersOf(object.cid)).toEqual([0, 2])
  peers.ipfs(2).away = true
  const writes = [via(0).put(named('a'), bodyOf('one copy')), via(0).copy(object, named('b'))]
  for (const result of await run(Promise.allSettled(writes)))
    expect(result).toMatchObject({ reason: { code: 'IPFS_FAILED', message: /only 1 of 2 required copies/ } })
  expect([await keys(), `${await get('a', 0)}`]).toEqual([['a'], 'two copies'])
})

it('no block reaches a node that serves strangers', async () => {
  const { peers, nodes, run, via } = await startSite({ count: 1 })
  peers.ipfs(0).refusesStrangers = false
  await peers.pass(11_000)
  await expect(run(via(0).put(named('a'), unread()))).rejects.toMatchObject(refused('BACKUPS_EXPOSED'))
  expect(nodes[0]?.bytes).toBe(0)
})

it('a copy stays on the peers of its source, costs no quota, and outlives the source', async () => {
  const site = await startSite({ cluster: factors(2), quota: { bytes: 2 * CHUNK } })
  const { peers, nodes, put, get, run, via, holdersOf, usage } = site
  const content = bytesOf(CHUNK + 1, 'source')
  const source = await put('a', content, { headers: { 'content-type': 'a/b' } })
  const [holders, { bytes }] = [holdersOf(source.cid), await usage()]
  const copy = await run(via(1).copy(source, named('b')))
  expect(copy).toEqual({ ...source, key: 'b', modifiedAt: expect.any(Number) })
  expect(await run(via(2).copy(source, named('b'), { headers: {} }))).toHaveProperty('headers', {})
  await run(via(0).delete(BUCKET, [source]))
  await peers.pass(GRACE_MS + 2_000)
  for (const node of nodes) node.collect()
  expect([holdersOf(source.cid), (await usage()).bytes]).toEqual([holders, bytes])
  expect((await get('b')).equals(content)).toBe(true)
})

it('a copy brings its content to another peer if a holder is off', async () => {
  const { peers, put, run, via, holdersOf } = await startSite({ cluster: factors(2) })
  const source = await put('a', 'content')
  const [off = -1, holder = -1] = holdersOf(source.cid)
  await peers.stop(off)
  await run(via(holder).copy(source, named('b')))
  expect(holdersOf(source.cid)).toEqual([0, 1, 2])
})

it('an overwrite may use the quota of its predecessor, and a write that cannot fit stops early', async () => {
  const { peers, put, get, run, via, usage } = await startSite({ count: 1, quota: { bytes: 1_000 } })
  await put('a', 'a'.repeat(600))
  await expect(put('b', 'b'.repeat(600))).rejects.toMatchObject(refused('QUOTA_EXCEEDED'))
  await expect(run(via(0).put(named('b'), unread(700)))).rejects.toMatchObject(refused('QUOTA_EXCEEDED'))
  async function* endless() {
    for (let i = 0; i < 4; i++) yield bytesOf(CHUNK, `${i}`)
    expect.unreachable('the body is read on')
  }
  const unannounced = via(0).put(named('b'), { ...unread(), chunks: endless() })
  await expect(run(unannounced)).rejects.toMatchObject(refused('QUOTA_EXCEEDED'))
  for (const letter of 'bcde') await put('a', letter.repeat(1_000))
  await peers.pass(2_000)
  expect([`${await get('a')}`, (await usage()).bytes]).toEqual(['e'.repeat(1_000), 1_000])
})

it('automatic collections free an overwritten object after the grace period', async () => {
  const { peers, put, get, holdersOf } = await startSite({ count: 1, cluster: { autoGc: true } })
  const { cid } = await put('a', 'old')
  await put('a', 'new')
  await peers.pass(GRACE_MS / 2)
  expect(holdersOf(cid)).toEqual([0])
  await peers.pass(2 * GRACE_MS)
  expect([holdersOf(cid), `${await get('a')}`]).toEqual([[], 'new'])
})
