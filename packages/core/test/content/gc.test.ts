import { pinOf } from '@cluster/interface'
import { DagIpfs } from '@cluster/replica/harness'
import { addOptions, cidOf, collect, file, settle, upload } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
let world: World
afterEach(() => world.stop())

describe('garbage collection', () => {
  it('runs on one peer at a time, and reports failures per peer', async () => {
    world = await World.start(3)
    for (const { ipfs } of world.peers.values()) ipfs.garbage = [{ key: a, error: '' }]
    world.crash(1)
    const results = await world.first.cluster.repoGc()
    expect(results.map(({ peer, keys, error }) => [peer, keys.length, error === '']).sort()).toEqual(
      [
        [PEERS[0], 1, true],
        [PEERS[1], 0, false],
        [PEERS[2], 1, true],
      ].sort(),
    )
    expect(results.find(({ peer }) => peer === PEERS[1])?.peername).toBe('peer1')
  })

  it('reports each peer before and after its turn, and counts only the blocks that were removed', async () => {
    world = await World.start(2)
    const error = 'cannot remove a block'
    for (const { ipfs } of world.peers.values())
      ipfs.garbage = [
        { key: a, error: '' },
        { key: undefined, error },
      ]
    expect((await Array.fromAsync(world.first.cluster.repoGcWithProgress())).flat()).toMatchObject([
      { isDone: false, left: 2 },
      { isDone: true, left: 1, removed: 1, error },
      { isDone: false, left: 1 },
      { isDone: true, left: 0, removed: 1, error },
    ])
  })

  it('lists at most 50,000 blocks per peer and counts the rest, to keep the reply small', async () => {
    world = await World.start(2)
    const fault = { key: undefined, error: 'cannot remove a block' }
    for (const { ipfs } of world.peers.values())
      ipfs.garbage = [...Array.from({ length: 50_002 }, () => ({ key: a, error: '' })), fault]
    for (const { keys, more, error } of await world.first.cluster.repoGc())
      expect([keys.length, more, error]).toEqual([50_000, 3, fault.error])
  })

  it('reports by how much each repository has shrunk', async () => {
    world = await World.start(2)
    world.peer(1).ipfs.repoGc = async function* () {
      this.repo = { ...this.repo, repoSize: this.repo.repoSize - 300n }
      yield { key: a, error: '' }
    }
    expect(await world.first.cluster.repoGc()).toMatchObject([{ freedBytes: 0 }, { freedBytes: 300 }])
  })

  it('reports the space on the disk instead, where the files of a node shrink later', async () => {
    world = await World.start(2)
    world.peer(1).ipfs.repoGc = async function* (options) {
      this.repo = { ...this.repo, repoSize: this.repo.repoSize - 300n }
      yield { key: a, error: '' }
      options?.onSpace?.({ freedBytes: 100, unusedBytes: 200 })
    }
    expect((await world.first.cluster.repoGc())[1]).toMatchObject({ freedBytes: 100, unusedBytes: 200 })
  })

  it('blocks pinning while it runs', async () => {
    world = await World.start(1)
    const { cluster, ipfs } = world.first
    const collected = Promise.withResolvers<void>()
    ipfs.repoGc = async function* () {
      this.journal.push('gc')
      await collected.promise
      yield { key: a, error: '' }
    }
    const collecting = cluster.repoGc({ local: true })
    await settle()
    await cluster.pin(pinOf(a))
    await settle()
    collected.resolve()
    await collecting
    await settle()
    expect(ipfs.journal.filter((call) => !call.includes('ended'))).toEqual(['gc', `pin ${a}`])
    expect(ipfs.pinned.has(a)).toBe(true)
  })
})

describe.each([
  ['the contacted peer', 0],
  ['another peer', 1],
])('garbage collection on %s', (_, index) => {
  const start = async (options = {}) => {
    world = await World.start(2, {}, [], options)
    const node = new DagIpfs(world.peer(index).ipfs)
    new DagIpfs(world.peer(1 - index).ipfs)
    await world.clock.advance(1_000)
    return node
  }
  const collectAtOnce = async () => {
    const collecting = world.peer(index).cluster.repoGc({ local: true })
    expect(await Promise.race([collecting, world.clock.advance(100)])).toMatchObject([{ error: '' }])
  }
  const add = async (sources = upload(file('one', 'one'))) =>
    (await collect(world.first.cluster.add(sources, addOptions({ wrap: true })))).at(-1)?.cid ?? ''

  it('does not wait for a paused upload, and keeps its blocks', async () => {
    const node = await start()
    const resumed = Promise.withResolvers<void>()
    async function* sources() {
      yield file('one', 'one')
      await resumed.promise
      yield file('two', 'two')
    }
    const adding = add(sources())
    await world.clock.advance(90_000)
    expect(node.bytes).toBeGreaterThan(0)
    await collectAtOnce()
    resumed.resolve()
    expect(node.has(await world.run(adding))).toBe(true)
  })

  it('does not wait for the commit of an upload, and keeps its blocks', async () => {
    const node = await start()
    const committed = Promise.withResolvers<void>()
    world.beforeRetry = () => committed.promise
    const adding = add()
    await world.clock.advance(30_000)
    await collectAtOnce()
    committed.resolve()
    expect(node.has(await world.run(adding))).toBe(true)
  })

  it('frees an upload that has just been unpinned', async () => {
    const node = await start()
    await world.first.cluster.unpin(await add())
    await collectAtOnce()
    expect(node.bytes).toBe(0)
  })

  it('does not wait after a restart', async () => {
    await start({ isRestart: true })
    await collectAtOnce()
  })
})

describe('garbage collection with pins still in flight', () => {
  it.each(['a download', 'the leader'])('lets pins and uploads go on while it waits for %s', async (awaited) => {
    world = await World.start(1)
    const { cluster, ipfs, deps } = world.first
    const leader = Promise.withResolvers<void>()
    if (awaited === 'the leader') vi.spyOn(deps.policy, 'catchUp').mockReturnValueOnce(leader.promise)
    else ipfs.stuck.add(a)
    await cluster.pin(pinOf(a))
    await world.clock.advance(1_000)
    const collecting = cluster.repoGc({ local: true })
    await settle()
    await collect(cluster.add(upload(file('one', 'one')), addOptions()))
    await world.clock.advance(100)
    expect([...ipfs.pinned.keys()].filter((cid) => cid !== a && world.first.state.pins.has(cid))).toHaveLength(1)
    expect(ipfs.journal).not.toContain('gc')
    leader.resolve()
    ipfs.release(a)
    expect(await collecting).toMatchObject([{ error: '' }])
  })

  it('collects nothing without a leader, since a pin for local blocks may be in flight', async () => {
    world = await World.start(1)
    const { cluster, ipfs } = world.first
    world.hasLeader = false
    expect(await cluster.repoGc({ local: true })).toMatchObject([
      { keys: [], error: expect.stringContaining('cannot catch up with the latest pins') },
    ])
    expect(ipfs.journal).toEqual([])
  })
})
