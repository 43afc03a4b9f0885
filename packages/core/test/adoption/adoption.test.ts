import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PinState, RaftFolder } from '@cluster/consensus-raft'
import { pinEntry, unpinEntry } from '@cluster/consensus-raft/harness'
import {
  type CidText,
  ClusterError,
  IpfsPinStatus,
  nanosOf,
  type PeerInfo,
  type Pin,
  type PinCallOptions,
  type PinOwner,
  type PinsetSync,
  PinType,
  pinOf,
} from '@cluster/interface'
import { completeFake, trackerPolicy } from '@cluster/peer-kit/harness'
import { levelStores } from '@cluster/pinset'
import { cidOf, PEERS } from '@cluster/pinset/harness'
import { defaultTrackerConfig, Ledger, LevelLedger } from '@cluster/replica'
import type { AdoptionStore } from '@cluster/replica/harness'
import { Adoption, type AdoptionDeps, adoptionStore, NO_GRACE } from '@cluster/replica/harness'
import { Workers } from '@cluster/runtime'
import { eventually, FakeIpfs, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { trackerOf } from '../support/tracker.ts'

const [SELF, OTHER] = PEERS
const [a, b, c] = [cidOf(1), cidOf(2), cidOf(4)]
const elsewhere = (cid: CidText): Pin => ({ ...pinOf(cid), allocations: [OTHER] })

/** A list of log entries, in which a `Pin` stands for a pin command and a bare CID for an unpin. */
type Log = readonly (Pin | CidText)[]
const entriesOf = (log: Log, first = 1) =>
  log.map((item, i) => (typeof item === 'string' ? unpinEntry(first + i, item) : pinEntry(first + i, item)))

class NamingIpfs extends FakeIpfs {
  readonly owners = new Map<CidText, PinOwner>()
  /** Emulates Kubo before 0.26, which has no pin names. */
  isNameless = false
  lists = 0

  put(cid: CidText, owner: PinOwner): void {
    this.pinned.set(cid, IpfsPinStatus.recursive)
    this.owners.set(cid, owner)
  }

  override async pin(pin: Pin, options?: PinCallOptions): Promise<void> {
    if (!this.pinned.has(pin.cid)) this.owners.set(pin.cid, 'cluster')
    await super.pin(pin, options)
  }

  async ownerOf(cid: CidText): Promise<PinOwner | undefined> {
    if (this.isNameless) return 'cluster'
    return this.pinned.has(cid) ? this.owners.get(cid) : undefined
  }

  async *namedPins(): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }> {
    this.lists++
    for await (const pin of this.pinLs()) if (!this.isNameless && this.owners.get(pin.cid) === 'cluster') yield pin
  }
}

interface Start {
  readonly clusterId?: string | undefined
  /** If set, the peer catches up from a snapshot, and so has no pinset digests for earlier log entries. */
  readonly bySnapshot?: boolean
  readonly store?: Partial<AdoptionStore>
  readonly sync?: Pick<PinsetSync, 'isSynced' | 'isFirstSync' | 'whenSynced'>
  readonly keepsUnnamedPins?: boolean
  readonly goStoppedAt?: number | undefined
  /** Entries that the tracker sees before it starts. */
  readonly replayed?: Log
  readonly remote?: Partial<AdoptionDeps['remote']>
}

/** A data directory and an IPFS node, which survive restarts of their peer. */
async function machine<Ipfs extends FakeIpfs>(ipfs: Ipfs) {
  const root = await mkdtemp(join(tmpdir(), 'adoption-'))
  const folder = new RaftFolder(join(root, 'raft'))
  const adapters = { clock: new VirtualClock(), logger: new MemoryLogger() }
  const store = adoptionStore(folder, adapters)
  const others = { confirmed: 1, ipfsId: 'another' }
  let stop = async () => {}
  let commit = async (_: Log) => {}
  let alerts = (): readonly string[] => []
  let isIdle = () => true
  onTestFinished(async () => {
    await stop()
    await rm(root, { recursive: true, force: true })
  })
  const until = (check: () => unknown) =>
    eventually(
      async () => {
        await adapters.clock.advance(1_000)
        return check()
      },
      { intervalMs: 1 },
    )

  async function start(log: Log, options: Start = {}): Promise<void> {
    await stop()
    const { clusterId, sync, keepsUnnamedPins = false, goStoppedAt } = { clusterId: 'ours', ...options }
    const policy = trackerPolicy(sync)
    const config = { ...defaultTrackerConfig, keepsUnnamedPins, goStoppedAt }
    await (clusterId === undefined ? folder.create() : folder.keepName(clusterId))
    const state = await PinState.open({ stores: levelStores(folder.statePath), ...adapters })
    await state.apply(entriesOf(log))
    if (options.bySnapshot) await state.replaceWith(log.length, state.records())
    const ledger = new LevelLedger(folder.ledgerPath, adapters)
    await ledger.start()
    const tracker = trackerOf({
      self: SELF,
      state,
      ipfs,
      ledger,
      config,
      policy,
      ...adapters,
      handover: async () => ({ held: others.confirmed, needed: 1 }),
    })
    state.onChange((changes) => tracker.apply(changes))
    const adoption = new Adoption({
      self: SELF,
      state,
      ipfs: completeFake(ipfs),
      ledger: new Ledger(ledger),
      grace: NO_GRACE,
      tracker,
      policy,
      ...config,
      ...adapters,
      workers: new Workers(adapters),
      store: { ...store, ...options.store },
      others: () => [OTHER],
      clusterId: () => clusterId,
      remote: {
        id: async () => ({ ipfs: { id: others.ipfsId } }) as PeerInfo, // No other field is read.
        comparePinset: async () => ({ index: 0, digest: '' }),
        ...options.remote,
      },
    })
    await state.apply(entriesOf(options.replayed ?? [], state.appliedIndex() + 1))
    await adoption.start()
    await tracker.start()
    commit = async (more) => void (await state.apply(entriesOf(more, state.appliedIndex() + 1)))
    alerts = () => adoption.alerts.map(({ name }) => name)
    isIdle = () => tracker.hasCompared && [a, b, c].every((cid) => !tracker.operations.has(cid))
    stop = async () => {
      stop = async () => {}
      await Promise.all([adoption.stop(), tracker.stop()])
      await Promise.all([ledger.stop(), state.close()])
    }
  }

  const held = () => [a, b, c].filter((cid) => ipfs.pinned.has(cid))
  const passed = () => until(async () => (await store.stage()) !== 'former')
  const settled = async () => {
    await passed()
    await until(isIdle)
    return held()
  }
  return {
    ipfs,
    folder,
    store,
    others,
    start,
    held,
    passed,
    settled,
    until,
    alerts: () => alerts(),
    commit: (log: Log) => commit(log),
    stop: () => stop(),
    said: () => adapters.logger.lines.map(({ text }) => text).join('\n'),
    orphans: async () => (await readFile(join(folder.path, 'orphans.txt'), 'utf8')).split('\n').filter(Boolean).sort(),
    /** Runs the peer as a member, and then simulates its removal or a state cleanup. */
    async leaveAfter(log: Log, options?: Start): Promise<void> {
      await start(log, options)
      await settled()
      await stop()
      await folder.replace(6)
    },
  }
}

const BEFORE: Log = [pinOf(a), pinOf(b), pinOf(c)]

describe.each([
  ['Kubo', () => new NamingIpfs()],
  ['a Kubo without names', () => Object.assign(new NamingIpfs(), { isNameless: true })],
  ['an embedded node', () => new FakeIpfs()],
])('a returning peer with %s', (_, newIpfs) => {
  it.each(['ours', undefined])(
    'releases the pins that its cluster (%s) has unpinned or moved meanwhile',
    async (clusterId) => {
      const peer = await machine(newIpfs())
      await peer.leaveAfter(BEFORE, { clusterId })
      await peer.start([...BEFORE, a, elsewhere(b)], { clusterId })
      expect(await peer.settled()).toEqual([c])
      expect(await peer.store.stage()).toBe('done')
      expect(existsSync(join(peer.folder.path, 'orphans.txt'))).toBe(false)
    },
  )

  it('keeps a replica until other peers confirm theirs, even across a restart', async () => {
    const peer = await machine(newIpfs())
    await peer.leaveAfter(BEFORE)
    peer.others.confirmed = 0
    await peer.start([...BEFORE, a, elsewhere(b)])
    await peer.passed()
    await peer.until(() => expect(peer.held()).toEqual([b, c]))
    await peer.start([])
    peer.others.confirmed = 1
    expect(await peer.settled()).toEqual([c])
  })

  it.each<[string, Log, Start]>([
    ['a new, empty cluster', [], { clusterId: 'new' }],
    ['a cluster that was recovered, even from the same pinset', [...BEFORE, a, b, c], { clusterId: 'recovered' }],
    ['its cluster, which was rolled back to an earlier log entry', [], {}],
    ['its cluster, whose log has diverged', [pinOf(cidOf(7)), pinOf(cidOf(8)), cidOf(7), cidOf(8)], {}],
    ['its cluster, when no member has the former digest', [...BEFORE, a, b, c], { bySnapshot: true }],
  ])('keeps and lists the pins that are missing in %s', async (_, log, options) => {
    const peer = await machine(newIpfs())
    await peer.leaveAfter(BEFORE)
    await peer.start(log, options)
    expect(await peer.settled()).toEqual([a, b, c])
    expect(await peer.orphans()).toEqual([a, b, c].sort())
    expect(peer.said()).toMatch(/not in the pinset: 3\. They are kept.*pin import .*orphans\.txt/)
  })

  it('raises an alert while the pinset lacks most of its pins', async () => {
    const peer = await machine(newIpfs())
    await peer.leaveAfter(BEFORE)
    await peer.start([], { clusterId: 'new' })
    await peer.settled()
    expect(peer.alerts()).toEqual(['pinset_lost'])
    await peer.commit([pinOf(a), pinOf(b)])
    await peer.until(() => expect(peer.alerts()).toEqual([]))
  })
})

describe('a peer that caught up from a snapshot', () => {
  const returning = async (comparePinset: AdoptionDeps['remote']['comparePinset']) => {
    const peer = await machine(new NamingIpfs())
    await peer.leaveAfter(BEFORE)
    await peer.start([...BEFORE, a], { bySnapshot: true, remote: { comparePinset } })
    return peer
  }

  it('queries the members for the former digest until one replies', async () => {
    let calls = 0
    const peer = await returning(async (_, point) => {
      if (++calls < 3) throw new Error('no route')
      return point
    })
    expect(await peer.settled()).toEqual([b, c])
  })

  it('keeps its pins if a member has a different digest', async () => {
    const peer = await returning(async (_, { index }) => ({ index, digest: '0123456789abcdef' }))
    expect(await peer.settled()).toEqual([a, b, c])
  })
})

describe("a user's pins", () => {
  it.each(['user', 'unnamed'] as const)('are kept if the user has since pinned the same CID (%s)', async (owner) => {
    const peer = await machine(new NamingIpfs())
    await peer.leaveAfter(BEFORE)
    for (const cid of [a, b]) peer.ipfs.put(cid, owner)
    await peer.start([...BEFORE, a, elsewhere(b), c])
    await peer.until(() => expect(peer.held()).toEqual([a, b]))
    expect(await peer.settled()).toEqual([a, b])
  })

  it('are kept if they replace pins that the peer created after it joined', async () => {
    const peer = await machine(new NamingIpfs())
    peer.ipfs.stuck.add(b)
    await peer.start(BEFORE)
    await peer.passed()
    peer.ipfs.release(b)
    expect(await peer.settled()).toEqual([a, b, c])
    for (const cid of [a, b]) peer.ipfs.put(cid, 'unnamed')
    await peer.commit([a, b, c])
    expect(await peer.settled()).toEqual([a, b])
  })

  it('are kept in a Kubo without pin names if the former ledger lacks them', async () => {
    const peer = await machine(Object.assign(new NamingIpfs(), { isNameless: true }))
    const before = [elsewhere(a), elsewhere(b), pinOf(c)]
    for (const cid of [a, b]) peer.ipfs.put(cid, 'unnamed')
    await peer.leaveAfter(before)
    await peer.start([...before, a, c])
    expect(await peer.settled()).toEqual([a, b])
  })

  it("are kept if they were created after the release of a Go peer's pin", async () => {
    const peer = await machine(new NamingIpfs())
    for (const cid of [a, b]) peer.ipfs.put(cid, 'unnamed')
    await peer.leaveAfter(BEFORE)
    const log = [...BEFORE, a, elsewhere(b)]
    await peer.start(log)
    expect(await peer.settled()).toEqual([c])

    await peer.stop()
    for (const cid of [a, b]) peer.ipfs.put(cid, 'unnamed')
    await rm(peer.folder.path, { recursive: true })
    await peer.start(log)
    expect(await peer.settled()).toEqual([a, b, c])
  })
})

describe('without a former ledger', () => {
  it.each([
    ['its directory is deleted', ({ path }: RaftFolder) => rm(path, { recursive: true })],
    ['its ledger is deleted', ({ ledgerPath }: RaftFolder) => rm(ledgerPath, { recursive: true })],
    ['its ledger is corrupt', ({ ledgerPath }: RaftFolder) => writeFile(join(ledgerPath, 'CURRENT'), 'rubbish')],
  ])('a peer releases moved pins and keeps those missing from the pinset when %s', async (_, lose) => {
    const peer = await machine(new NamingIpfs())
    await peer.start(BEFORE)
    await peer.settled()
    await peer.stop()
    await lose(peer.folder)
    await peer.start([...BEFORE, a, elsewhere(b)])
    await peer.until(async () => expect(await peer.orphans()).toEqual([a]))
    expect(await peer.settled()).toEqual([a, c])
  })

  it('a peer keeps content for which other peers confirm only the root block, or nothing', async () => {
    const peer = await machine(new NamingIpfs())
    for (const cid of [a, b]) peer.ipfs.put(cid, 'cluster')
    await peer.start([
      { ...elsewhere(a), maxDepth: 0 },
      { ...pinOf(b), type: PinType.meta },
    ])
    expect(await peer.settled()).toEqual([a, b])
  })

  it('a peer leaves the pins alone if a member uses the same IPFS node', async () => {
    const peer = await machine(new NamingIpfs())
    peer.others.ipfsId = peer.ipfs.peerId
    peer.ipfs.put(a, 'cluster')
    await peer.start([elsewhere(a)])
    expect(await peer.settled()).toEqual([a])
  })
})

it.each([false, true])('orphans are adopted when they are pinned again (after a restart: %s)', async (isRestarted) => {
  const peer = await machine(new NamingIpfs())
  await peer.leaveAfter(BEFORE)
  await peer.start([], { clusterId: 'other' })
  await peer.settled()
  if (isRestarted) await peer.start([], { clusterId: 'other' })
  await peer.commit([elsewhere(a), pinOf(b)])
  await peer.until(async () => expect(await peer.orphans()).toEqual([c]))
  expect(await peer.settled()).toEqual([b, c])
})

it('the former state is still used after an accidental start in an empty cluster', async () => {
  const peer = await machine(new NamingIpfs())
  await peer.leaveAfter(BEFORE)
  await peer.leaveAfter([], { clusterId: 'new' })
  await peer.start([...BEFORE, a])
  expect(await peer.settled()).toEqual([b, c])
})

it('the former state is ignored if another cluster has pinned on this peer since', async () => {
  const peer = await machine(new NamingIpfs())
  await peer.leaveAfter(BEFORE)
  await peer.leaveAfter([pinOf(a)], { clusterId: 'other' })
  await peer.start([...BEFORE, a])
  expect(await peer.settled()).toEqual([a, b, c])
})

it('an interrupted pass is resumed at the next start, and later starts list no pins', async () => {
  const peer = await machine(new NamingIpfs())
  await peer.leaveAfter(BEFORE)
  const saveOrphans = () => Promise.reject(new ClusterError('DISK_FAILED', { file: 'orphans.txt', why: 'full' }))
  await peer.start([...BEFORE, a], { store: { saveOrphans } })
  await peer.until(() => peer.said().includes('a periodic task failed'))
  expect(peer.held()).toEqual([a, b, c])

  await peer.start([])
  expect(await peer.settled()).toEqual([b, c])
  const { lists } = peer.ipfs
  await peer.start([])
  await peer.commit([b])
  await peer.until(() => expect(peer.held()).toEqual([c]))
  expect(peer.ipfs.lists).toBe(lists)
})

it('the temporary pins of adds pass to the new ledger, so that they are still removed', async () => {
  const peer = await machine(new NamingIpfs())
  const withLedger = async <T>({ ledgerPath }: RaftFolder, use: (ledger: LevelLedger) => Promise<T>) => {
    const ledger = new LevelLedger(ledgerPath, { clock: new VirtualClock(), logger: new MemoryLogger() })
    await ledger.start()
    return use(ledger).finally(() => ledger.stop())
  }
  await peer.leaveAfter([pinOf(a)])
  for (const backup of peer.folder.backups()) await withLedger(backup, (ledger) => ledger.set(b, 'adding'))
  await peer.start([pinOf(a)])
  await peer.stop()
  expect(await withLedger(peer.folder, (ledger) => ledger.get(b))).toBe('adding')
})

it('a peer waits for IPFS', async () => {
  const peer = await machine(new NamingIpfs())
  await peer.leaveAfter(BEFORE)
  peer.ipfs.away = true
  await peer.start([...BEFORE, a])
  let seconds = 0
  await peer.until(() => ++seconds > 15)
  expect(await peer.store.stage()).toBe('former')
  peer.ipfs.heal()
  expect(await peer.settled()).toEqual([b, c])
})

describe('an unnamed IPFS pin that a peer without a leader finds at its first start', () => {
  it.each([
    ["is a Go peer's, even if the pinset arrives after the start", { isLate: true, keepsUnnamedPins: false }, []],
    ["is the user's if no Go peer has run", { isLate: false, keepsUnnamedPins: true }, [a]],
  ])('%s', async (_, { isLate, keepsUnnamedPins }, kept) => {
    const peer = await machine(new NamingIpfs())
    const synced = Promise.withResolvers<void>()
    const whenSynced = vi.fn(() => synced.promise)
    peer.ipfs.put(a, 'unnamed')
    await peer.start(isLate ? [] : [pinOf(a), pinOf(b)], { sync: { whenSynced, isSynced: true }, keepsUnnamedPins })
    await peer.until(() => expect(whenSynced).toHaveBeenCalled())
    if (isLate) await peer.commit([pinOf(a), pinOf(b)])
    await peer.until(() => expect(peer.held()).toEqual([a, b]))
    synced.resolve()
    await peer.settled()
    await peer.commit([a, b])
    expect(await peer.settled()).toEqual(kept)
  })
})

describe("Go's unnamed IPFS pins", () => {
  const at = (cid: CidText, ms: number): Pin => ({ ...pinOf(cid), timestamp: nanosOf(ms) })
  const sync = { isSynced: true, whenSynced: async () => {} }
  async function withUnnamedPins() {
    const peer = await machine(new NamingIpfs())
    for (const cid of [a, b, c]) peer.ipfs.put(cid, 'unnamed')
    return peer
  }
  async function leftAfter(peer: Awaited<ReturnType<typeof withUnnamedPins>>, pins: readonly Pin[]) {
    await peer.settled()
    await peer.commit(pins)
    await peer.settled()
    await peer.commit([a, b, c])
    return peer.settled()
  }

  it('are removed even if the pinset was empty at first, unlike a pin of the user that is pinned later', async () => {
    const peer = await withUnnamedPins()
    await peer.start([], { sync, goStoppedAt: 5_000 })
    expect(await leftAfter(peer, [at(a, 4_000), pinOf(b), at(c, 6_000)])).toEqual([c])
  })

  it('are told from a pin of the user that was pinned before the first start', async () => {
    const peer = await withUnnamedPins()
    await peer.start([at(a, 4_000), at(c, 6_000)], { sync, goStoppedAt: 5_000 })
    expect(await leftAfter(peer, [])).toEqual([b, c])
  })

  it('are removed if Go made them, or made them anew, during a rollback', async () => {
    const peer = await machine(new NamingIpfs())
    await peer.start([at(b, 2_000)], { sync, goStoppedAt: 1_000 })
    await peer.settled()
    await peer.stop()
    for (const cid of [a, b, c]) peer.ipfs.put(cid, 'unnamed')
    await peer.start([], { sync, goStoppedAt: 5_000 })
    expect(await leftAfter(peer, [at(a, 4_000), at(b, 4_000), at(c, 6_000)])).toEqual([c])
  })

  it('are removed if Go made them anew during a rollback, although the pin has not changed since', async () => {
    const peer = await machine(new NamingIpfs())
    await peer.start([at(a, 2_000)], { sync, goStoppedAt: 1_000 })
    await peer.settled()
    await peer.stop()
    for (const cid of [a, b]) peer.ipfs.put(cid, 'unnamed')
    const firstSync = { ...sync, isFirstSync: true }
    await peer.start([], { sync: firstSync, goStoppedAt: 5_000 })
    firstSync.isFirstSync = false
    expect(await leftAfter(peer, [])).toEqual([b])
  })

  it('do not include a pin that the user made during a rollback, after Go had unpinned that CID', async () => {
    const peer = await withUnnamedPins()
    await peer.start([at(a, 500), at(b, 500)], { sync, goStoppedAt: 1_000 })
    await peer.settled()
    await peer.stop()
    const synced = Promise.withResolvers<void>()
    const syncing = { isSynced: false, isFirstSync: true, whenSynced: () => synced.promise }
    await peer.start([], { sync: syncing, goStoppedAt: 5_000 })
    await peer.commit([a])
    Object.assign(syncing, { isSynced: true, isFirstSync: false })
    synced.resolve()
    expect(await leftAfter(peer, [])).toEqual([a, c])
  })

  it('are removed by an unpin that follows the start or the first sync at once', async () => {
    const peer = await withUnnamedPins()
    await peer.start([at(a, 4_000)], { goStoppedAt: 5_000 })
    await peer.commit([a])
    await peer.commit([at(b, 4_000)])
    await peer.commit([b])
    expect(await peer.settled()).toEqual([c])
  })

  it.each([undefined, 5_000])('are those that remain after the log was replayed (Go stopped at %s)', async (time) => {
    const peer = await withUnnamedPins()
    await peer.start([], { replayed: [...BEFORE, c], goStoppedAt: time })
    expect(await leftAfter(peer, [])).toEqual([c])
  })

  it('are removed once the peers that they have moved to confirm their replicas', async () => {
    const peer = await withUnnamedPins()
    peer.ipfs.put(b, 'user')
    peer.others.confirmed = 0
    const moved = [at(a, 4_000), at(b, 4_000), at(c, 6_000)].map((pin) => ({ ...pin, allocations: [OTHER] }))
    await peer.start(moved, { goStoppedAt: 5_000 })
    await peer.passed()
    expect(peer.held()).toEqual([a, b, c])
    peer.others.confirmed = 1
    expect(await peer.settled()).toEqual([b, c])
  })

  it('do not include a pin of the user whose CID only passes through the pinset during a sync', async () => {
    const peer = await withUnnamedPins()
    const synced = Promise.withResolvers<void>()
    const syncing = { isSynced: false, whenSynced: () => synced.promise }
    await peer.start([], { sync: syncing, goStoppedAt: 5_000 })
    await peer.commit([at(a, 4_000), at(b, 4_000)])
    await peer.commit([b])
    syncing.isSynced = true
    synced.resolve()
    expect(await leftAfter(peer, [])).toEqual([b, c])
  })

  it.each([
    [false, [b, c]],
    [true, [a, b, c]],
  ])('are recognized by the mark of an import, but not by a copy of it (follower: %s)', async (isFollower, kept) => {
    const peer = await withUnnamedPins()
    await peer.start([], { keepsUnnamedPins: isFollower })
    const metadata = { 'pin-adopted': a }
    expect(await leftAfter(peer, [pinOf(a, { metadata }), pinOf(b, { metadata }), pinOf(c)])).toEqual(kept)
  })
})

it('reads back the saved orphans, without the lines that are no CIDs', async () => {
  const { folder, store } = await machine(new FakeIpfs())
  await folder.create()
  await store.saveOrphans(ReadableStream.from([a, '', '# photos', b]))
  expect(await Array.fromAsync(store.savedOrphans?.() ?? [])).toEqual([a, b])
})
