import { type CidText, IpfsPinStatus, pinOf } from '@cluster/interface'
import { defaultHistorySettings, formatOperation } from '@cluster/peer-kit'
import { encodePinRecord, pinWrite } from '@cluster/pinset'
import { History, type HistoryStores, memoryHistoryStores } from '@cluster/replica'
import type { AdoptionStage, AdoptionStore } from '@cluster/replica/harness'
import { cidOf, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { memoryStores } from '../../src/testing/index.ts'
import { Peers } from '../history/peers.ts'
import { type Peer, World } from '../support/world.ts'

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

it('holds the pin of an orphan through a forced collection, and says so', async () => {
  const peers = await Peers.start(1)
  await giveOrphan(peers, 0)
  const { cluster } = peers.at(0)
  await peers.all(cluster.recoverAll({}))
  await peers.run(cluster.repoGc({ isForced: true }))
  expect(peers.ipfs(0).pinned.has(cid)).toBe(true)
  expect((await peers.run(cluster.explain(cid))).peers[0]?.holds).toMatchObject([{ reason: 'orphan' }])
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

it('forgets an orphan that is pinned and unpinned just before a restart', async () => {
  const peers = await Peers.start(1)
  const saved = await giveOrphan(peers, 0)
  await peers.run(peers.at(0).cluster.pin(pinOf(cid)))
  await peers.pass(500)
  await peers.run(peers.at(0).cluster.unpin(cid))
  await peers.pass(500)
  await peers.stop(0)
  await peers.resume(0)
  await peers.pass(3_000)
  await peers.run(peers.at(0).cluster.repoGc())
  expect({ before: saved, kept: peers.ipfs(0).kept }).toEqual({ before: [cid], kept: [] })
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

it('keeps a lost pin of a CID that was unpinned before', async () => {
  const peers = await Peers.start(1)
  const { cluster } = peers.at(0)
  await peers.run(cluster.pin(pinOf(cid)))
  await peers.run(cluster.unpin(cid))
  await peers.pass(1_000)
  await peers.stop(0)
  const { raftFolder } = peers.disks[0] ?? expect.unreachable()
  const log = raftFolder.disk.image
  const oldCopy = structuredClone(log)
  await peers.resume(0)
  await peers.run(peers.at(0).cluster.pin(pinOf(cid)))
  await peers.pass(1_000)
  await peers.stop(0)
  Object.assign(log, oldCopy)
  const { adoption, saved } = storeAt('done')
  raftFolder.stateStores = memoryStores()
  Object.assign(peers.disks[0] ?? {}, { adoption })
  await peers.resume(0)
  await peers.pass(3_000)
  expect(peers.ipfs(0).pinned.has(cid)).toBe(true)
  expect(saved()).toEqual([cid])
})

const openHistory = (stores: HistoryStores) =>
  History.open({ stores, settings: defaultHistorySettings, clock: new VirtualClock(), logger: new MemoryLogger() })

async function crdtPeer(fill: (stores: Pick<Peer, 'ipfs' | 'ledger'> & { history: History }) => Promise<void>) {
  const { adoption, saved } = storeAt('done')
  const world = await World.start(1, {}, [], {
    isLeaderless: true,
    async prepare(stores) {
      const history = await openHistory(memoryHistoryStores())
      await fill({ ...stores, history })
      await history.close()
      return { adoption, history: history.stores }
    },
  })
  onTestFinished(() => world.stop())
  return { world, saved }
}

it.each([
  { mark: 'held', gapAfter: undefined, given: 'a confirmed entry' },
  { mark: 'started', gapAfter: undefined, given: 'an unconfirmed entry' },
  { mark: undefined, gapAfter: undefined, given: 'a ledger that has lost it too' },
  { mark: 'held', gapAfter: 1, given: 'a rebuilt pinset' },
  { mark: 'held', gapAfter: 0, given: 'a lost history' },
] as const)('keeps and reports a pin that a crdt store has lost, given $given', async ({ mark, gapAfter }) => {
  const { world, saved } = await crdtPeer(async ({ ipfs, ledger, history }) => {
    await ipfs.pin(pinOf(cid))
    if (mark !== undefined) await ledger.set(cid, mark)
    // A gap from 0 means that the history is lost.
    if (gapAfter !== undefined) history.skipped(gapAfter, 30_000)
  })
  await world.clock.advance(3_000)
  expect(world.first.ipfs.pinned.has(cid)).toBe(true)
  expect(saved()).toEqual([cid])
})

it('takes no pin for an orphan that is unpinned while IPFS lists it', async () => {
  const listing = Promise.withResolvers<void>()
  const { world, saved } = await crdtPeer(async ({ ipfs }) => {
    Object.assign(ipfs, {
      async *namedPins() {
        await listing.promise
        yield* [cid, cidOf('lost')].map((listed) => ({ cid: listed, status: IpfsPinStatus.recursive }))
      },
    })
  })
  await world.run(world.first.cluster.pin(pinOf(cid)))
  await world.clock.advance(3_000)
  await world.run(world.first.cluster.unpin(cid))
  await world.clock.advance(1_000)
  listing.resolve()
  await world.clock.advance(1_000)
  expect(saved()).toEqual([cidOf('lost')])
})

/** Records a removal at index 2 that starts a grace period. */
function removeInBulk(history: History, removed = cid, id = '00000000000a'): void {
  const operation = formatOperation({ id, command: 'rm', user: '', time: 0, hasGrace: true })
  const pin = pinOf(removed)
  history.record(pinWrite({ type: 'unpin', pin, operation }, 2), encodePinRecord(pin))
}

it.each([
  { pin: 'that was requested after the removal', requestIndex: 3, orphans: [cid] },
  { pin: 'that was requested before the removal', requestIndex: 1, orphans: [] },
  { pin: 'of another peer on the same daemon', requestIndex: undefined, orphans: [] },
])('finds $orphans.length orphans in a grace period, given a pin $pin', async ({ requestIndex, orphans }) => {
  const { world, saved } = await crdtPeer(async ({ ipfs, ledger, history }) => {
    await ipfs.pin(pinOf(cid))
    if (requestIndex !== undefined) await ledger.set(cid, 'held', requestIndex)
    removeInBulk(history)
  })
  await world.clock.advance(3_000)
  expect(saved()).toEqual(orphans)
  expect(world.first.ledger.marks.has(cid)).toBe(requestIndex === 1)
})

it('keeps a lost undo whose grace period ends before the first comparison reaches it', async () => {
  const listing = Promise.withResolvers<void>()
  const { world, saved } = await crdtPeer(async ({ ipfs, ledger, history }) => {
    await ipfs.pin(pinOf(cid))
    await ledger.set(cid, 'held', 3)
    removeInBulk(history)
    const { pinLs } = ipfs
    Object.assign(ipfs, {
      listsAtOnce: true,
      async *pinLs() {
        await listing.promise
        yield* pinLs.call(ipfs)
      },
    })
  })
  await world.run(world.first.cluster.purge())
  expect(world.first.tracker.hasCompared).toBe(false)
  listing.resolve()
  await world.clock.advance(3_000)
  expect(saved()).toEqual([cid])
})

it('starts a grace period for a removal at an index that a lost write has used', async () => {
  const history = await openHistory(memoryHistoryStores())
  onTestFinished(() => history.close())
  removeInBulk(history, cidOf('lost'))
  await history.flush()
  removeInBulk(history, cid, '00000000000b')
  expect(history.grace.isInGracePeriod(cid)).toBe(true)
})
