import { ClusterError, isAllocatedTo, type PinInfo, pinOf, TrackerStatus } from '@cluster/interface'
import { type Change, MemoryState } from '@cluster/pinset/harness'
import { defaultTrackerConfig, MemoryLedger } from '@cluster/replica'
import type { TestTracker } from '@cluster/replica/harness'
import { BatchingIpfs, cidOf, FakeIpfs, SeededRandom, settle, VirtualClock } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { trackerOf } from '../support/tracker.ts'

const CIDS = Array.from({ length: 12 }, (_, i) => cidOf(`cid ${i}`))
const BY_HAND = cidOf('pinned by hand')

/** Drives one tracker and its IPFS node through random changes, faults, crashes and snapshots. */
class Scenario {
  readonly random: SeededRandom
  readonly clock = new VirtualClock()
  readonly state = new MemoryState(3)
  readonly ipfs: FakeIpfs
  readonly ledger = new MemoryLedger()
  tracker: TestTracker | undefined

  constructor(seed: number) {
    this.random = new SeededRandom(seed)
    this.ipfs = seed % 2 === 0 ? new FakeIpfs() : new BatchingIpfs()
    this.ipfs.pinned.set(BY_HAND, 3)
    this.ipfs.finishesLate = true
    this.state.onChange((changes) => this.tracker?.apply(changes))
  }

  async start(): Promise<void> {
    this.tracker = trackerOf({
      state: this.state,
      ipfs: this.ipfs,
      ledger: this.ledger,
      clock: this.clock,
      config: { ...defaultTrackerConfig, concurrentPins: 3 },
      handover: async () => ({ held: this.random.int(0, 1), needed: 1 }),
    })
    await this.tracker.start()
  }

  /** Simulates a kill: the tracker loses its in-memory state. */
  async crash(): Promise<void> {
    const crashed = this.tracker
    this.tracker = undefined
    await crashed?.stop()
    this.ipfs.arriveLate()
  }

  change(): Change {
    const cid = this.random.pick(CIDS)
    const pin = pinOf(cid, { mode: this.random.pick(['recursive', 'recursive', 'direct']) })
    const roll = this.random.next()
    if (roll < 0.5) return { type: 'pin', pin }
    if (roll < 0.65) return { type: 'pin', pin: { ...pin, allocations: ['other'] } }
    return { type: 'unpin', cid }
  }

  fault(): void {
    const { ipfs, random } = this
    const cid = random.pick(CIDS)
    const faults = [
      () => ipfs.stuck.add(cid),
      () => ipfs.release(cid),
      () => ipfs.failingPins.set(cid, new ClusterError('IPFS_FAILED', { why: 'no' })),
      () => ipfs.failingUnpins.set(cid, new ClusterError('IPFS_FAILED', { why: 'no' })),
      () => Object.assign(ipfs, { away: !ipfs.away }),
      () => void ipfs.pinned.delete(cid),
      () => ipfs.heal(),
    ]
    random.pick(faults)()
  }

  async step(): Promise<void> {
    const { random, state } = this
    const roll = random.next()
    if (roll < 0.5) state.apply(...Array.from({ length: random.int(1, 5) }, () => this.change()))
    else if (roll < 0.75) this.fault()
    else if (roll < 0.9) await this.clock.advance(random.int(1, 40_000))
    else if (roll < 0.95) await this.restart()
    else state.replace([...state.pins.values()].filter(() => random.chance(0.5)))
    if (random.chance(0.5)) await settle()
    this.ipfs.arriveLate()
  }

  async restart(): Promise<void> {
    await this.crash()
    if (this.random.chance(0.5)) this.state.apply(this.change())
    await this.start()
  }

  /** Lets time pass without faults, running the peer's periodic tasks. */
  async heal(): Promise<void> {
    this.ipfs.heal()
    for (let i = 0; i < 3; i++) {
      await this.clock.advance(720_000)
      await this.recoverAll()
      await settle()
    }
  }

  async recoverAll(): Promise<readonly (readonly PinInfo[])[]> {
    if (this.tracker === undefined) return []
    return Array.fromAsync(this.tracker.recoverAll())
  }
}

const SEEDS = Array.from({ length: 40 }, (_, i) => i + 1)

describe('under random faults', () => {
  it.each(SEEDS)('IPFS converges to the pinset (seed %i)', async (seed) => {
    const scenario = new Scenario(seed)
    await scenario.start()
    for (let i = 0; i < 150; i++) await scenario.step()
    await scenario.heal()
    const wanted = [...scenario.state.pins.values()].filter((pin) => isAllocatedTo(pin, 'self')).map(({ cid }) => cid)
    expect([...scenario.ipfs.pinned.keys()].sort()).toEqual([...wanted, BY_HAND].sort())
    expect(scenario.ipfs.overlaps).toEqual([])
    const statuses = (await Array.fromAsync(scenario.tracker?.statusAll(0) ?? [])).flat()
    for (const { cid, status } of statuses)
      expect(status).toBe(wanted.includes(cid) ? TrackerStatus.pinned : TrackerStatus.remote)
    expect([...scenario.ledger.marks.keys()].sort()).toEqual(wanted.sort())
    await scenario.tracker?.stop()
  })
})
