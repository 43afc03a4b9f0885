import { ClusterError, type PeerId, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { PEERS, World } from '../../support/world.ts'

const [a, b] = [cidOf('a'), cidOf('b')]
const [first, second, third] = PEERS
let world: World
afterEach(() => world.stop())

const on = (...peers: string[]) => ({
  replicationFactorMin: peers.length,
  replicationFactorMax: peers.length,
  userAllocations: peers,
})

/** Starts three peers. Only the third can fetch `a` until `release` is called. */
async function withOnlyReplica(options = {}): Promise<void> {
  world = await World.start(3)
  for (const index of [0, 1]) world.peer(index).ipfs.stuck.add(a)
  await world.first.cluster.pin(pinOf(a, options))
  await world.clock.advance(1_000)
}
const release = () => {
  for (const index of [0, 1]) world.peer(index).ipfs.release(a)
}
const holders = (cid: string) =>
  [...world.peers.values()].filter(({ ipfs }) => ipfs.pinned.has(cid)).map(({ id }) => id)

/** Runs a command in the background. */
function start<T>(command: (options: { signal: AbortSignal }) => AsyncIterable<readonly T[]>) {
  const control = new AbortController()
  const run = {
    seen: [] as T[],
    outcome: 'running' as unknown,
    interrupt: () => control.abort(),
  }
  const read = async () => {
    for await (const items of command({ signal: control.signal })) run.seen.push(...items)
  }
  read().then(
    () => Object.assign(run, { outcome: 'done' }),
    (err: unknown) => Object.assign(run, { outcome: err }),
  )
  return run
}
const remove = (peer: PeerId, how = {}, through = 0) =>
  start((options) => world.peer(through).cluster.peerRemoval(peer, { ...how, ...options }))
const drain = (peer: PeerId, through = 0) => start((options) => world.peer(through).cluster.peerDrain(peer, options))

describe.each([
  ['factor 1', on(third)],
  ['factor -1', {}],
])('the only replica of a pin with %s', (_, options) => {
  it.each([
    ['drain', drain, drain],
    ['drain, then removal', drain, remove],
    ['removal', remove, remove],
  ])('blocks an interrupted and repeated %s', async (_, before, again) => {
    await withOnlyReplica(options)
    const interrupted = before(third)
    await world.clock.advance(5_000)
    interrupted.interrupt()
    const repeated = again(third)
    await world.clock.advance(60_000)
    expect(repeated.outcome).toBe('running')
    expect(repeated.seen.at(-1)).toMatchObject({ pending: 1 })
    expect([world.members, holders(a)]).toEqual([[first, second, third], [third]])
    release()
    await world.clock.advance(10_000)
    expect(repeated.outcome).toBe('done')
    expect(holders(a).some((peer) => peer !== third)).toBe(true)
  })

  it('is reported before a forced removal', async () => {
    await withOnlyReplica(options)
    const removal = remove(third, { isForced: true })
    await world.clock.advance(10_000)
    expect(removal.seen[0]).toMatchObject({ isRemoved: false, lastReplicas: { count: 1, examples: [{ cid: a }] } })
    expect([removal.outcome, world.members]).toEqual(['done', [first, second]])
  })

  it('is reported when its dead peer is removed by force, even after the pin was reallocated', async () => {
    await withOnlyReplica(options)
    await world.first.cluster.pin(pinOf(b, on(first, third)))
    await world.clock.advance(1_000)
    world.crash(2)
    await world.clock.advance(300_000)
    await expect(world.run(world.first.cluster.peerRemove(third))).rejects.toMatchObject({ data: { cids: [a] } })
    const removal = remove(third, { isForced: true })
    await world.clock.advance(10_000)
    expect(removal.seen[0]).toMatchObject({ lastReplicas: { count: 1, examples: [{ cid: a }] } })
    expect(removal.outcome).toBe('done')
  })

  it('makes the peer unsafe to stop and to wipe', async () => {
    await withOnlyReplica(options)
    const refused = { isSafe: false, pins: { count: 1, examples: [{ cid: a }] } }
    expect(await world.run(world.first.cluster.peerCheck(third))).toMatchObject({ stop: refused, wipe: refused })
  })

  it('prevents its peer from leaving on shutdown, and the peer stays active', async () => {
    await withOnlyReplica(options)
    const control = new AbortController()
    world.clock.schedule(10_000, () => control.abort())
    await expect(world.run(world.peer(2).cluster.leave({ signal: control.signal }))).rejects.toThrow(
      'have not confirmed 1 of its pins',
    )
    expect([world.members, world.first.cluster.adminStates()]).toEqual([[first, second, third], []])
  })
})

it('a drain waits for a peer whose IPFS is down, if the only other replica is on a leaving peer', async () => {
  world = await World.start(3)
  world.first.ipfs.stuck.add(a)
  await world.first.cluster.pin(pinOf(a, on(second, third)))
  await world.clock.advance(1_000)
  // Both holders lose their allocation, and retain their replicas until the first peer has fetched the pin.
  await world.first.cluster.pin({ ...pinOf(a, on(first)), allocations: [first] })
  const removal = remove(second)
  await world.clock.advance(1_000)
  world.peer(2).ipfs.away = true
  await world.clock.advance(30_000)
  expect([world.first.state.pins.get(a)?.allocations, holders(a)]).toEqual([[first], [second, third]])

  const draining = drain(third)
  await world.clock.advance(60_000)
  expect([draining.outcome, draining.seen.at(-1)?.pending, removal.outcome]).toEqual(['running', 1, 'running'])
  release()
  await world.clock.advance(30_000)
  expect([draining.outcome, removal.outcome]).toEqual(['done', 'done'])
  expect(holders(a)).toContain(first)
})

describe('a removal', () => {
  it('completes after an interruption, even if the peer that got the request is gone', async () => {
    world = await World.start(4)
    for (const index of [0, 1, 3]) world.peer(index).ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a, on(second, third)))
    await world.first.cluster.pin(pinOf(b, on(third)))
    const removal = remove(third)
    await world.clock.advance(5_000)
    removal.interrupt()
    world.crash(0)
    for (const index of [1, 3]) world.peer(index).ipfs.release(a)
    await world.clock.advance(300_000)
    expect(world.members).not.toContain(third)
    expect(holders(a)).toEqual(expect.arrayContaining([second, PEERS[3]]))
  })

  it('stops new pins and uploads to the peer', async () => {
    await withOnlyReplica(on(third))
    remove(third)
    await world.clock.advance(1_000)
    for (let n = 0; n < 20; n++) {
      const pin = await world.peer(1).cluster.pin(pinOf(cidOf(`new ${n}`), { ...on(third) }))
      expect(pin.allocations).not.toContain(third)
    }
    const blocks = (async function* () {
      yield { cid: b, data: new Uint8Array(1) }
    })()
    await expect(world.peer(2).local.blockStream(blocks, { from: first })).rejects.toThrow('is leaving')
  })

  it('waits for a replica that the peer retains from an earlier move', async () => {
    await withOnlyReplica(on(third))
    await world.first.cluster.pin({ ...pinOf(a, on(first)), allocations: [first] })
    const removal = remove(third)
    await world.clock.advance(60_000)
    expect([removal.outcome, holders(a)]).toEqual(['running', [third]])
  })

  it.each([0, 2])(
    'requested through peer %i waits for unpinned content that other peers still have to fetch',
    async (through) => {
      await withOnlyReplica(on(second))
      world.peer(2).ipfs.blocks.set(a, Uint8Array.of(1))
      const check = await world.run(world.peer(through).cluster.peerCheck(third))
      expect(check).toMatchObject({ stop: { isSafe: false }, wipe: { isSafe: false } })
      const removal = remove(third, {}, through)
      await world.clock.advance(60_000)
      expect([removal.outcome, removal.seen.at(-1)?.pending]).toEqual(['running', 1])
      release()
      await world.clock.advance(30_000)
      expect([removal.outcome, holders(a)]).toEqual(['done', [second]])
    },
  )

  it('is not considered safe for a peer that received the content after its pin attempt stalled', async () => {
    await withOnlyReplica(on(second))
    await world.clock.advance(30_000)
    world.peer(1).ipfs.blocks.set(a, Uint8Array.of(1))
    expect((await world.run(world.first.cluster.peerCheck(second))).wipe.isSafe).toBe(false)
  })

  it('of two peers concurrently does not let each rely on the other', async () => {
    world = await World.start(4)
    for (const index of [0, 1]) world.peer(index).ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a))
    await world.clock.advance(1_000)
    remove(third, {}, 2)
    remove(PEERS[3], {}, 3)
    await world.clock.advance(60_000)
    expect(world.members.filter((peer) => holders(a).includes(peer))).not.toEqual([])
  })

  it('does not trust a replica that IPFS has silently lost', async () => {
    world = await World.start(2)
    await world.first.cluster.pin(pinOf(a))
    await world.clock.advance(20_000)
    world.first.ipfs.pinned.delete(a)
    world.first.ipfs.stuck.add(a)
    const removal = remove(second, { allowsOneCopy: true })
    await world.clock.advance(60_000)
    expect([removal.outcome, world.members]).toEqual(['running', [first, second]])
  })

  it('does not remove a peer that dies in the meantime with the only replica', async () => {
    await withOnlyReplica(on(third))
    const removal = remove(third)
    await world.clock.advance(5_000)
    world.crash(2)
    await world.clock.advance(200_000)
    expect(world.members).toContain(third)
    expect(removal.seen.at(-1)).toMatchObject({ waitingFor: expect.stringContaining('cannot reach') })
  })

  it('waits if the quorum is lost after it has started', async () => {
    await withOnlyReplica()
    const removal = remove(third)
    await world.clock.advance(3_000)
    world.crash(1)
    release()
    await world.clock.advance(30_000)
    expect(removal.seen.at(-1)).toMatchObject({ isRemoved: false, waitingFor: expect.stringContaining('no quorum') })
    world.revive(1)
    await world.clock.advance(60_000)
    expect(removal.outcome).toBe('done')
  })

  it.each<[string, () => Promise<unknown>]>([
    ['a graceful removal', () => Array.fromAsync(world.first.cluster.peerRemoval(third))],
    ['a forced removal', () => Array.fromAsync(world.first.cluster.peerRemoval(third, { isForced: true }))],
    ['a removal through the Go API', () => world.first.cluster.peerRemove(third)],
    ['a leave', () => world.peer(2).cluster.leave({})],
  ])('rejects %s that would lose the quorum, and changes nothing', async (_, command) => {
    world = await World.start(3)
    await world.first.cluster.pin(pinOf(a, on(third)))
    world.crash(1)
    const refusal = { code: 'QUORUM_NEEDED', data: { peer: third, voters: 2, unreachable: [second] } }
    await expect(world.run(command())).rejects.toMatchObject(refusal)
    world.revive(1)
    await world.clock.advance(60_000)
    expect(world.members).toContain(third)
    expect(world.first.cluster.adminStates()).toEqual([])
    expect(await world.first.cluster.pinGet(a)).toMatchObject({ allocations: [third] })
  })

  it('does not resume after the leader has rejected it', async () => {
    world = await World.start(3)
    const refuse = () => Promise.reject(new ClusterError('QUORUM_NEEDED', { peer: third, voters: 2, unreachable: [] }))
    const refusals = [0, 2].map((index) =>
      vi.spyOn(world.peer(index).deps.peerSet, 'remove').mockImplementation(refuse),
    )
    const removal = Array.fromAsync(world.first.cluster.peerRemoval(third, { isForced: true }))
    await expect(world.run(removal)).rejects.toMatchObject({ code: 'QUORUM_NEEDED' })
    await world.clock.advance(1_000)
    for (const refusal of refusals) refusal.mockRestore()
    await world.clock.advance(60_000)
    expect(world.members).toContain(third)
    expect(world.first.cluster.adminStates()).toEqual([])
  })

  it('reports pins that fit nowhere else within seconds, and resumes when there is room', async () => {
    world = await World.start(2)
    await world.first.cluster.pin(pinOf(a, on(second)))
    const { repo } = world.first.ipfs
    world.first.ipfs.repo = { repoSize: 10n, storageMax: 10n }
    await world.clock.advance(60_000)
    const removal = remove(second)
    await world.clock.advance(3_000)
    expect(removal.seen.at(-1)?.stuck).toMatchObject({ count: 1, examples: [{ cid: a, why: /full/ }] })
    world.first.ipfs.repo = repo
    await world.clock.advance(60_000)
    expect([removal.outcome, world.first.ipfs.pinned.has(a)]).toEqual(['done', true])
  })

  it('reports within seconds which pins have no source, and names their holder', async () => {
    await withOnlyReplica(on(third))
    world.peer(2).ipfs.away = true
    const removal = remove(third)
    await world.clock.advance(10_000)
    expect(removal.seen.at(-1)?.stuck?.examples).toEqual([
      { cid: a, name: '', why: expect.stringContaining(`${third} confirms no replicas`) },
    ])
  })

  it('is cancelled by undraining the peer, and does not report success', async () => {
    await withOnlyReplica(on(third))
    const removal = remove(third)
    await world.clock.advance(5_000)
    await world.peer(1).cluster.peerUndrain(third)
    release()
    await world.clock.advance(60_000)
    expect([removal.outcome, world.members]).toMatchObject([{ code: 'CANCELLED' }, [first, second, third]])
  })

  it('is not repeated when the peer rejoins, even if a member missed its completion', async () => {
    world = await World.start(4)
    await world.first.cluster.pin(pinOf(a, on(third)))
    await world.clock.advance(1_000)
    await world.run(world.first.cluster.peerRemove(third))
    const stale = world.first.deps.adminStates
    await world.clock.advance(20_000)
    await world.run(world.first.cluster.peerAdd(third))
    stale.merge(['leave', 'drain'].map((what) => ({ peer: third, what, until: Number.MAX_SAFE_INTEGER, saidAt: 1 })))
    await world.clock.advance(60_000)
    expect([world.members.includes(third), world.first.cluster.adminStates()]).toEqual([true, []])
  })
})

describe('a peer check', () => {
  it('allows stopping while another replica is confirmed, and wiping only after a drain', async () => {
    world = await World.start(3)
    await world.first.cluster.pin(pinOf(a, on(second, third)))
    await world.clock.advance(1_000)
    const check = () => world.run(world.first.cluster.peerCheck(third))
    expect(await check()).toMatchObject({ stop: { isSafe: true, reasons: [] }, wipe: { isSafe: false } })
    drain(third)
    await world.clock.advance(10_000)
    expect(await check()).toMatchObject({ stop: { isSafe: true }, wipe: { isSafe: true } })
  })

  it('rejects both stopping and wiping if the quorum would be lost', async () => {
    world = await World.start(3)
    world.crash(1)
    const refused = { isSafe: false, reasons: [expect.stringContaining(`unreachable: ${second}`)] }
    expect(await world.run(world.first.cluster.peerCheck(third))).toMatchObject({ stop: refused, wipe: refused })
  })
})

describe('a removal that does not wait', () => {
  const warnedOf = (...removals: ReturnType<typeof remove>[]) =>
    removals
      .flatMap(({ seen }) => seen.flatMap(({ lastReplicas }) => lastReplicas?.examples ?? []))
      .map(({ cid }) => cid)

  it('warns when the other holder is removed at the same time', async () => {
    world = await World.start(4)
    for (const index of [0, 3]) world.peer(index).ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a, on(second, third)))
    await world.clock.advance(1_000)
    const removals = [remove(third, { isForced: true }), remove(second, { isForced: true }, 3)]
    await world.clock.advance(60_000)
    expect(removals.map(({ outcome }) => outcome)).toEqual(['done', 'done'])
    expect(warnedOf(...removals)).toContain(a)
  })

  it('warns about a pin that arrived after its first warning', async () => {
    world = await World.start(3)
    for (const index of [0, 1]) world.peer(index).ipfs.stuck.add(a)
    const progress = world.first.cluster.peerRemoval(third, { isForced: true })[Symbol.asyncIterator]()
    expect((await world.run(progress.next())).value).toMatchObject([{ lastReplicas: { count: 0 } }])
    await world.first.cluster.pin(pinOf(a, on(third)))
    await world.clock.advance(1_000)
    const rest = await world.run(Array.fromAsync({ [Symbol.asyncIterator]: () => progress }))
    expect(rest[0]).toMatchObject([{ isRemoved: false, lastReplicas: { count: 1, examples: [{ cid: a }] } }])
  })
})

it('a stopped peer is unsafe to wipe while a pin that it may have retained is under-replicated', async () => {
  world = await World.start(3)
  world.peer(1).ipfs.stuck.add(a)
  await world.first.cluster.pin(pinOf(a, on(first, second)))
  await world.clock.advance(1_000)
  world.crash(2)
  const { stop, wipe } = await world.run(world.first.cluster.peerCheck(third))
  expect([stop.isSafe, wipe.isSafe]).toEqual([true, false])
})

it.each([
  ['a check', () => world.first.cluster.peerCheck(PEERS[2])],
  ['a drain', () => Array.fromAsync(world.first.cluster.peerDrain(PEERS[2]))],
])('%s fails if the peer is removed just before its replicas are verified', async (_, command) => {
  world = await World.start(3)
  const { consensus } = world.first.deps
  vi.spyOn(consensus, 'readBarrier').mockImplementation(() => consensus.peers.remove(PEERS[2], {}))
  await expect(world.run<unknown>(command())).rejects.toMatchObject({ code: 'NOT_A_MEMBER' })
})

it('a reallocation does not make an old pin the newest of its name', async () => {
  world = await World.start(3)
  await world.first.cluster.pin(pinOf(a, { ...on(third), name: 'photos' }))
  await world.clock.advance(5_000)
  await world.first.cluster.pin(pinOf(b, { ...on(first), name: 'photos' }))
  await world.clock.advance(5_000)
  const removal = remove(third)
  await world.clock.advance(60_000)
  const timeOf = (cid: string) => world.first.state.pins.get(cid)?.timestamp ?? 0n
  expect(removal.outcome).toBe('done')
  expect(timeOf(a)).toBeLessThan(timeOf(b))
})
