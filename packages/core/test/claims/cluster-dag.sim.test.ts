import { IpfsPinStatus, type Pin, PinType, pinOf } from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { linkNodes } from '../../src/content/adder/sharding.ts'
import { PEERS, World } from '../support/world.ts'

const SHARDS = 5_990
const root = cidOf('root')
const shards = Array.from({ length: SHARDS }, (_, i) => cidOf(`shard ${i}`))
const { root: top, blocks } = linkNodes(shards.map((cid) => CID.parse(cid)))
const dag = top.toString()
const nodes = blocks.map(({ cid }) => cid).filter((cid) => cid !== dag)

const { signal } = new AbortController()
let world: World
beforeEach(async () => {
  world = await World.start(2, { disableRepinning: true })
})
afterEach(() => world.stop())

/** Pins sharded content as Go peers and old releases do. They pin only the top node of the cluster DAG. */
async function pinAsGo(): Promise<void> {
  const everywhere = { replicationFactorMin: -1, replicationFactorMax: -1 }
  // Allocate the shards to another peer, so that this test does not have to pin thousands of them.
  const elsewhere = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [PEERS[3]] }
  const pins: Pin[] = [
    ...shards.map((cid, i) => ({
      ...pinOf(cid, elsewhere),
      ...elsewhere,
      type: PinType.shard,
      maxDepth: 1,
      reference: shards[i - 1],
    })),
    { ...pinOf(dag, everywhere), type: PinType.clusterDag, maxDepth: 0, reference: root },
    { ...pinOf(root, everywhere), type: PinType.meta, maxDepth: 0, reference: dag },
  ]
  for (const { ipfs, state } of world.peers.values()) {
    for (const { cid, data } of blocks) ipfs.blocks.set(cid, data)
    state.pin(...pins)
  }
  await settle()
}

describe('a cluster DAG with only its top node pinned', () => {
  it('is pinned completely by every peer', async () => {
    await pinAsGo()
    await world.first.deps.pins.expire(signal)
    await settle()
    for (const { ipfs } of world.peers.values())
      expect([dag, ...nodes].map((cid) => ipfs.pinned.get(cid))).toEqual(Array(3).fill(IpfsPinStatus.direct))
    const before = world.log.length
    await world.first.deps.pins.expire(signal)
    await settle()
    expect(world.log.slice(before).filter((line) => line !== 'read')).toEqual([])
    await world.first.cluster.unpin(root)
    expect(world.first.state.count).toBe(0)
  })

  it('is pinned completely before garbage collection', async () => {
    await pinAsGo()
    const { cluster, ipfs } = world.first
    expect(await cluster.repoGc({ local: true })).toMatchObject([{ error: '' }])
    const pinnedAt = nodes.map((cid) => ipfs.journal.indexOf(`pin ended ${cid}`))
    expect(Math.min(...pinnedAt)).toBeGreaterThan(0)
    expect(Math.max(...pinnedAt)).toBeLessThan(ipfs.journal.indexOf('gc'))
  })

  it('still yields the shards to unpin', async () => {
    await pinAsGo()
    await world.first.cluster.unpin(root)
    expect(world.first.state.count).toBe(0)
  })

  it('does not delay garbage collection further when many such DAGs are lost', async () => {
    const { cluster, ipfs, state } = world.first
    const lost = Array.from({ length: 30 }, (_, i) => cidOf(`lost ${i}`))
    for (const { state } of world.peers.values())
      state.pin(...lost.map((cid) => ({ ...pinOf(cid), type: PinType.clusterDag, maxDepth: 0, reference: root })))
    await settle()
    expect(state.count).toBe(30)
    // Make `blockGet` hang, as when IPFS searches the network for the lost cluster DAGs.
    ipfs.blockGet = (_, { signal } = {}) =>
      new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason)))
    let answer: unknown
    const collecting = cluster.repoGc({ local: true }).then((answers) => {
      answer = answers
    })
    await settle()
    await world.clock.advance(10_000)
    await settle()
    expect(answer).toMatchObject([{ error: '' }])
    await collecting
  })
})
