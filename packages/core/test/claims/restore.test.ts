import { type Pin, PinType, pinOf, type RestoreOptions } from '@cluster/interface'
import { needsOf, withNeeds } from '@cluster/pinset'
import { compareCids } from '@cluster/pinset/harness'
import { withTrailer } from '@cluster/runtime/backup'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { PEERS, type Peer, World } from '../support/world.ts'

const [a, b, c, d] = [cidOf('a'), cidOf('b'), cidOf('c'), cidOf('d')]
const HOUR = 3_600_000_000_000n
let world: World
afterEach(() => world.stop())

const backupOf = async ({ cluster }: Peer): Promise<string> => (await Array.fromAsync(cluster.backup())).join('')

async function* bytesOf(text: string) {
  yield Buffer.from(text)
}

const restore = async ({ cluster }: Peer, backup: string, options: RestoreOptions = {}) =>
  (await Array.fromAsync(cluster.restore(bytesOf(backup), options)))
    .flat()
    .map(({ cid, change, what, error }) => [cid, change, what || error])
    .sort()

const pinsOf = async ({ state }: Peer): Promise<readonly Pin[]> => (await Array.fromAsync(state.list())).flat()

it('a backup contains all pins with their options, and its log index', async () => {
  world = await World.start(2)
  const { cluster, state } = world.first
  const options = { name: 'ü "x"', metadata: { __proto__x: 'y' }, replicationFactorMin: 1, replicationFactorMax: 2 }
  await cluster.pin(pinOf(a, { ...options, expireAt: BigInt(world.clock.now()) * 1_000_000n + HOUR }))
  await cluster.pin(pinOf(b, { mode: 'direct' }))
  const lines = (await backupOf(world.first)).trimEnd().split('\n')
  expect(lines).toHaveLength(3)
  expect(JSON.parse(lines.at(-1) ?? '')).toEqual({
    backup: {
      format: 1,
      cluster: 'c1',
      index: state.appliedIndex(),
      pins: 2,
      time: new Date(world.clock.now()).toISOString(),
      sha256: expect.stringMatching(/^[0-9a-f]{64}$/),
    },
  })
  const before = await pinsOf(world.first)
  for (const cid of [a, b]) await cluster.unpin(cid)
  await restore(world.first, `${lines.join('\n')}\n`)
  expect(await pinsOf(world.first)).toEqual(before)
})

describe('restoring', () => {
  it('adds and completes pins, and keeps or removes those that are not in the backup', async () => {
    world = await World.start(1)
    const { cluster } = world.first
    for (const cid of [a, b, c]) await cluster.pin(pinOf(cid, { name: 'old' }))
    const backup = await backupOf(world.first)
    await cluster.unpin(a)
    await cluster.pin(pinOf(b))
    await cluster.pin(pinOf(d))
    const added = [a, 'add', '']
    const changed = [b, 'change', 'name']
    const before = await pinsOf(world.first)
    expect(await restore(world.first, backup, { isDryRun: true, removesOthers: true })).toEqual(
      [added, changed, [d, 'remove', '']].sort(),
    )
    expect(await pinsOf(world.first)).toEqual(before)
    expect(await restore(world.first, backup)).toEqual([added, changed, [d, 'keep', '']].sort())
    expect((await cluster.pinGet(b)).name).toBe('old')
    expect(await restore(world.first, backup, { removesOthers: true })).toEqual([[d, 'remove', '']])
    expect(await restore(world.first, backup, { removesOthers: true })).toEqual([])
    expect(world.first.logger.lines.at(-1)?.text).toBe('pinset: restored from a backup')
  })

  it('removes nothing if lines of the backup are missing', async () => {
    world = await World.start(1)
    for (let n = 0; n < 300; n++) await world.first.cluster.pin(pinOf(cidOf(`pin ${n}`)))
    const damaged = (await backupOf(world.first)).split('\n').toSpliced(20, 200).join('\n')
    await expect(restore(world.first, damaged, { removesOthers: true })).rejects.toThrow('checksum')
    expect(world.first.state.count).toBe(300)
  })

  it('removes pins only after all additions', async () => {
    world = await World.start(1)
    const { cluster } = world.first
    const cids = Array.from({ length: 200 }, (_, n) => cidOf(`pin ${n}`))
    for (const cid of cids.slice(0, 100)) await cluster.pin(pinOf(cid))
    const backup = await backupOf(world.first)
    for (const cid of cids.slice(0, 100)) await cluster.unpin(cid)
    for (const cid of cids.slice(100)) await cluster.pin(pinOf(cid))
    const done = (await Array.fromAsync(cluster.restore(bytesOf(backup), { removesOthers: true }))).flat()
    expect(done.map(({ change }) => change)).toEqual(cids.map((_, n) => (n < 100 ? 'add' : 'remove')))
    expect((await pinsOf(world.first)).map(({ cid }) => cid).sort()).toEqual(cids.slice(0, 100).sort())
  })

  it('allocates pins from another cluster to the peers of this one', async () => {
    world = await World.start(3)
    const factors = { replicationFactorMin: 2, replicationFactorMax: 2 }
    await world.first.cluster.pin(pinOf(a, factors))
    const pin = await world.first.cluster.pinGet(a)
    world.first.state.pin({ ...pin, allocations: [PEERS[3]] })
    const backup = await backupOf(world.first)
    await world.first.cluster.unpin(a)
    await world.clock.advance(5_000)
    expect(await restore(world.first, backup)).toEqual([[a, 'add', '']])
    const { allocations, timestamp } = await world.first.cluster.pinGet(a)
    expect(allocations.filter((peer) => world.members.includes(peer))).toHaveLength(2)
    expect(timestamp).toBe(pin.timestamp)
  })

  it('leaves a recursive pin recursive, and skips expired pins', async () => {
    world = await World.start(1)
    const { cluster } = world.first
    await cluster.pin(pinOf(a, { mode: 'direct' }))
    await cluster.pin(pinOf(b, { name: 'b' }))
    await cluster.pin(pinOf(c, { expireAt: BigInt(world.clock.now()) * 1_000_000n + HOUR }))
    const backup = await backupOf(world.first)
    for (const cid of [a, b, c]) await cluster.unpin(cid)
    await cluster.pin(pinOf(a))
    world.setAheadMs = 2 * 3_600_000
    const done = await restore(world.first, backup)
    expect(done).toContainEqual([b, 'add', ''])
    expect(done).toContainEqual([a, 'keep', 'mode'])
    expect(done).toContainEqual([c, 'keep', 'expired'])
    expect(done).toHaveLength(3)
    await expect(cluster.pinGet(c)).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
  })

  it('restores sharded content with the parts its root needs, but no parts of an unfinished upload', async () => {
    world = await World.start(1)
    const { state, cluster } = world.first
    const part = { ...pinOf(b), type: PinType.shard, maxDepth: 1 }
    const unfinished = withNeeds({ ...part, cid: c }, undefined, { isRooted: false, adds: ['an-add'] })
    const dag = { ...pinOf(d), type: PinType.clusterDag, maxDepth: 0, reference: a }
    const root = { ...pinOf(a), type: PinType.meta, reference: d }
    const all = { replicationFactorMin: -1, replicationFactorMax: -1 }
    const pins = [withNeeds(part, undefined, { isRooted: true, adds: ['an-add'] }), unfinished, dag, root]
    state.pin(...pins.map((pin) => ({ ...pin, ...all })))
    const backup = await backupOf(world.first)
    state.unpin(a, b, c, d)
    expect(await restore(world.first, backup)).toEqual([a, b, d].map((cid) => [cid, 'add', '']).sort())
    expect(needsOf(await cluster.pinGet(b))).toEqual({ isRooted: true, adds: [] })
    expect(await restore(world.first, backup)).toEqual([])
  })

  it('changes nothing if the backup is truncated, unsorted, or sent to a peer in follower mode', async () => {
    world = await World.start(1, { followerMode: true })
    await expect(restore(world.first, '')).rejects.toMatchObject({ code: 'FOLLOWER_MODE' })
    await world.stop()
    world = await World.start(1)
    const lines = [a, b, c].sort(compareCids).map((cid) => `{"cid":"${cid}"}\n`)
    await expect(restore(world.first, lines.join(''))).rejects.toThrow(
      'the last line, which holds the checksum, is missing, or the file is compressed or not UTF-8',
    )
    expect(await pinsOf(world.first)).toEqual([])
    const unsorted = withTrailer(ReadableStream.from([...lines, ...lines]), { cluster: null, index: 0, time: '' })
    await expect(restore(world.first, (await Array.fromAsync(unsorted)).join(''))).rejects.toMatchObject({
      code: 'BAD_REQUEST',
    })
  })
})
