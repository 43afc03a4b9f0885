import { describe, expect, test, vi } from 'vitest'
import { CrdtStore, cidOfNode, dotOf, encodeBroadcast, MerkleCrdt } from '../src/index.ts'
import { hasCaughtUp, nodesOf, put, remove, withHistory } from './history.ts'
import { bytes, contentOf, newLevel, text, World } from './world.ts'

describe('a write', () => {
  test('resolves only after a synced write, which concurrent writes share', async () => {
    const { a } = await withHistory(0)
    const batch = a.level.batch.bind(a.level)
    const disk = Promise.withResolvers<void>()
    const options: unknown[] = []
    vi.spyOn(a.level, 'batch').mockImplementation(() => {
      const chained = batch()
      const write = chained.write.bind(chained)
      return Object.assign(chained, {
        write: (given: object) => disk.promise.then(() => write(given), void options.push(given)),
      })
    })
    const done = vi.fn()
    const writes = Promise.all(['/a', '/b', '/c'].map((key) => put(a, key).then(done)))
    await expect.poll(() => options).toEqual([{ sync: true }])
    expect(done).not.toHaveBeenCalled()
    disk.resolve()
    await writes
    expect(await nodesOf(a)).toHaveLength(1)
  })

  test('never puts a key into one node twice', async () => {
    const { a } = await withHistory(0)
    await Promise.all([put(a, '/k', 'zzz'), put(a, '/k', 'aaa')])
    expect((await nodesOf(a)).flatMap(({ delta }) => delta.elements.map(({ value }) => text(value)))).toEqual(['aaa'])
  })

  test('is cut into nodes of about 1 MiB', async () => {
    const { a } = await withHistory(0)
    await a.replica.write(Array.from({ length: 25 }, (_, i) => ({ key: `/${i}`, value: new Uint8Array(100_000) })))
    expect((await nodesOf(a)).map(({ delta }) => delta.elements.length).sort()).toEqual([10, 10, 5])
    expect(a.store.dag.state).toMatchObject({ height: 3, heads: [expect.any(String)] })
  })

  test('makes no node if it deletes an absent key', async () => {
    const { a } = await withHistory(0)
    await remove(a, '/absent')
    expect(await nodesOf(a)).toEqual([])
  })

  test('is rejected if it is too large, the queue is full, or the replica has stopped', async () => {
    const a = await new World().start('a', { maxQueueSize: 1 })
    await expect(a.replica.write([{ key: '/a', value: new Uint8Array(4 << 20) }])).rejects.toMatchObject({
      code: 'BAD_REQUEST',
    })
    const first = put(a, '/a')
    await expect(put(a, '/b')).rejects.toMatchObject({ code: 'BUSY' })
    await Promise.all([first, a.replica.stop()])
    await expect(put(a, '/c')).rejects.toMatchObject({ code: 'STOPPED' })
    expect(await contentOf(a.store)).toEqual({ '/a': 'v' })
  })

  test('stops the replica if the disk fails', async () => {
    const level = newLevel()
    const store = await CrdtStore.open(level)
    const onFatal = vi.fn()
    const replica = new MerkleCrdt({ store, onFatal, transport: { broadcast: vi.fn(), fetch: vi.fn() } })
    level.hooks.prewrite.add(() => {
      throw new Error('ENOSPC')
    })
    await expect(put({ replica }, '/a')).rejects.toMatchObject({ code: 'DISK_FAILED' })
    expect(onFatal).toHaveBeenCalledOnce()
    expect(store.get('/a')).toBeUndefined()
  })

  test('takes its note to the other replicas', async () => {
    const { world, a } = await withHistory(0)
    const b = await world.start('b')
    await put(a, '/k', 'v', 'first')
    await world.until(hasCaughtUp(b, a))
    await remove(a, '/k', 'second')
    await world.until(hasCaughtUp(b, a))
    expect(b.changes.map(({ note }) => note)).toEqual(['first', 'second'])
  })
})

describe('with batching', () => {
  const batching = { maxBatchSize: 3, maxBatchAgeMs: 5_000 }

  test('a write is visible at once, and becomes a node at the size or the age', async () => {
    const world = new World()
    const a = await world.start('a', batching)
    for (const key of ['/a', '/b']) await put(a, key)
    await remove(a, '/b')
    expect([await contentOf(a.store), a.store.dag.state.height]).toEqual([{ '/a': 'v' }, 0])
    await put(a, '/c')
    expect(a.store.dag.state.height).toBe(1)
    await put(a, '/d')
    await world.clock.advance(5_000)
    expect(a.store.dag.state.height).toBe(2)
    expect(a.changes.map(({ key }) => key)).toEqual(['/a', '/b', '/b', '/c', '/d'])
  })

  test('an acknowledged write survives a crash, and is sent after the restart', async () => {
    const world = new World()
    const [a, b] = [await world.start('a', batching), await world.start('b')]
    await put(a, '/a')
    await world.start('a', batching, await world.crash(a))
    expect(await world.until(() => b.store.get('/a') !== undefined)).toBeLessThan(1_000)
  })

  test('a deletion spares an element that arrives before its batch is sent', async () => {
    const world = new World()
    const [a, b] = [await world.start('a', batching), await world.start('b')]
    await put(b, '/k', 'old')
    await world.until(hasCaughtUp(a, b))
    await remove(a, '/k')
    await put(b, '/k', 'new')
    await world.clock.advance(6_000)
    expect([await contentOf(a.store), await contentOf(b.store)]).toEqual([{ '/k': 'new' }, { '/k': 'new' }])
  })
})

describe('a first sync', () => {
  test('never reports the removal of a key that was set, deleted and set again', async () => {
    const { world, a } = await withHistory(0)
    for (const write of [put, remove, put]) await write(a, '/k')
    const b = await world.start('b')
    a.replica.announce()
    await world.until(hasCaughtUp(b, a))
    expect(b.changes.map(({ value }) => text(value))).toEqual(['v'])
  })

  test('resumes after a crash, without any announcement', async () => {
    const { world, a, ids } = await withHistory(20)
    world.withheld.add(String(cidOfNode(ids[9] ?? '')))
    const b = await world.start('b')
    a.replica.announce()
    await world.clock.advance(10_000)
    expect([b.store.sequence, b.replica.isSynced]).toEqual([10, false])
    const restarted = await world.start('b', {}, await world.crash(b))
    expect(restarted.replica.isSynced).toBe(false)
    world.withheld.clear()
    await world.until(hasCaughtUp(restarted, a), 5_000)
    expect(await contentOf(restarted.store)).toEqual(await contentOf(a.store))
  })
})

describe('a node that nobody has', () => {
  test('blocks no later update if it is a head', async () => {
    const { world, a } = await withHistory(0)
    const b = await world.start('b')
    b.replica.receive(encodeBroadcast(['f'.repeat(64)]))
    expect([b.replica.isSynced, b.replica.hasHeard]).toEqual([false, false])
    await put(a, '/k')
    expect(await world.until(() => b.store.get('/k') !== undefined)).toBeLessThan(100)
    expect(await world.until(() => b.replica.isSynced)).toBeLessThanOrEqual(5_000)
  })

  test('is not linked by a local write, which still wins', async () => {
    const { world, a, ids } = await withHistory(3)
    world.withheld.add(String(cidOfNode(ids[0] ?? '')))
    const b = await world.start('b')
    a.replica.announce()
    await world.until(() => b.store.sequence === 2)
    await put(b, '/2', 'mine')
    const own = (await nodesOf(b)).find(({ id }) => !ids.includes(id))
    expect(own).toMatchObject({ links: [], delta: { priority: 4 } })
    expect([text(b.store.get('/2')), b.replica.isSynced]).toEqual(['mine', false])
    await b.store.markClean()
    expect(b.replica.isSynced).toBe(true)
  })
})

test('a late replica becomes synced under writes that never leave the network idle, but not before it has the history', async () => {
  const { world, a } = await withHistory(200)
  const b = await world.start('b')
  world.delayMs = [80, 80]
  let written = 0
  for (; written < 500 && !(b.replica.hasHeard && b.replica.isSynced); written++)
    await put(a, `/steady ${written}`).then(() => world.clock.advance(20))
  expect(written).toBeLessThan(500)
  expect(b.store.sequence).toBeGreaterThanOrEqual(200 + written - 10)
})

test('a stream of heads that is faster than the network is merged while it lasts', async () => {
  const { world, a } = await withHistory(0)
  const b = await world.start('b')
  world.delayMs = [300, 300]
  for (let i = 0; i < 900; i++) await put(a, `/${i}`).then(() => world.clock.advance(1))
  expect(b.store.sequence).toBeGreaterThan(50)
})

test('bytes that do not match the CID are not merged', async () => {
  const { a, ids } = await withHistory(2)
  const store = await CrdtStore.open(newLevel())
  const fetch = vi.fn(async () => (await a.store.dag.get(ids[0] ?? '')) ?? new Uint8Array())
  const { clock } = new World()
  const replica = new MerkleCrdt({ store, clock, transport: { broadcast: vi.fn(), fetch } })
  replica.receive(a.replica.announcement)
  await clock.advance(10_000)
  expect([fetch.mock.calls.length, store.sequence, replica.hasHeard]).toEqual([1, 0, false])
})

test('a store that is marked dirty fetches its corrupt and absent nodes again', async () => {
  const { world, a, ids } = await withHistory(5)
  const b = await world.start('b')
  a.replica.announce()
  await world.until(hasCaughtUp(b, a))
  await b.store.markDirty()
  const disk = await world.crash(b)
  await disk.put(`n${ids[1]}`, bytes('corrupt'))
  await disk.del(`n${ids[3]}`)
  const repaired = await world.start('b', {}, disk)
  await world.until(() => !repaired.store.isMarkedDirty && repaired.replica.isSynced)
  expect(await nodesOf(repaired)).toEqual(await nodesOf(a))
  expect(repaired.store.dag.state.heads).toEqual([ids[4]])
})

test("the graph has go-ds-crdt's labels", async () => {
  const { a, ids } = await withHistory(2)
  const [first, second] = ids.map((id) => String(cidOfNode(id)))
  const graph = (await Array.fromAsync(dotOf(a.store.dag))).join('')
  expect(graph).toContain(`digraph CRDTDAG {\nsubgraph heads {\n${second}\n}\n`)
  expect(graph).toContain(`${second} [label="2 | ${second?.slice(-4)}: +1 -0"]\n${second} -> {${first} }\n`)
})
