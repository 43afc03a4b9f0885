import type { AbortOptions, CidText, PeerId, Pin, PinInfo } from '@cluster/interface'
import { hasRoot } from '@cluster/peer-kit/ipfs'
import type { ContentRequest, Progress, ProgressQuestion, ReadRequest, ReadResult } from '@cluster/peer-kit/rpc'
import { HOLDINGS, ORPHANS_MAX } from '@cluster/peer-kit/rpc'
import type { ControlledTracker, Holds, Orphans, ReplicaChecker } from '@cluster/replica'
import { mapInParallel } from '@cluster/runtime/parallel'
import { type ProgressDeps, progressOf } from './progress.ts'

export const LOOKUP_CONCURRENCY = 4

export interface OwnHoldingsDeps extends ProgressDeps {
  readonly tracker: ProgressDeps['tracker'] & Pick<ControlledTracker, 'holding'>
  readonly holds: Pick<Holds, 'protect'>
  readonly orphans: Orphans | undefined
  readonly links: { connectTo(peer: PeerId): Promise<unknown> }
  readonly hasContentToHandOver: (pin: Pin, options: AbortOptions) => Promise<boolean>
}

/** Answers what this peer has, in the same way to other peers and to itself. The methods are named as in `LocalPeer`. */
export class OwnHoldings {
  readonly #deps: OwnHoldingsDeps

  constructor(deps: OwnHoldingsDeps) {
    this.#deps = deps
  }

  status(cid: CidText, options: AbortOptions): Promise<PinInfo> {
    return this.#deps.tracker.status(cid, options)
  }

  progress(question: ProgressQuestion, options: AbortOptions): Promise<Progress> {
    return progressOf(this.#deps, question, options)
  }

  /** One byte per CID, which is an index into `HOLDINGS`. */
  async holdings(cids: readonly CidText[], options: AbortOptions & { readonly from?: PeerId }): Promise<Uint8Array> {
    const { tracker, links } = this.#deps
    const holdings = await mapInParallel(cids, LOOKUP_CONCURRENCY, (cid) => tracker.holding(cid, options))
    // Dial the caller's IPFS node too, since it may be unable to dial this one, for example because of a NAT.
    if (options.from !== undefined && holdings.some((holding) => holding !== 'none')) void links.connectTo(options.from)
    return Uint8Array.from(holdings, (holding) => HOLDINGS.indexOf(holding))
  }

  hasRoot(cid: CidText, options: AbortOptions): Promise<boolean> {
    return hasRoot(this.#deps.ipfs, cid, options)
  }

  async storesWhole(cid: CidText, options: AbortOptions): Promise<boolean> {
    const pin = await this.#deps.state.get(cid)
    return pin !== undefined && this.#deps.hasContentToHandOver(pin, options)
  }

  /** Waits for the scan of IPFS, and returns up to `ORPHANS_MAX` orphans. */
  async orphans(options: AbortOptions): Promise<CidText[]> {
    const { orphans } = this.#deps
    await orphans?.whenScanned(options)
    const cids: CidText[] = []
    for await (const cid of orphans?.list(options) ?? []) if (cids.push(cid) === ORPHANS_MAX) break
    return cids
  }

  /**
   * Whether IPFS has all blocks of the content, in the pinset or not. Except in a dry run, a running collection does not
   * delete them afterwards.
   */
  async hasContent({ isDryRun, ...content }: ContentRequest, options: AbortOptions): Promise<boolean> {
    const { holds, checker } = this.#deps
    if (!isDryRun) await holds.protect({ root: content.cid, depth: content.maxDepth, reason: 'undo' }, options)
    const how = { depth: 'whole', priority: 'verify', client: 'undo', failsIfIdle: true } as const
    const { verdict } = await checker.check(content, { ...options, ...how })
    return verdict === 'intact'
  }

  /**
   * Checks this peer's replica before another is given up (docs/internals/replication.md#the-safety-invariant). It does
   * not wait for a long read: ask again while the result is `reading`.
   */
  async readReplica({ isWhole, ...pin }: ReadRequest, options: AbortOptions): Promise<ReadResult> {
    const { state, checker } = this.#deps
    const stored = await state.get(pin.cid)
    const poll = (depth: 'root' | 'path' | 'whole') => checker.poll(pin, { ...options, depth, priority: 'handover' })
    if (pin.maxDepth === 0) return replyOf(await poll('root'))
    // The two peers have different versions of the pin, so blocks may be missing for a good reason.
    if (stored !== undefined && pin.maxDepth !== stored.maxDepth) return 'unknown'
    if (!isWhole) return replyOf(await poll('path'))
    const whole = await poll('whole')
    if (whole === 'failed' || (whole !== 'reading' && !whole.isCached)) return replyOf(whole)
    // Reading a path notices a disk that has been replaced since the whole read was requested.
    const ofPath = replyOf(await poll('path'))
    return ofPath === 'intact' ? replyOf(whole) : ofPath
  }
}

function replyOf(polled: Awaited<ReturnType<ReplicaChecker['poll']>>): ReadResult {
  const state = typeof polled === 'string' ? polled : polled.verdict
  return state === 'failed' || state === 'incomplete' ? 'unknown' : state
}
