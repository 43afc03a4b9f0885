import type { EventEmitter } from 'node:events'
import {
  type AbortOptions,
  type Alert,
  type CidText,
  isClusterError,
  PinType,
  pinOf,
  type ReadBack,
  type ResumableRead,
  type ScanOptions,
  type ScrubStatus,
} from '@cluster/interface'
import { ExpiringSet, PolledTasks, type PollOptions, pinnedHere, scrubSettingsOf } from '@cluster/peer-kit'
import { hasRoot, type IpfsPort, isPinned, isRootPinned } from '@cluster/peer-kit/ipfs'
import { Deadline, PEER_TIMEOUT_MS, timedOutAfter, within } from '@cluster/runtime'
import type { ControlledTracker } from '../../tracker/controlled-tracker.ts'
import type { TrackerEvents } from '../../tracker/deps.ts'
import type { BlockReader } from '../read/reader.ts'
import type { VerifiedBlocks } from '../verified.ts'
import { DiskBudget } from './budget.ts'
import type { CheckOptions, CheckResult, Replica } from './check.ts'
import type { ScrubberDeps } from './pin-visitor.ts'
import { CheckQueue, laneOf } from './queue.ts'
import { CheckResults } from './results.ts'
import { Scrubber } from './scrubber.ts'

export type CheckerDeps = ScrubberDeps & {
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'blockSizes' | 'onBadBlock' | 'expectStored' | 'scanBlocks'>
  readonly tracker: Pick<ControlledTracker, 'holding' | 'repair'>
  readonly reader: Pick<BlockReader, 'copiesOf'>
  readonly verified: VerifiedBlocks
  readonly trackerEvents: EventEmitter<TrackerEvents>
}

export interface BadBlock {
  readonly cid: CidText
  /** The pin under which the block was read. */
  readonly pin?: CidText | undefined
  /** What the IPFS node has found. Only the node knows that it had the block, so other reports are checked first. */
  readonly why?: string
  /** The IPFS node took the block for intact until now. */
  readonly isNew?: boolean
}

/** A disk reads whole pages, so a smaller block counts as this many bytes against the budget. */
const PAGE_BYTES = 4_096
/** The read of a handover or an undo fails if IPFS delivers no block for this long, so that another peer can stand in. */
const IDLE_MS = 120_000
/** The most checks that one client can have in a lane without waiting for them. */
const POLLED_MAX = 256
/** Reports about the same pin or block are checked this often. */
const REPORT_INTERVAL_MS = 10_000
/** A replaced disk has lost every pin, which must not flood the log. */
const LOG_INTERVAL_MS = 1_000
/** Further blocks that the IPFS node reports are replaced when a scrub has found their pins. */
const REPLACING_MAX = 32

/**
 * Reads this peer's replicas from disk, for scrubs, `verify`, handovers and quotas. It has the tracker repair a
 * replica only if it has seen a bad block in it. See docs/internals/integrity.md.
 */
export class ReplicaChecker {
  readonly #deps: CheckerDeps
  readonly #queue = new CheckQueue()
  readonly #budget: DiskBudget
  readonly #results: CheckResults
  readonly #polled: PolledTasks
  readonly #scrubber: Scrubber
  readonly #reported: ExpiringSet
  readonly #logged: ExpiringSet
  readonly #replacing = new Set<CidText>()
  readonly #stopping = new AbortController()
  #unsubscribe: (() => void) | undefined

  constructor(deps: CheckerDeps) {
    const { settings, trackerEvents, verified, clock } = deps
    this.#deps = deps
    this.#budget = new DiskBudget(clock, () => scrubSettingsOf(settings).bytesPerSecond)
    this.#results = new CheckResults(clock)
    this.#polled = new PolledTasks(clock, POLLED_MAX)
    this.#scrubber = new Scrubber(deps, {
      check: (pin, options, resumable) => this.#run(pin, options, resumable),
      scan: (options) => this.#scan(options),
    })
    this.#reported = new ExpiringSet(clock, REPORT_INTERVAL_MS)
    this.#logged = new ExpiringSet(clock, LOG_INTERVAL_MS)
    // A repair can come upon bad blocks that no check has reported.
    for (const event of ['damage', 'repair'] as const) trackerEvents.on(event, () => verified.clear())
    trackerEvents.on('ipfsBack', () => this.#scrubber.sampleWidely())
    trackerEvents.on('damage', (cid) => {
      this.#results.forget(cid)
      this.#scrubber.countDamage(cid)
    })
    trackerEvents.on('repair', (cid, blocks) => this.#scrubber.countRepair(cid, blocks))
  }

  async load(): Promise<void> {
    await this.#scrubber.load()
    this.#unsubscribe = this.#deps.ipfs.onBadBlock((block) => this.reportBadBlock(block))
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    this.#unsubscribe?.()
    await Promise.all([this.#polled.stop(), this.#scrubber.stop()])
  }

  /** Undefined if the IPFS node stores no blocks. */
  get scrubStatus(): ScrubStatus | undefined {
    return this.#scrubber.status
  }

  get alerts(): readonly Alert[] {
    return this.#scrubber.alerts
  }

  /** Reads a replica, and has it repaired if it is damaged. Throws if IPFS fails to read it. */
  async check(pin: Replica, options: CheckOptions): Promise<CheckResult> {
    return this.#results.get(pin, options) ?? this.#run(pin, options)
  }

  /** Whether IPFS stores all blocks of a pin, pinned or not. A collection asks this, and must not wait for handovers. */
  async hasAllBlocks(pin: Replica, options: AbortOptions): Promise<boolean> {
    if (!(await hasRoot(this.#deps.ipfs, pin.cid, options))) return false
    const { verdict } = await this.check(pin, { ...options, depth: 'whole', priority: 'retention' })
    return verdict === 'intact'
  }

  /** Like `check`, for a caller that cannot wait. The check goes on: ask again while the result is `reading`. */
  async poll(pin: Replica, options: CheckOptions & PollOptions): Promise<CheckResult | 'reading' | 'failed'> {
    const { priority, depth, client } = options
    const run = ({ signal }: { signal: AbortSignal }) =>
      this.#run(pin, { ...options, signal }).catch((err: unknown) => {
        // A quota's check is repeated within seconds, and would flood the log.
        const level = priority === 'handover' && !signal.aborted ? 'warn' : 'debug'
        this.#deps.logger[level]('cannot read a replica, so it is not confirmed', { cid: pin.cid, err })
        return 'failed' as const
      })
    const name = [`${laneOf(options)} ${String(client)}`, `${depth} ${pin.cid} ${pin.maxDepth}`] as const
    return this.#results.get(pin, options) ?? (await this.#polled.poll(name, run, options)) ?? 'reading'
  }

  /** Call this when IPFS has no intact copy of a block. If it should have one, the block's pins are found and repaired. */
  reportBadBlock(block: BadBlock): void {
    const { clock, logger } = this.#deps
    within(clock, PEER_TIMEOUT_MS, this.#stopping, (options) => this.#examine(block, options)).catch((err: unknown) =>
      logger.debug('cannot check a block for damage', { cid: block.cid, err }),
    )
  }

  async #examine({ cid, pin: root, why, isNew }: BadBlock, options: AbortOptions): Promise<void> {
    if (why !== undefined) {
      this.#search(cid, why, isNew)
      return this.#replace(cid)
    }
    const { self, state, ipfs, tracker, verified } = this.#deps
    // An upload must not rely on the block, even if no pin needs it now.
    if (verified.has(cid)) verified.clear()
    if (root !== undefined && (this.#reported.has(root) || tracker.isRepairing(root))) return
    const pin = root === undefined ? undefined : await state.get(root)
    // Which shard has a block is not known here, and a pin of limited depth may not include it.
    const owner = pin && pin.type !== PinType.meta && (pin.maxDepth < 0 || pin.cid === cid) ? pin : undefined
    if (this.#reported.has(owner?.cid ?? cid) || (owner !== undefined && !pinnedHere(owner, self))) return
    this.#reported.add(owner?.cid ?? cid)
    const isExpected = owner
      ? (await tracker.holding(owner.cid, options)) === 'pin'
      : (await ipfs.blockSizes([cid], options))[0] !== undefined
    if (!isExpected) return
    try {
      // The block may have arrived meanwhile.
      await ipfs.blockGet(cid, { ...options, isOffline: true })
    } catch (err) {
      if (!isClusterError(err, 'CONTENT_NOT_HERE')) throw err
      const fault = `block ${cid} is missing or corrupt`
      this.#search(cid, fault)
      if (owner !== undefined) await this.repair(owner.cid, fault)
    }
  }

  /** Repairs one block without waiting for the search for its pins, which can take as long as a scrub. */
  async #replace(cid: CidText): Promise<void> {
    const { ipfs, reader, logger } = this.#deps
    if (this.#replacing.has(cid) || this.#replacing.size >= REPLACING_MAX) return
    this.#replacing.add(cid)
    try {
      const options = { copiesOf: reader.copiesOf(pinOf(cid)), signal: this.#stopping.signal }
      const found = await ipfs.readBack({ cid, maxDepth: 0 }, options)
      if (found.repaired) logger.info('refetched a corrupt block', { cid })
    } finally {
      this.#replacing.delete(cid)
    }
  }

  #search(block: CidText, why: string, isNew = false): void {
    this.#deps.verified.clear()
    if (!this.#scrubber.searchFor(block, isNew)) return
    this.#results.countBadBlock()
    this.#logLoss('IPFS has lost a block; searching for its pins', { why })
  }

  #scan(options: ScanOptions): Promise<boolean> {
    const { ipfs, verified } = this.#deps
    const onRead: ScanOptions['onRead'] = async (bytes, position) => {
      await options.onRead(bytes, position)
      await this.#budget.pace(bytes, options)
    }
    return ipfs.scanBlocks({ ...options, onRead, onIntact: verified.begin('check') })
  }

  async #run(pin: Replica, options: CheckOptions, resumable?: ResumableRead): Promise<CheckResult> {
    const remember = this.#results.begin(pin, options)
    using _slot = await this.#queue.enter(options)
    const { found, uncounted } = await this.#read(pin, options, resumable)
    const result = { ...found, verdict: await this.#judge(pin, found, options) }
    // Blocks that can be read may still be garbage to the node.
    if (result.verdict === 'intact' && options.priority === 'handover') await this.#deps.ipfs.expectStored(pin, options)
    // A read that is part of a pass skips blocks, so it knows neither their present state nor the size of the pin.
    if (result.verdict === 'intact' && options.pass === undefined) remember(result)
    if (options.priority === 'scrub') await this.#budget.pace(uncounted, options)
    else this.#budget.charge(uncounted)
    return result
  }

  /** `uncounted` are the bytes that did not count against the budget during the read. */
  async #read(pin: Replica, options: CheckOptions, resumable: ResumableRead | undefined) {
    const { ipfs, clock } = this.#deps
    const { depth, priority, signal, pass, skipsLeaves = false, maxPaths = 0 } = options
    const idleMs = priority === 'handover' || options.failsIfIdle ? IDLE_MS : 0
    using idle = new Deadline(clock, idleMs, { signal, expired: () => timedOutAfter(idleMs) })
    let counted = 0
    const onBlock: ResumableRead['onBlock'] = async (bytes, position) => {
      counted += bytes
      await resumable?.onBlock(bytes, position)
      await this.#budget.pace(Math.max(bytes, PAGE_BYTES), options)
    }
    const found = await ipfs.readBack(depth === 'root' ? { cid: pin.cid, maxDepth: 0 } : pin, {
      isWhole: depth === 'whole',
      signal: idle.signal,
      skipsLeaves,
      maxPaths,
      ...(pass && { pass }),
      onIntact: this.#deps.verified.begin('check'),
      ...(resumable && { resumable: { from: resumable.from, onBlock } }),
      onProgress: ({ bytes = counted }) => {
        idle.restart()
        if (priority === 'scrub') return
        this.#budget.charge(bytes - counted)
        counted = bytes
      },
    })
    return { found, uncounted: Math.max(0, found.bytes - counted) }
  }

  async #judge(pin: Replica, found: ReadBack, options: CheckOptions): Promise<CheckResult['verdict']> {
    if (found.bad === 0) return 'intact'
    const { self, state, tracker } = this.#deps
    this.#results.forget(pin.cid)
    if (found.hasCorruptBlock) this.#deps.verified.clear()
    // Orphans and content that is kept for undo are read too, but only the pinset is repaired.
    const stored = await state.get(pin.cid)
    if (stored === undefined) return 'incomplete'
    // IPFS does not refetch a block that it has, so a corrupt one makes every attempt to pin fail.
    const isDamaged =
      found.hasCorruptBlock ||
      (options.hasFailed ? tracker.isRepairing(pin.cid) : await this.#isListed(pin, options.depth))
    if (!isDamaged) return 'incomplete'
    if (!pinnedHere(stored, self)) return tracker.repair(pin.cid).then(() => 'incomplete')
    await this.repair(pin.cid, found.why)
    return 'damaged'
  }

  /** Whether IPFS lists the pin. Without an answer it counts as listed: a needless repair is harmless, a missed one not. */
  #isListed(pin: Replica, depth: CheckOptions['depth']): Promise<boolean> {
    const { ipfs, clock } = this.#deps
    const ask = (to: AbortOptions) => (depth === 'root' ? isRootPinned(ipfs, pin.cid, to) : isPinned(ipfs, pin, to))
    return within(clock, PEER_TIMEOUT_MS, this.#stopping, ask).catch(() => true)
  }

  /** Call this for a pin that is known to lack a block. Once it resolves, the replica no longer counts as confirmed. */
  async repair(cid: CidText, why: string): Promise<void> {
    const { tracker } = this.#deps
    this.#results.forget(cid)
    if (!tracker.isRepairing(cid))
      this.#logLoss('IPFS has lost blocks of a pin; fetching them from other peers', { cid, why })
    await tracker.repair(cid)
  }

  #logLoss(what: string, fields: { cid?: CidText; why: string }): void {
    const isQuiet = this.#logged.has(what)
    if (!isQuiet) this.#logged.add(what)
    this.#deps.logger[isQuiet ? 'debug' : 'error'](`${what}. Check the disk of the IPFS repository`, fields)
  }
}
