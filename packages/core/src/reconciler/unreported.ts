import { type AbortOptions, isAllocatedTo, type PeerId } from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { ClusterDeps } from '../cluster/deps.ts'
import { hasAllBlocks } from '../cluster/gc.ts'
import { confirmedOf, isAwaited, mayHold, type ObservedPin } from '../replicas/observed.ts'
import type { Report } from '../replicas/report.ts'
import { hasRoot } from '../tracker/root-checks.ts'

const CONCURRENCY = 8
/** A peer that is still reading blocks after this long has many of them, and is assumed to store the pin. */
const TIMEOUT_MS = 10_000

/** Whether a peer that cannot report retained replicas may have one of this under-replicated pin. */
export const mayRetain = (observed: ObservedPin, peer: PeerId): boolean =>
  observed.replicas.get(peer) === 'unknown' &&
  !isAllocatedTo(observed.pin, peer) &&
  confirmedOf(observed) < Math.max(1, observed.pin.replicationFactorMin)

/**
 * Queries a departing peer for content that its report omits. This is unpinned content that may be the only copy,
 * because it was added directly to the peer's IPFS node or arrived after its pin attempt. For an earlier release, it
 * also covers retained replicas. Go peers cannot be queried.
 */
export class UnreportedContent {
  readonly #deps: ClusterDeps
  readonly #report: Report | undefined
  #budget: number

  /** `max` limits the pins that are read block by block. */
  constructor(deps: ClusterDeps, report: Report | undefined, max: number) {
    this.#deps = deps
    this.#report = report
    this.#budget = max
  }

  /** Returns the same pins, with `unchecked` where the peer may store the content, and `absent` where it does not. */
  async mark(pins: readonly ObservedPin[], options: AbortOptions): Promise<readonly ObservedPin[]> {
    const report = this.#report
    if (report === undefined) return pins
    const marked = new Map<ObservedPin, ObservedPin>()
    const queue = this.#inDoubt(report, pins).values()
    const worker = async () => {
      for (const observed of queue) {
        const isStored = await this.#mayStore(report, observed, options)
        if (isStored === mayHold(observed.replicas.get(report.peer))) continue
        const replicas = new Map(observed.replicas).set(report.peer, isStored ? 'unchecked' : 'absent')
        marked.set(observed, { ...observed, replicas })
      }
    }
    await Promise.all(Array.from({ length: CONCURRENCY }, worker))
    return pins.map((each) => marked.get(each) ?? each)
  }

  #inDoubt({ peer, kind, confirms }: Report, pins: readonly ObservedPin[]): readonly ObservedPin[] {
    if (!confirms || kind === 'go') return []
    if (kind === 'earlier') return pins.filter((each) => mayRetain(each, peer))
    const unavailable = pins.filter((each) => !mayHold(each.replicas.get(peer)) && confirmedOf(each) === 0)
    const queried = unavailable.slice(0, this.#budget)
    this.#budget -= queried.length
    return queried
  }

  async #mayStore({ peer, kind }: Report, observed: ObservedPin, options: AbortOptions): Promise<boolean> {
    const { pin } = observed
    const needsAll = kind === 'current' && !isAwaited(observed, peer)
    const deps = this.#deps
    const call = async (to: AbortOptions) => {
      if (peer === deps.self) return needsAll ? hasAllBlocks(deps, pin, to) : hasRoot(deps.ipfs, pin.cid, to)
      if (needsAll) return deps.remote.storesWhole(peer, pin.cid, to)
      return (await deps.remote.blockGet(peer, pin.cid, to)).length > 0
    }
    try {
      return await within(deps.clock, TIMEOUT_MS, options, call)
    } catch (err) {
      options.signal?.throwIfAborted()
      deps.logger.debug('cannot find out whether a peer stores a pin; assuming that it does', { cid: pin.cid, err })
      return true
    }
  }
}
