import { type CidText, ClusterError, type Pin, type PinCallOptions, pinOf } from '@cluster/interface'
import type { Holding } from '@cluster/peer-kit/rpc'
import { MemoryState } from '@cluster/pinset/harness'
import { BatchingIpfs, cidOf, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { defaultTrackerConfig } from '../../src/tracker/config.ts'
import type { Sources } from '../../src/tracker/deps.ts'
import { MemoryLedger } from '../../src/tracker/memory-ledger.ts'
import { type TestTracker, type TrackerOptions, trackerOf } from './tracker.ts'

export const PIN_TIMEOUT_MS = 120_000

/**
 * A fake IPFS node that can fetch some of its missing content from the network. Looking up a block in this node takes
 * time.
 */
class FetchingIpfs extends BatchingIpfs {
  readonly pinTimeoutMs = PIN_TIMEOUT_MS
  readonly fetchable = new Set<CidText>()
  /** The CIDs of all pin requests that were allowed to fetch from the network. */
  readonly fetches: CidText[] = []
  /** The progress callback of each CID's latest request that was allowed to fetch. */
  readonly onProgress = new Map<CidText, PinCallOptions['onProgress']>()
  lookup = async (): Promise<void> => {}

  override pin(pin: Pin, options: PinCallOptions = {}): Promise<void> {
    if (!options.isOffline) {
      this.fetches.push(pin.cid)
      this.onProgress.set(pin.cid, options.onProgress)
      if (this.fetchable.has(pin.cid)) this.stuck.delete(pin.cid)
      // Like Kubo, report the already stored blocks as progress again in each attempt.
      else if (this.blocks.has(pin.cid)) options.onProgress?.({ blocks: 1, bytes: 1 })
    }
    return super.pin(pin, options)
  }

  override async blockGet(...args: Parameters<BatchingIpfs['blockGet']>): Promise<Uint8Array> {
    await this.lookup()
    return super.blockGet(...args)
  }
}

type Build = (options: TrackerOptions & { handover(): Promise<{ held: number; needed: number }> }) => TestTracker

/** A pin tracker with a fake IPFS node and one other fake cluster member, running in virtual time. */
export class Site {
  readonly clock = new VirtualClock()
  readonly state = new MemoryState()
  readonly ipfs = new FetchingIpfs()
  readonly ledger = new MemoryLedger()
  readonly logger = new MemoryLogger()
  /** How much of each CID's DAG the other cluster member holds. */
  readonly held = new Map<CidText, Holding>()
  /** The sizes that the other member knows. */
  readonly sizes = new Map<CidText, number>()
  readonly fetchedTogether: (readonly CidText[])[] = []
  /** Resolves when the blocks of a batch have arrived. */
  arrival = async (): Promise<void> => {}
  /** For each pin's latest download, or under `undefined` a batch's, the members that it may pull from. */
  readonly holders = new Map<CidText | undefined, () => readonly string[]>()
  /** Those whose names begin with `member` hold content. */
  members = ['member']
  /** The members that were asked which content they hold. */
  readonly asked = new Set<string>()
  /** The members whose nodes IPFS is connected to. */
  readonly connected = new Set(['member'])
  dial = async (_peer: string): Promise<void> => {}
  /** The pins that IPFS must not fetch. */
  readonly refusals = new Map<CidText, ClusterError>()
  isMemberDown = false
  /** Resolves when the other member replies. */
  reply = async (): Promise<void> => {}
  /** Whether the other cluster member has intact copies of the blocks that this peer has lost. */
  hasCopies = false
  handovers = 0
  confirmed = 1
  config = defaultTrackerConfig
  tracker: TestTracker
  readonly #build: Build

  constructor(build: Build = trackerOf) {
    this.#build = build
    this.tracker = this.#newTracker()
  }

  static async start(build?: Build): Promise<Site> {
    const site = new Site(build)
    site.state.onChange((changes) => site.tracker.apply(changes))
    await site.tracker.start()
    await site.pass(0)
    return site
  }

  async restart(): Promise<void> {
    await this.tracker.stop()
    this.tracker = this.#newTracker()
    await this.tracker.start()
  }

  /** Creates content that is stored locally, as after an add. */
  local(name: string): CidText {
    const cid = cidOf(name)
    this.ipfs.blocks.set(cid, Uint8Array.of(1))
    this.ipfs.stuck.delete(cid)
    return cid
  }

  onMember(name: string, holding: Holding = 'pin'): CidText {
    const cid = this.nowhere(name)
    this.ipfs.fetchable.add(cid)
    this.held.set(cid, holding)
    return cid
  }

  nowhere(name: string): CidText {
    const cid = cidOf(name)
    this.ipfs.stuck.add(cid)
    return cid
  }

  unretrievable(count: number, prefix = 'unretrievable'): CidText[] {
    return Array.from({ length: count }, (_, i) => this.nowhere(`${prefix} ${i}`))
  }

  pin(...cids: readonly CidText[]): void {
    this.state.pin(...cids.map((cid) => pinOf(cid)))
  }

  allocate(cid: CidText, ...allocations: readonly string[]): void {
    this.state.pin({ ...pinOf(cid), allocations })
  }

  /**
   * Advances virtual time in steps. After each step the event loop runs, so that any work triggered by that step can
   * proceed.
   */
  async pass(ms: number, stepMs = 1_000): Promise<void> {
    for (let at = 0; at === 0 || at < ms; at += stepMs) {
      await this.clock.advance(Math.min(stepMs, ms - at))
      for (let turn = 0; turn < 8; turn++) await settle()
    }
  }

  async deviations(): Promise<Map<CidText, string>> {
    return new Map((await Array.fromAsync(this.tracker.deviations())).flat())
  }

  async deviationOf(cid: CidText): Promise<string | undefined> {
    return (await this.deviations()).get(cid)
  }

  #newTracker(): TestTracker {
    const copies = () => (this.hasCopies ? [Uint8Array.of(1)] : [])
    const sources: Partial<Sources> = {
      sizes: async (_, cids) => cids.map((cid) => this.sizes.get(cid)),
      fetchDags: async (cids) => {
        this.fetchedTogether.push(cids)
        await this.arrival()
        if (!cids.every((cid) => this.ipfs.fetchable.has(cid))) return undefined
        for (const cid of cids) this.ipfs.stuck.delete(cid)
        return new DisposableStack()
      },
      forPinning: (pin, holders) => {
        this.holders.set(pin?.cid, holders)
        return { pull: async () => [], allow: () => 0, [Symbol.dispose]() {} }
      },
      copiesOf: () =>
        async function* () {
          yield* copies()
        },
      members: () => this.members,
      holdings: async (peer, cids) => {
        if (peer === 'hung') await new Promise(() => {})
        if (this.isMemberDown) throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
        await this.reply()
        this.asked.add(peer)
        return cids.map((cid) => (peer.startsWith('member') && this.held.get(cid)) || 'none')
      },
      connect: async (peer) => {
        await this.dial(peer)
        return this.connected.size < this.connected.add(peer).size
      },
    }
    return this.#build({
      fetchRefusal: async (cid) => this.refusals.get(cid),
      state: this.state,
      ipfs: this.ipfs,
      ledger: this.ledger,
      clock: this.clock,
      logger: this.logger,
      config: this.config,
      sources,
      handover: async () => {
        this.handovers++
        return { held: this.confirmed, needed: 1 }
      },
    })
  }
}
