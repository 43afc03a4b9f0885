import { type CidText, pinOf } from '@cluster/interface'
import { formatOperation } from '@cluster/peer-kit'
import { MemoryState } from '@cluster/pinset/harness'
import { BatchingIpfs, cidOf, settle, VirtualClock } from '@cluster/testkit'
import type { TrackerConfig } from '../../src/tracker/config.ts'
import { defaultTrackerConfig } from '../../src/tracker/config.ts'
import { MemoryLedger } from '../../src/tracker/memory-ledger.ts'
import type { TestTracker } from './tracker.ts'
import { NO_GRACE, type TrackerOptions, trackerOf } from './tracker.ts'

export const tagOf = (command: string) =>
  formatOperation({ id: '0123456789ab', command, user: '', time: 0, hasGrace: true })
export const operation = tagOf('bulk')

/** A tracker whose pinset gets bulk changes. `build` creates the tracker. */
export class BulkPeer {
  readonly clock = new VirtualClock()
  readonly state = new MemoryState()
  readonly ipfs = new BatchingIpfs()
  readonly ledger = new MemoryLedger()
  readonly inGracePeriod = new Set<CidText>()
  readonly #config: TrackerConfig
  readonly #build: (options: TrackerOptions) => TestTracker
  #created = 0
  tracker: TestTracker

  constructor(config: Partial<TrackerConfig>, build: (options: TrackerOptions) => TestTracker = trackerOf) {
    this.#build = build
    this.#config = { ...defaultTrackerConfig, keepsUnnamedPins: true, ...config }
    this.tracker = this.#newTracker()
    this.state.onChange((changes) => this.tracker.apply(changes))
  }

  async restart(): Promise<void> {
    await this.tracker.stop()
    this.tracker = this.#newTracker()
    await this.tracker.start()
  }

  /** Pins new content that is stored locally. */
  pin(count: number, tag = operation): CidText[] {
    const cids = Array.from({ length: count }, () => cidOf(`content ${this.#created++}`))
    for (const cid of cids) this.ipfs.blocks.set(cid, Uint8Array.of(1))
    this.state.apply(...cids.map((cid) => ({ type: 'pin' as const, pin: pinOf(cid), operation: tag })))
    return cids
  }

  unpin(cids: readonly CidText[], tag = operation): void {
    this.state.apply(...cids.map((cid) => ({ type: 'unpin' as const, cid, operation: tag })))
  }

  pause(): Promise<() => void> {
    return this.tracker.pause({ untilIdle: true })
  }

  async pass(ms: number, stepMs = 100): Promise<void> {
    for (let at = 0; at < ms; at += stepMs) {
      await this.clock.advance(stepMs)
      for (let turn = 0; turn < 20; turn++) await settle()
    }
  }

  get pinned(): CidText[] {
    return [...this.ipfs.pinned.keys()]
  }

  #newTracker(): TestTracker {
    const { state, ipfs, ledger, clock, inGracePeriod } = this
    const grace = {
      ...NO_GRACE,
      isInGracePeriod: (cid: CidText) => inGracePeriod.has(cid),
      formerPin: (cid: CidText) => (inGracePeriod.has(cid) ? pinOf(cid) : undefined),
    }
    return this.#build({ state, ipfs, ledger, clock, grace, config: this.#config })
  }
}
