import { ClusterError, type JobProgress } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { first, follow, MB, second, sizes, slowDown, start, store, third, world } from './moving.ts'

type Update = JobProgress & { pending?: number; left?: number }

const JOBS = {
  drain: () => world.first.cluster.peerDrain(second),
  removal: () => world.first.cluster.peerRemoval(second, { allowsOneCopy: true }),
  rebalance: () => world.first.cluster.rebalance(),
}

const stall = (cause: string, fix: string) => ({
  cause: expect.stringContaining(cause),
  fix: expect.stringContaining(fix),
})

/** Every job has to move pins from the second peer to the third. The first has them all, and coordinates. */
async function withPins(count = 6, size = MB): Promise<void> {
  await start(4)
  await world.run(Array.fromAsync(world.first.cluster.peerDrain(world.peer(3).id)))
  await store(count, size, [first, second])
}

describe.each(Object.entries<() => AsyncIterable<readonly Update[]>>(JOBS))('a %s', (_, job) => {
  async function after(ms: number) {
    const run = follow(job())
    await world.clock.advance(ms)
    return run
  }
  async function expectToFinish(run: { seen: Update[]; isDone: boolean }) {
    await world.clock.advance(90_000)
    expect([run.isDone, run.seen.at(-1)?.stall]).toEqual([true, undefined])
  }

  it('counts each pin as either completed or left', async () => {
    await withPins(12)
    slowDown(2)
    const run = await after(10_000)
    const total = run.seen[0]?.pending ?? run.seen[0]?.left
    expect(run.seen.at(-1)?.completed).toBe(0)
    world.peer(2).ipfs.heal()
    await expectToFinish(run)
    const sums = run.seen.flatMap(({ completed, pending, left = 0 }) =>
      completed === undefined ? [] : completed + (pending ?? left),
    )
    expect(new Set(sums)).toEqual(new Set([total]))
  })

  it('does not take a slow copy for a stall', async () => {
    await withPins()
    slowDown(2)
    expect((await after(60_000)).seen.flatMap((update) => update.stall ?? [])).toEqual([])
  })

  it('says that moves are paused', async () => {
    await withPins()
    await world.run(world.first.cluster.movesPause())
    const run = await after(3_000)
    for (const update of [run.seen[0], run.seen.at(-1)])
      expect(update?.stall).toEqual(stall('moves are paused', 'moves resume'))
    await world.first.cluster.movesResume()
    await expectToFinish(run)
  })

  it('says that it waits for the limit', async () => {
    await withPins(6, 100 * MB)
    await world.run(world.first.cluster.movesLimit(MB))
    const run = await after(15_000)
    expect(run.seen.at(-1)?.stall).toEqual(stall('the limit of 1 MB/s', 'moves limit'))
    await world.first.cluster.movesLimit(undefined)
    await expectToFinish(run)
  })

  it('names a target that goes down', async () => {
    await withPins()
    slowDown(2)
    const run = await after(3_000)
    world.crash(2)
    await world.clock.advance(30_000)
    expect(run.seen.at(-1)?.stall).toEqual(stall(`${third} confirms no replicas`, 'Start that peer'))
    world.revive(2)
    world.peer(2).ipfs.heal()
    await expectToFinish(run)
  })

  it('says that the target receives no blocks', async () => {
    await withPins()
    for (const cid of sizes.keys()) world.peer(2).ipfs.stuck.add(cid)
    const run = await after(45_000)
    expect(run.seen.at(-1)?.stall).toEqual(stall('receive no blocks', 'pin explain'))
    world.peer(2).ipfs.heal()
    await expectToFinish(run)
  })

  it('names a coordinator that cannot write the moves', async () => {
    await withPins()
    const failure = new ClusterError('DISK_FAILED', { file: 'log', why: 'EIO' })
    Object.assign(world.first.deps.consensus.conditionalWrites ?? {}, { logPin: () => Promise.reject(failure) })
    const run = await after(45_000)
    expect(run.seen.at(-1)?.stall).toEqual(stall(`the coordinator (${first})`, 'doctor'))
  })
})

it.each(['drain', 'removal'] as const)('a %s says that no peer has room', async (name) => {
  await withPins()
  world.peer(2).ipfs.repo = { repoSize: 10n, storageMax: 10n }
  await world.clock.advance(60_000)
  const { seen } = follow<Update>(JOBS[name]())
  await world.clock.advance(3_000)
  expect(seen.at(-1)?.stall).toEqual(stall('full', 'more space'))
})

it('a rebalance names a target that goes down before any pin has moved', async () => {
  await withPins()
  await world.run(world.first.cluster.movesPause())
  const { seen } = follow(world.first.cluster.rebalance())
  await world.clock.advance(3_000)
  world.crash(2)
  await world.first.cluster.movesResume()
  await world.clock.advance(20_000)
  expect(seen.at(-1)).toMatchObject({ moved: 0, stall: stall(`${third} confirms no replicas`, 'Start that peer') })
})

it('a rebalance says that its target has no room', async () => {
  await start(2)
  await store(6, MB, [first])
  for (const { ipfs } of world.peers.values()) ipfs.repo = { repoSize: 0n, storageMax: 500_000n }
  await world.clock.advance(60_000)
  const { seen } = follow(world.first.cluster.rebalance())
  await world.clock.advance(15_000)
  expect(seen.at(-1)?.stall).toEqual(stall(`${second} cannot accept it`, 'rebalance --stop'))
})

it('a removal that has begun says that the other voters lack a quorum', async () => {
  await withPins()
  slowDown(2)
  const run = follow(JOBS.removal())
  await world.clock.advance(3_000)
  for (const index of [2, 3]) world.crash(index)
  await world.clock.advance(15_000)
  expect(run.seen.at(-1)?.stall).toEqual(stall('quorum', 'continues by itself'))
  for (const index of [2, 3]) world.revive(index)
  world.peer(2).ipfs.heal()
  await world.clock.advance(90_000)
  expect(run.isDone).toBe(true)
})

it('a removal says that its final check waits for an upload', async () => {
  await withPins()
  const content = new TransformStream<Uint8Array, Uint8Array>()
  const writer = content.writable.getWriter()
  void writer.write(new Uint8Array(MB))
  const upload = Array.fromAsync(world.peer(1).cluster.add({ path: 'a', content: content.readable }))
  await world.clock.advance(1_000)
  const run = follow(JOBS.removal())
  await world.clock.advance(20_000)
  expect(run.seen.at(-1)?.stall).toEqual(stall('uploads to or through the peer must finish', 'stop adding content'))
  void writer.close()
  await world.run(upload)
  await world.clock.advance(90_000)
  expect(run.isDone).toBe(true)
})

describe.each(['drain', 'removal'] as const)('a %s', (name) => {
  it('names the peer whose remaining replica is unreadable', async () => {
    await start(2)
    const [cid = ''] = await store(1, MB, [first, second], 1)
    world.first.ipfs.lost.add(cid)
    const { seen } = follow<Update>(JOBS[name]())
    await world.clock.advance(60_000)
    expect(seen.at(-1)?.stall).toEqual(stall(`${first} has a damaged replica`, 'pin explain'))
  })

  it('names the peer that it waits for while repairs are held', async () => {
    await start(6)
    await store(1, MB, [second, third])
    for (const index of [2, 3, 4]) world.peer(index).ipfs.away = true
    await world.clock.advance(400_000)
    expect(world.first.cluster.alerts()).toContainEqual(expect.objectContaining({ name: 'repairs_held' }))
    const run = follow<Update>(JOBS[name]())
    await world.clock.advance(60_000)
    expect(run.seen.at(-1)?.stall).toEqual(stall(`${third} confirms no replicas`, 'Start that peer'))
  })
})
