import { type AddedOutput, type AddOptions, PinType } from '@cluster/interface'
import { partsOf } from '@cluster/peer-kit'
import { addOptions, collect, file, pieces, settle, upload } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type Peer, World } from '../../support/world.ts'

let world: World
beforeEach(async () => {
  world = await World.start(2)
})
afterEach(() => world.stop())

const CHUNK = 1_000
const data = (chunks: number): Uint8Array =>
  Uint8Array.from({ length: chunks * CHUNK }, (_, i) => (i % CHUNK < 2 ? (i / CHUNK) >> (8 * (i % CHUNK)) : i))
/** Options for a sharded add in which each shard has room for exactly one chunk. */
const SHARDED = { shard: true, shardSize: 1_500n, chunker: `size-${CHUNK}`, rawLeaves: true }
const sharded = (chunks: number, peer: Peer = world.first, options: Partial<AddOptions> = {}): Promise<AddedOutput[]> =>
  collect(peer.cluster.add(upload(file('big', data(chunks))), addOptions({ ...SHARDED, ...options })))
const rootOf = (lines: readonly AddedOutput[]): string => lines.find(({ name }) => name === 'big')?.cid ?? ''

/**
 * Starts an upload that pauses as soon as `until` shards are pinned. It stays paused until the test resumes or aborts
 * it.
 */
async function halfway(chunks: number, until: number, peer: Peer = world.first) {
  const control = new AbortController()
  const gate = Promise.withResolvers<void>()
  const content = (async function* () {
    // Send an extra chunk, since a shard is pinned only when the next chunk is stored.
    const end = (until + 1) * CHUNK
    yield* pieces(data(chunks).subarray(0, end))
    await gate.promise
    yield* pieces(data(chunks).subarray(end))
  })()
  const lines = peer.cluster.add(upload({ type: 'file', path: 'big', content }), addOptions(SHARDED), control)
  const reached = Promise.withResolvers<void>()
  const done = (async () => {
    const said: AddedOutput[] = []
    for await (const line of lines) if (said.push(line) === until) reached.resolve()
    return said
  })()
  done.catch(reached.reject)
  await reached.promise
  return {
    finish: () => {
      gate.resolve()
      return done
    },
    cut: async () => {
      control.abort(new Error('cut'))
      gate.resolve()
      await expect(done).rejects.toThrow('cut')
    },
  }
}

/**
 * Checks that the root and all its shards are in the pinset. The last argument must be the peer that received the
 * upload, since the fake IPFS nodes do not exchange blocks.
 */
const expectComplete = async (root: string, shards: number, { deps, state }: Peer = world.first): Promise<void> => {
  const pin = state.pins.get(root)
  expect(pin?.type).toBe(PinType.meta)
  const all = await partsOf(deps, { reference: pin?.reference }, {})
  expect(all.filter((cid) => !state.pins.has(cid))).toEqual([])
  expect(all.filter((cid) => state.pins.get(cid)?.type === PinType.shard)).toHaveLength(shards)
}

describe('shards shared by an old and a new version', () => {
  it('stay pinned if the old version is unpinned during the add of the new one', async () => {
    const old = rootOf(await sharded(6))
    const next = await halfway(9, 4, world.peer(1))
    await world.first.cluster.unpin(old)
    const root = rootOf(await next.finish())
    await expectComplete(root, 9, world.peer(1))
    await world.peer(1).cluster.unpin(root)
    expect(world.first.state.count).toBe(0)
  })

  it('stay pinned if the old version expires during the add', async () => {
    const expireAt = BigInt(world.clock.now() + 60_000) * 1_000_000n
    const old = rootOf(await sharded(6, world.first, { expireAt }))
    // Copy the blocks to the second peer too. Either peer may unpin the expired root, and has to read its cluster DAG
    // for that.
    for (const [cid, block] of world.first.ipfs.blocks) world.peer(1).ipfs.blocks.set(cid, block)
    const next = await halfway(9, 4)
    await world.clock.advance(600_000)
    await settle()
    expect(world.first.state.pins.has(old)).toBe(false)
    await expectComplete(rootOf(await next.finish()), 9)
  })

  it.each([2, -1])('keep the replicas of the old version: factor %d', async (factor) => {
    const factors = (count: number) => ({ replicationFactorMin: count, replicationFactorMax: count })
    const shared = (await sharded(6, world.first, factors(factor)))[0]?.cid ?? ''
    const before = world.first.state.pins.get(shared)
    const next = await sharded(9, world.first, factors(1))
    expect(next.map(({ cid }) => cid)).toContain(shared)
    const { allocations = [], ...pin } = world.first.state.pins.get(shared) ?? {}
    expect(pin).toMatchObject(factors(factor))
    expect([...allocations].sort()).toEqual([...(before?.allocations ?? [])].sort())
  })

  it('are unpinned if the new add is aborted after the old version is gone', async () => {
    const old = rootOf(await sharded(6))
    const next = await halfway(9, 4)
    await world.first.cluster.unpin(old)
    expect(world.first.state.count).toBe(4)
    await next.cut()
    expect(world.first.state.count).toBe(0)
  })

  it('are pinned again before the add ends if a Go peer has unpinned them', async () => {
    await sharded(6)
    const next = await halfway(9, 4)
    const { deps, state } = world.first
    for (const pin of state.pins.values()) await deps.consensus.logUnpin(pin)
    await expectComplete(rootOf(await next.finish()), 9)
  })

  it('stay pinned if the new add finishes while the cluster DAGs are being read', async () => {
    const old = rootOf(await sharded(6))
    await sharded(2)
    const next = await halfway(9, 4)
    const { ipfs } = world.first
    const read = ipfs.blockGet.bind(ipfs)
    let reads = 0
    let lines: Promise<AddedOutput[]> | undefined
    ipfs.blockGet = async (cid, options) => {
      // Two reads of cluster DAGs follow. The first read is for the content's earlier upload. Let the new add finish
      // during the second read.
      if (++reads === 2) lines = next.finish()
      await lines
      return read(cid, options)
    }
    await world.first.cluster.unpin(old)
    await expectComplete(rootOf((await lines) ?? []), 9)
  })
})

describe('two adds of the same content', () => {
  it.each([
    ['first', 0],
    ['second', 1],
  ])('if the %s is aborted, the other one is complete', async (_, which) => {
    const adds = [await halfway(9, 4, world.peer(0)), await halfway(9, 4, world.peer(1))]
    await adds[which]?.cut()
    await expectComplete(rootOf((await adds[1 - which]?.finish()) ?? []), 9, world.peer(1 - which))
  })

  it('leave no pins if both are aborted', async () => {
    const adds = [await halfway(9, 4, world.peer(0)), await halfway(9, 4, world.peer(1))]
    for (const add of adds) await add.cut()
    expect(world.first.state.count).toBe(0)
  })
})

describe('an add whose peer is killed', () => {
  /**
   * Simulates a kill and restart in the middle of an upload. Afterwards, the metadata of the shard pins refers to an
   * upload from the peer's previous process.
   */
  const killed = async (): Promise<void> => {
    await halfway(9, 4)
    for (const { state } of world.peers.values())
      for (const pin of state.pins.values()) {
        const needs = pin.metadata['shard-needed-by']
        if (needs !== undefined)
          state.pin({ ...pin, metadata: { 'shard-needed-by': needs.replace(/\/\d+-\d+$/, '/before') } })
      }
  }
  const nextLook = async (): Promise<void> => {
    await world.clock.advance(600_000)
    await settle()
  }

  it('leaves no shards', async () => {
    await killed()
    expect(world.first.state.count).toBe(4)
    await nextLook()
    expect(world.first.state.count).toBe(0)
  })

  it('keeps the shards if its root was pinned', async () => {
    const root = rootOf(await sharded(9))
    for (const [cid, block] of world.first.ipfs.blocks) world.peer(1).ipfs.blocks.set(cid, block)
    await killed()
    await nextLook()
    await expectComplete(root, 9)
    expect(JSON.stringify([...world.first.state.pins.values()].map(({ metadata }) => metadata))).not.toContain('before')
  })
})

describe('shards pinned by other peers', () => {
  it('without needs metadata survive an aborted add of the same content, and are unpinned with their root', async () => {
    const root = rootOf(await sharded(9))
    const { state, cluster } = world.first
    for (const peer of world.peers.values())
      for (const pin of state.pins.values()) peer.state.pin({ ...pin, metadata: {} })
    await (await halfway(9, 4)).cut()
    await expectComplete(root, 9)
    await cluster.unpin(root)
    expect(state.count).toBe(0)
  })

  it('from an add on a removed peer are unpinned with their root', async () => {
    const root = rootOf(await sharded(9))
    await halfway(9, 4, world.peer(1))
    // A removal needs a quorum.
    await world.join()
    world.crash(1)
    await world.run(Array.fromAsync(world.first.cluster.peerRemoval(world.peer(1).id, { allowsOneCopy: true })))
    await world.first.cluster.unpin(root)
    expect(world.first.state.count).toBe(0)
  })
})
