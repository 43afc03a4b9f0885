import { hash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { PinType, type StoredObject } from '@cluster/interface'
import { describe, expect, it, vi } from 'vitest'
import { BUCKET, bodyOf, bytesOf, CHUNK, GRACE_MS, named, type Site, startSite } from './support.ts'

/** More than a download reads ahead. */
const OLD = bytesOf(48 * CHUNK, 'old')
const ONE_COPY = { replicationFactorMin: 1, replicationFactorMax: 1 }

/** Reads the first chunk, and returns a function that reads the others. */
async function begin({ run }: Site, chunks: AsyncIterable<Uint8Array>) {
  const iterator = chunks[Symbol.asyncIterator]()
  const first = Buffer.from((await run(iterator.next())).value)
  const rest = { [Symbol.asyncIterator]: () => iterator }
  return async () => Buffer.concat([first, await run(buffer(rest))])
}

/** Waits until the peers have unpinned what was removed, and runs `ipfs gc`. */
async function collect({ peers, run }: Site, options: { isForced?: boolean } = {}) {
  await peers.pass(3_000)
  const results = await run(peers.at(0).cluster.repoGc(options))
  expect(results.filter(({ error }) => error !== '')).toEqual([])
}

/** A site in which one peer has the object `a`, and `reader` is another. */
async function withRemoteObject(content = OLD) {
  const site = await startSite({ cluster: ONE_COPY })
  const object = await site.put('a', content)
  await site.peers.pass(1_000)
  const [holder = -1] = site.holdersOf(object.cid)
  return { site, object, holder, reader: (holder + 1) % 3 }
}

describe('a download', () => {
  it.each([
    ['is given the roots to spare', true],
    ['is given the blocks to keep, like Kubo', false],
  ])('ends whole after an overwrite and a collection on another peer, whose node %s', async (_, canSpareRoots) => {
    const { site, object, holder, reader } = await withRemoteObject()
    site.peers.ipfs(holder).canSpareRoots = canSpareRoots
    const finish = await begin(site, site.via(reader).read(object, undefined))
    await site.put('a', 'new')
    await collect(site)
    expect(site.peers.ipfs(holder).pinned.has(object.cid)).toBe(false)
    const { peers } = await site.run(site.peers.at(0).cluster.explain(object.cid))
    expect(peers.flatMap(({ holds = [] }) => holds.map(({ reason }) => reason))).toEqual(['download'])
    expect((await finish()).equals(OLD)).toBe(true)
    await collect(site)
    expect(site.holdersOf(object.cid)).toEqual([])
  })

  it('of sharded content holds each shard, since its peer may lack the root', async () => {
    const site = await startSite({ cluster: ONE_COPY })
    const { peers, run, holdersOf } = site
    const { cluster } = peers.at(0)
    const sharded = { ...ONE_COPY, cidVersion: 1, shard: true, shardSize: BigInt(8 * CHUNK) } as const
    const outputs = await run(Array.fromAsync(cluster.add({ path: 'file', content: OLD }, sharded)))
    const cid = outputs.findLast(({ name }) => name === 'file')?.cid ?? ''
    await peers.pass(90_000)
    const shards = (await run(Array.fromAsync(cluster.pins(PinType.shard)))).flat().map((shard) => shard.cid)
    const finish = await begin(site, (await run(cluster.fileAt(`/ipfs/${cid}`))).read())
    await run(cluster.unpin(cid))
    await collect(site)
    expect(shards.filter((shard) => holdersOf(shard).length === 0)).toEqual([])
    expect((await finish()).equals(OLD)).toBe(true)
    await collect(site)
    expect(new Set(shards.map((shard) => holdersOf(shard).length))).toEqual(new Set([0]))
  })

  it('by CID outlasts automatic collections, which free its blocks afterwards', async () => {
    const site = await startSite({ count: 1, cluster: { autoGc: true } })
    const { peers, put, run, via, holdersOf } = site
    const [object, unread] = [await put('a', OLD), await put('b', 'unread')]
    const finish = await begin(site, (await run(peers.at(0).cluster.fileAt(`/ipfs/${object.cid}`))).read())
    await run(via(0).delete(BUCKET, [object, unread]))
    await peers.pass(4 * GRACE_MS)
    expect(holdersOf(unread.cid)).toEqual([])
    expect((await finish()).equals(OLD)).toBe(true)
    await peers.pass(4 * GRACE_MS)
    expect(holdersOf(object.cid)).toEqual([])
  })

  it.each(['is aborted', 'has stalled for ten minutes', 'meets a forced collection'])(
    'holds nothing once it %s',
    async (end) => {
      const site = await startSite({ count: 1 })
      const object = await site.put('a', bytesOf(2 * CHUNK, 'old'))
      const control = new AbortController()
      await begin(site, site.via(0).read(object, undefined, { signal: control.signal }))
      await site.put('a', 'new')
      await collect(site)
      expect(site.holdersOf(object.cid)).toEqual([0])
      if (end === 'is aborted') control.abort()
      if (end === 'has stalled for ten minutes') await site.peers.clock.advance(600_000)
      await collect(site, { isForced: end === 'meets a forced collection' })
      expect(site.holdersOf(object.cid)).toEqual([])
    },
  )

  it.each(['blocked', 'unknown'] as const)('of a member stops no collection if the call for it is %s', async (how) => {
    const { site, object } = await withRemoteObject(Buffer.from('old'))
    site.peers[how].add('Cluster.Downloads')
    await site.put('a', 'new')
    await collect(site)
    expect([site.peers.calls.includes('Cluster.Downloads'), site.holdersOf(object.cid)]).toEqual([true, []])
  })
})

describe('a copy', () => {
  const content = bytesOf(2 * CHUNK + 1, 'old')
  const checksum = { algorithm: 'SHA256', type: 'FULL_OBJECT', value: hash('sha256', content, 'base64') } as const

  async function expectCopy(site: Site, source: StoredObject, copy: StoredObject) {
    expect(copy).toEqual({ ...source, key: 'b', checksum, modifiedAt: expect.any(Number) })
    await collect(site)
    expect(await site.run(site.via(0).object(named('b')))).toEqual(copy)
    expect((await site.get('b')).equals(content)).toBe(true)
  }

  it.each(['overwritten', 'deleted'])('gets the version that it has looked up, which is then %s', async (how) => {
    const { site, object, reader } = await withRemoteObject(content)
    const api = site.via(reader)
    const hold = api.hold(object)
    await site.run<unknown>(how === 'deleted' ? api.delete(BUCKET, [object]) : api.put(object, bodyOf('new')))
    await collect(site)
    const copying = api.copy(object, named('b'), { checksum })
    hold[Symbol.dispose]()
    await expectCopy(site, object, await site.run(copying))
  })

  it('succeeds if its source is overwritten and collected just before its commit', async () => {
    const { site, object, holder, reader } = await withRemoteObject(content)
    const { local } = site.peers.at(holder)
    const { completeDags } = local
    const [arrived, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    vi.spyOn(local, 'completeDags').mockImplementationOnce(async (...args) => {
      const isComplete = await completeDags(...args)
      arrived.resolve()
      return resumed.promise.then(() => isComplete)
    })
    const copying = site.via(reader).copy(object, named('b'), { checksum })
    await site.run(arrived.promise)
    await site.put('a', 'new')
    await collect(site)
    resumed.resolve()
    await expectCopy(site, object, await site.run(copying))
  })

  it('of a former version keeps the conditions of its target, and fails if the content is gone', async () => {
    const site = await startSite({ count: 1 })
    const { put, get, run, via } = site
    const source = await put('a', 'old')
    await put('a', 'new')
    await put('b', 'other')
    const copy = (key: string, condition = {}) => run(via(0).copy(source, named(key), condition))
    await expect(copy('b', { ifNoneMatch: ['*'] })).rejects.toMatchObject({ code: 'CONDITION_FAILED' })
    await expect(copy('c', { ifMatch: ['*'] })).rejects.toMatchObject({ code: 'OBJECT_NOT_FOUND', data: { key: 'c' } })
    await collect(site)
    await expect(copy('b')).rejects.toMatchObject({ code: 'CONTENT_UNAVAILABLE' })
    expect(`${await get('b')}`).toBe('other')
  })

  it('onto itself counts as done before a write that has come in between', async () => {
    const { put, get, run, via } = await startSite({ count: 1 })
    const source = await put('a', 'old')
    const newer = await put('a', 'new')
    const headers = { 'content-type': 'a/b' }
    const copy = (condition = {}) => run(via(0).copy(source, source, { headers, ...condition }))
    expect(await copy()).toEqual({ ...source, headers, modifiedAt: expect.any(Number) })
    expect(await copy({ ifMatch: [source.etag] })).toHaveProperty('etag', source.etag)
    await expect(copy({ ifMatch: [newer.etag] })).rejects.toMatchObject({ code: 'CONDITION_FAILED' })
    expect([await run(via(0).object(source)), `${await get('a')}`]).toEqual([newer, 'new'])
  })
})
