import type { AddOptions, AddSource, UploadPart } from '@cluster/interface'
import { DagIpfs } from '@cluster/replica/harness'
import { pause } from '@cluster/runtime'
import { addOptions, collect, file, upload } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { contentOf, type Dag, dagOf, inMib, MIB } from '../../support/large-dags.ts'
import { PEERS, World } from '../../support/world.ts'

const [A, B, C] = PEERS
const ONE = { replicationFactorMin: 1, replicationFactorMax: 1 }
const old = await dagOf(contentOf('old', 12 * MIB))
const changed = await dagOf(Buffer.concat([Buffer.from('!'), old.data.subarray(1)]))
const doubled = await dagOf(Buffer.concat([old.data, contentOf('more', 12 * MIB)]))

let world: World
let nodes: DagIpfs[]
afterEach(() => world.stop())

/** Starts one peer for each disk, whose size is in MiB. */
async function start(...disks: number[]): Promise<void> {
  world = await World.start(disks.length)
  nodes = disks.map((mib, i) => {
    const node = new DagIpfs(world.peer(i).ipfs)
    Object.assign(node.fake, {
      repoStat: async () => ({ repoSize: BigInt(node.bytes), storageMax: 10n ** 12n }),
      freeBytes: async () => BigInt(mib * MIB - node.bytes),
    })
    return node
  })
  await measured()
}
const measured = () => world.clock.advance(30_000)
const stored = () => nodes.map(({ bytes }) => inMib(bytes))

const adding = (options: Partial<AddOptions>, ...sources: AddSource[]) =>
  collect(world.first.cluster.add(upload(...sources), addOptions({ ...ONE, ...options })))
const plain = ({ data }: Pick<Dag, 'data'>, options: Partial<AddOptions> = {}) =>
  world.run(adding({ sizeHint: data.length, ...options }, file('file', data)))

async function incremental(dag: Dag, options: Partial<AddOptions> = {}, stopsAt = Infinity) {
  const { cluster } = world.first
  const refs = dag.blocks.map(({ cid, data }) => ({ cid, size: data.length }))
  const missing = await cluster.missingBlocks(refs)
  async function* parts(): AsyncGenerator<UploadPart> {
    yield { type: 'start', key: 'key', sample: refs.slice(0, 16) }
    for (const [i, block] of dag.blocks.entries()) {
      if (i === stopsAt) return await pause(world.clock, 1_000)
      const isSent = block.cid === dag.root || missing.includes(block.cid)
      yield isSent ? { type: 'block', ...block } : { type: 'skipped', bytes: block.data.length }
    }
    yield { type: 'end', roots: [dag.root] }
  }
  return world.run(collect(cluster.addBlocks(parts(), addOptions({ ...ONE, sizeHint: dag.data.length, ...options }))))
}

it('the overview has no room for what an upload has just taken', async () => {
  await start(16)
  const largest = async () => Number((await world.run(world.first.cluster.overview())).largestPinBytes)
  const before = await largest()
  await plain(old)
  expect(inMib(before - (await largest()))).toBe(12)
  await measured()
  expect(inMib(before - (await largest()))).toBe(12)
})

describe.each([
  ['a plain', plain],
  ['an incremental', incremental],
])('%s upload', (_, add) => {
  it('of unchanged content or a new version stays with its blocks, even without room for a second copy', async () => {
    await start(40, 16)
    await add(old, { userAllocations: [B] })
    await measured()
    for (const dag of [old, changed]) {
      await add(dag)
      expect([world.first.state.pins.get(dag.root)?.allocations, stored()]).toEqual([[B], [0, 12]])
    }
  })

  it.each([
    [[B], [A]],
    [
      [B, C],
      [A, C],
    ],
  ])('goes elsewhere if its changes do not fit beside its blocks (%#)', async (holders, expected) => {
    await start(400, 16, 60)
    const factors = { replicationFactorMin: holders.length, replicationFactorMax: holders.length }
    await add(old, { ...factors, userAllocations: holders })
    const outputs = await add(doubled, factors)
    const allocations = world.first.state.pins.get(doubled.root)?.allocations
    expect(new Set(allocations)).toEqual(new Set(expected))
    if (add === plain) expect(outputs).toMatchObject([{ allocations }])
    expect(stored().slice(0, 2)).toEqual([24, 12])
  })

  it.each([
    ['disk', { freeBytes: async () => 0n }],
    ['StorageMax', { repoStat: async () => ({ repoSize: 1n, storageMax: 1n }) }],
  ])('stays on a peer with a full %s only if it is unchanged', async (_, limit) => {
    await start(40, 40)
    await add(old, { userAllocations: [B] })
    Object.assign(world.peer(1).ipfs, limit)
    await world.clock.advance(90_000)
    for (const dag of [old, changed]) await add(dag)
    expect([old, changed].map(({ root }) => world.first.state.pins.get(root)?.allocations)).toEqual([[B], [A]])
  })

  it('does without an optional replica on a holder that it has outgrown', async () => {
    await start(40, 16)
    for (const dag of [old, doubled]) await add(dag, { replicationFactorMax: 2 })
    expect(world.first.state.pins.get(doubled.root)?.allocations).toEqual([A])
  })

  it('that is larger than the peer only before deduplication is stored', async () => {
    await start(20)
    await add(await dagOf(Buffer.concat([old.data, old.data, Buffer.alloc(4 * MIB)])))
    expect(stored()).toEqual([12])
  })

  it('that is larger than the peer fails before a block is stored', async () => {
    await start(20)
    await expect(add(doubled, { distinctSize: 24 * MIB })).rejects.toThrow(
      'no space for this upload of at least 25.2 MB: IPFS has 21 MB left',
    )
    expect(nodes[0]?.putBytes).toBe(0)
  })
})

it.each<[string, Partial<AddOptions>, () => AddSource[]]>([
  ['a small file', {}, () => [file('file', 'small')]],
  ['a directory', {}, () => [file('d/a', 'small'), file('d/b', old.data)]],
  ['shards', { shard: true, shardSize: BigInt(5 * MIB) }, () => [file('file', old.data)]],
])('adding %s again moves nothing, and names the same peers', async (_, options, sources) => {
  await start(400, 40)
  const first = await world.run(adding({ ...options, userAllocations: [B] }, ...sources()))
  expect(await world.run(adding({ ...options, sizeHint: 13 * MIB }, ...sources()))).toEqual(first)
  expect(nodes.map(({ putBytes }) => inMib(putBytes))).toEqual([0, stored()[1]])
})

it('files that only start with the same zeros do not gather on one peer', async () => {
  await start(400, 40)
  const image = (seed: string) => ({ data: Buffer.concat([Buffer.alloc(9 * MIB), contentOf(seed, 100)]) })
  await plain(image('a'), { userAllocations: [B] })
  expect(await plain(image('b'))).toMatchObject([{ allocations: [A] }])
})

it('prefers the peers that have the blocks only within the failure domains', async () => {
  world = await World.start(4, {}, [], { regions: ['eu', 'eu', 'eu', 'us'] })
  const twice = { replicationFactorMin: 2, replicationFactorMax: 2 }
  await adding({ ...twice, userAllocations: [A, B] }, file('file', 'small'))
  const [again] = await adding(twice, file('file', 'small'))
  expect(again?.allocations).toEqual([expect.toBeOneOf([A, B]), PEERS[3]])
})

it.each([
  ['continues where it was', [], [0, 12]],
  ['on another peer frees the blocks of the first attempt', [A], [12, 0]],
])('a resumed upload %s', async (_, userAllocations, expected) => {
  await start(400, 40)
  await expect(incremental(old, { userAllocations: [B] }, 40)).rejects.toThrow('cut short')
  await measured()
  await incremental(old, { userAllocations })
  await world.run(world.first.cluster.repoGc())
  expect(stored()).toEqual(expected)
})

describe('an upload of unknown size that does not fit', () => {
  const tooLarge = () => plain(doubled, { sizeHint: undefined })

  it('says how much the peer has taken, and leaves nothing, each time', async () => {
    await start(20)
    for (const _ of [1, 2]) {
      await expect(tooLarge()).rejects.toThrow('no space for 8.4 MB of this upload, after taking 16.8 MB of it')
      await world.clock.advance(2_000)
      expect(stored()).toEqual([0])
    }
  })

  it.each([0, 13_000])('does not take a smaller one with it if a collection takes %i ms', async (gcMs) => {
    await start(20)
    const { ipfs } = world.first
    const repoGc = ipfs.repoGc.bind(ipfs)
    ipfs.repoGc = async function* (options) {
      await pause(world.clock, gcMs)
      yield* repoGc(options)
    }
    async function* paused(data: Uint8Array, at: number, ms: number) {
      yield data.subarray(0, at)
      await pause(world.clock, ms)
      yield data.subarray(at)
    }
    const large = adding({}, { type: 'file', path: 'large', content: paused(doubled.data, 17 * MIB, 8_000) })
    const small = adding({}, { type: 'file', path: 'small', content: paused(contentOf('small', 5 * MIB), 0, 4_000) })
    const outcomes = await world.run(Promise.allSettled([large, small]))
    expect(outcomes).toMatchObject([{ reason: { code: 'PEER_FULL' } }, { status: 'fulfilled' }])
    expect(stored()).toEqual([5])
  })
})

it('a forced collection frees a paused upload only after minutes of silence', async () => {
  await start(40)
  const resumed = Promise.withResolvers<void>()
  async function* content() {
    yield old.data
    await resumed.promise
  }
  const paused = adding({}, { type: 'file', path: 'file', content: content() })
  for (const expected of [12, 0]) {
    await world.clock.advance(200_000)
    await world.run(world.first.cluster.repoGc({ isForced: true }))
    expect(stored()).toEqual([expected])
  }
  resumed.resolve()
  await expect(paused).rejects.toThrow('collected garbage during the upload')
})

describe('garbage is collected', () => {
  it('after a restart if an upload needs its room', async () => {
    await start(20)
    nodes[0]?.stored.set('garbage', new Uint8Array(15 * MIB))
    await measured()
    await plain(old)
    expect(stored()).toEqual([12])
  })

  it('beside a paused upload, which holds up no other and then succeeds', async () => {
    await start(20)
    const resumed = Promise.withResolvers<void>()
    async function* content() {
      yield old.data.subarray(0, 9 * MIB)
      await resumed.promise
      yield old.data.subarray(9 * MIB)
    }
    const paused = adding({}, { type: 'file', path: 'file', content: content() })
    await world.clock.advance(120_000)
    nodes[0]?.stored.set('garbage', new Uint8Array(11 * MIB))
    await measured()
    const startedAt = world.clock.monotonic()
    await world.run(adding({ replicationFactorMin: -1, replicationFactorMax: -1 }, file('small', 'small')))
    expect(world.clock.monotonic() - startedAt).toBeLessThan(5_000)
    expect(stored()).toEqual([9])
    resumed.resolve()
    expect(await world.run(paused)).toMatchObject([{ cid: old.root }])
    expect(stored()).toEqual([12])
  })

  it('by a full peer only once it has left some itself', async () => {
    await start(20)
    await plain(old)
    await plain({ data: contentOf('unpinned', 2 * MIB) }, { noPin: true })
    const { ipfs, cluster } = world.first
    Object.assign(ipfs, { freeBytes: async () => 0n })
    await world.clock.advance(300_000)
    expect(stored()).toEqual([14])
    await cluster.unpin(old.root)
    await measured()
    expect(stored()).toEqual([0])
  })
})
