import { type CidText, pinOf } from '@cluster/interface'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { defaultHistorySettings } from '../../src/common/settings/history.ts'
import type { AdoptionStage, AdoptionStore } from '../../src/storage/adoption/store.ts'
import { History } from '../../src/storage/history/history.ts'
import { memoryHistoryStores } from '../../src/storage/history/stores.ts'
import { Peers } from '../history/peers.ts'
import { cidOf } from '../support/cids.ts'
import { World } from '../support/world.ts'

const cid = cidOf('orphan')

function storeAt(stage: AdoptionStage) {
  let saved: CidText[] = []
  const adoption: AdoptionStore = {
    stage: async () => stage,
    setStage: async () => {},
    openFormer: async () => undefined,
    retireFormer: async () => {},
    savedOrphans: () => ReadableStream.from(saved),
    async saveOrphans(cids) {
      saved = await Array.fromAsync(cids)
      return undefined
    },
  }
  return { adoption, saved: () => saved }
}

/** Restarts a peer with an embedded node that has pinned `cid`, and returns the orphans that it lists. */
async function giveOrphan(peers: Peers, index: number, stage: AdoptionStage = 'named'): Promise<CidText[]> {
  const { adoption, saved } = storeAt(stage)
  await peers.stop(index)
  Object.assign(peers.disks[index] ?? {}, { adoption })
  const ipfs = Object.assign(peers.ipfs(index), { isEmbedded: true })
  ipfs.blocks.set(cid, new Uint8Array())
  await ipfs.pin(pinOf(cid))
  await peers.resume(index)
  await peers.pass(3_000)
  return saved()
}

it('makes a wipe unsafe and a drain warn while no other peer has an orphan', async () => {
  const peers = await Peers.start(3)
  const holder = peers.ids[2] ?? ''
  const wipe = async (at: number) => (await peers.run(peers.at(at).cluster.peerCheck(holder))).wipe
  await giveOrphan(peers, 2)
  for (const at of [0, 2]) expect(await wipe(at)).toMatchObject({ isSafe: false, pins: { examples: [{ cid }] } })
  expect((await peers.all(peers.at(0).cluster.peerDrain(holder))).at(-1)?.keptForUndo?.count).toBe(1)
  await giveOrphan(peers, 1)
  expect((await wipe(0)).reasons).toEqual([])
})

it('keeps the blocks of an orphan whose pin an embedded node has lost, until it is pinned and unpinned', async () => {
  const peers = await Peers.start(1)
  await giveOrphan(peers, 0)
  await peers.stop(0)
  peers.ipfs(0).pinned.clear()
  await peers.resume(0)
  await peers.pass(3_000)
  const { cluster } = peers.at(0)
  await peers.run(cluster.repoGc())
  expect(peers.ipfs(0).kept).toEqual([cid])
  await peers.run(cluster.pin(pinOf(cid)))
  await peers.run(cluster.unpin(cid))
  await peers.run(cluster.repoGc())
  expect(peers.ipfs(0).kept).toEqual([])
})

it.each([false, true])(
  'reports newer content after a rollback of the only log (the ledger is newer: %s)',
  async (isNewer) => {
    const peers = await Peers.start(1)
    await peers.run(peers.at(0).cluster.pin(pinOf(cidOf('older'))))
    if (isNewer) await peers.disks[0]?.ledger.set(cid, 'held')
    expect(await giveOrphan(peers, 0, 'done')).toEqual([cid])
    expect(peers.ipfs(0).pinned.has(cid)).toBe(true)
  },
)

it('reports a pin of an embedded repository that is older than the ledger', async () => {
  expect(await giveOrphan(await Peers.start(2), 1, 'done')).toEqual([cid])
})

it('takes no pin for an orphan whose unpin was still pending at the restart', async () => {
  const peers = await Peers.start(1)
  await peers.run(peers.at(0).cluster.pin(pinOf(cid)))
  await peers.run(peers.at(0).cluster.unpin(cid))
  await peers.pass(1_000)
  await peers.disks[0]?.ledger.set(cid, 'held')
  expect(await giveOrphan(peers, 0, 'done')).toEqual([])
  expect(peers.ipfs(0).pinned.has(cid)).toBe(false)
})

it('keeps the record of an unpin beyond history_retention until IPFS has carried it out', async () => {
  const peers = await Peers.start(1, { retentionMs: 1_000, gracePeriodMs: 0 })
  await peers.run(peers.at(0).cluster.pin(pinOf(cid)))
  await peers.pass(1_000)
  const failing = vi.spyOn(peers.ipfs(0), 'unpin').mockRejectedValue(new Error('busy'))
  await peers.run(peers.at(0).cluster.unpin(cid))
  await peers.pass(62_000)
  await peers.disks[0]?.ledger.set(cid, 'held')
  failing.mockRestore()
  expect(await giveOrphan(peers, 0, 'done')).toEqual([])
  expect(peers.ipfs(0).pinned.has(cid)).toBe(false)
})

/** The history of a crdt peer that has rebuilt its pinset without replaying the changes. */
async function historyWithGap() {
  const stores = memoryHistoryStores()
  const [clock, logger] = [new VirtualClock(), new MemoryLogger()]
  const history = await History.open({ stores, settings: defaultHistorySettings, clock, logger })
  history.skipped(1, 30_000)
  await history.close()
  return stores
}

it.each([
  { mark: 'held', isRebuilt: false },
  { mark: 'started', isRebuilt: false },
  { mark: 'held', isRebuilt: true },
] as const)('keeps and reports a pin that the store of a crdt peer has lost (%o)', async ({ mark, isRebuilt }) => {
  const { adoption, saved } = storeAt('done')
  const world = await World.start(1, {}, [], {
    isLeaderless: true,
    async prepare({ ipfs, ledger }) {
      await ipfs.pin(pinOf(cid))
      await ledger.set(cid, mark)
      return { adoption, history: isRebuilt ? await historyWithGap() : memoryHistoryStores() }
    },
  })
  onTestFinished(() => world.stop())
  await world.clock.advance(3_000)
  expect(world.first.ipfs.pinned.has(cid)).toBe(true)
  expect(saved()).toEqual([cid])
})
