import type { IpfsConnector, Operations, PeerId } from '@cluster/interface'
import { DagIpfs, noise } from '@cluster/replica/harness'
import { addOptions, collect, file, upload } from '@cluster/testkit'
import { describe, expect, it, vi } from 'vitest'
import { InFlight } from '../../src/placement/allocator/in-flight.ts'
import { Peers } from '../history/peers.ts'

const SIZE = 200_000
const AMPLE = 100 * SIZE
/** Room for one copy of a folder, but not for two. */
const TIGHT = 1.8 * SIZE
const factor = (n: number) => ({ replicationFactorMin: n, replicationFactorMax: n })

/** Starts peers with disks of these sizes, whose nodes fetch blocks from each other. */
async function start(...disks: number[]) {
  const peers = await Peers.start(disks.length)
  const nodes = disks.map((_, i) => new DagIpfs(peers.ipfs(i)))
  for (const [i, node] of nodes.entries()) {
    node.connectTo(nodes)
    const blockGet = node.fake.blockGet
    Object.assign(node.fake, {
      repoStat: async () => ({ repoSize: BigInt(node.bytes), storageMax: BigInt(disks[i] ?? 0) }),
      async blockGet(cid, options) {
        for (const { fake } of options?.isOffline ? [] : node.neighbours) {
          const data = await fake.blockGet(cid, { isOffline: true }).catch(() => undefined)
          if (data !== undefined) return data
        }
        return blockGet(cid, options)
      },
    } satisfies Partial<IpfsConnector>)
  }
  await peers.pass(16_000)
  const { cluster } = peers.at(0)
  const idsOf = (indexes: readonly number[]) => indexes.map((i) => peers.ids[i] ?? '')
  return {
    peers,
    cluster,
    disks,
    nodes,
    /** Uploads versions that differ in a small file. The first goes to the peers `on`, and the others follow it. */
    async save(name: string, on: readonly number[], { count = 4, from = 0 } = {}) {
      const cids: string[] = []
      for (let i = from; i < from + count; i++) {
        const files = upload(file('large', noise(name, SIZE)), file('small', `${name} ${i}`))
        const placed = i === 0 ? { ...factor(on.length), userAllocations: idsOf(on) } : {}
        const options = addOptions({ name, keep: 9, wrap: true, chunker: 'size-10000', ...placed })
        cids.push((await peers.run(collect(cluster.add(files, options)))).at(-1)?.cid ?? '')
      }
      await peers.pass(1_000)
      return cids
    },
    /** For each distinct set of peers that have pinned one of the CIDs, their indexes. */
    placesOf: (cids: readonly string[]) => [
      ...new Set(cids.map((cid) => nodes.flatMap(({ fake }, i) => (fake.pinned.has(cid) ? [i] : [])).join(''))),
    ],
  }
}

const allocationsOf = (cluster: Operations, cids: readonly string[]): Promise<(readonly PeerId[])[]> =>
  Promise.all(cids.map(async (cid) => (await cluster.pinGet(cid)).allocations))

describe('the versions of a name', () => {
  it('are all repaired on a peer that has room for one copy', async () => {
    const { peers, cluster, save, nodes } = await start(TIGHT, TIGHT, TIGHT)
    const cids = await save('docs', [0, 1])
    await peers.stop(1)
    await peers.run(Array.fromAsync(cluster.recoverAll()))
    await peers.pass(5_000)
    expect(cids.filter((cid) => nodes[2]?.fake.pinned.has(cid))).toEqual(cids)
  })

  it('are all drained to a peer that has room for one copy', async () => {
    const { peers, cluster, save, placesOf } = await start(TIGHT, TIGHT, TIGHT)
    const cids = await save('docs', [0, 1])
    expect((await peers.all(cluster.peerDrain(peers.ids[1] ?? ''))).at(-1)).toMatchObject({ moved: 4, pending: 0 })
    await peers.pass(20_000)
    expect(placesOf(cids)).toEqual(['02'])
  })

  it('are drained to one of several peers, and book its room once', async () => {
    const { peers, cluster, save, placesOf } = await start(AMPLE, AMPLE, AMPLE)
    const cids = await save('docs', [0])
    using booked = vi.spyOn(InFlight.prototype, 'add')
    await peers.all(cluster.peerDrain(peers.ids[0] ?? ''))
    await peers.pass(20_000)
    expect(placesOf(cids)).toEqual([expect.stringMatching(/^[12]$/)])
    expect(booked.mock.calls.reduce((sum, [, bytes = 0]) => sum + bytes, 0) / SIZE).toBeCloseTo(1, 1)
  })

  it('get the same second peer when their factor is raised', async () => {
    const { peers, cluster, save, placesOf } = await start(AMPLE, AMPLE, AMPLE)
    const cids = await save('docs', [0])
    await peers.all(cluster.editPins({ names: ['docs'] }, factor(2)))
    await peers.pass(5_000)
    expect(placesOf(cids)).toEqual([expect.stringMatching(/^0[12]$/)])
  })

  it('are rebalanced together, and then stay', async () => {
    const { peers, cluster, save, placesOf } = await start(AMPLE, AMPLE)
    const names = [await save('a', [0]), await save('b', [0]), await save('c', [0])]
    const updates = await peers.all(cluster.rebalance())
    expect([updates[0]?.left, updates.at(-1)?.moved]).toEqual([4, 4])
    await peers.pass(20_000)
    expect(names.map(placesOf).sort()).toEqual([['0'], ['0'], ['1']])
    expect(await peers.all(cluster.rebalance({ isDryRun: true }))).toMatchObject([{ left: 0 }])
  })

  it('take along a version that is saved while their rebalance is paused', async () => {
    const { peers, cluster, save, placesOf } = await start(AMPLE, AMPLE)
    const names = new Map<string, string[]>()
    for (const name of ['a', 'b', 'c']) names.set(name, await save(name, [0], { count: 2 }))
    await peers.run(cluster.movesPause())
    const rebalance = Array.fromAsync(cluster.rebalance())
    await peers.pass(3_000)
    for (const [name, cids] of names) cids.push(...(await save(name, [0], { count: 1, from: 2 })))
    await peers.run(cluster.movesResume())
    await peers.run(rebalance)
    await peers.pass(20_000)
    expect([...names.values()].map(placesOf).sort()).toEqual([['0'], ['0'], ['1']])
  })

  it('that fit nowhere are refused once by each peer, block a drain with the reason, and move when there is room', async () => {
    const { peers, cluster, save, nodes, disks, placesOf } = await start(TIGHT, SIZE / 2, SIZE / 2)
    const cids = await save('docs', [0])
    let why = ''
    const drain = (async () => {
      for await (const [update] of cluster.peerDrain(peers.ids[0] ?? '')) why = update?.stuck?.examples[0]?.why ?? ''
    })()
    await peers.pass(20_000)
    const settled = await allocationsOf(cluster, cids)
    await peers.pass(60_000)
    expect(await allocationsOf(cluster, cids)).toEqual(settled)
    expect([why, nodes[1]?.bytes, nodes[2]?.bytes]).toEqual([expect.stringContaining('has no space for it'), 0, 0])
    disks[2] = TIGHT
    await peers.run(Array.fromAsync(cluster.recoverAll()))
    await peers.run(drain)
    await peers.pass(20_000)
    expect(placesOf(cids)).toEqual(['2'])
  })
})
