import { type AbortOptions, type Clock, errorText, type IpfsId, type PeerId, type Startable } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { Cached } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { IPFS_DOWN, type ReconcilerRole, type ReportChunk, type ReportRequest } from '@cluster/peer-kit/rpc'
import type { StatePinTracker } from '@cluster/replica'
import { pause, unlessAborted, within } from '@cluster/runtime'
import type { AdminStates } from '../membership/peers/index.ts'

/**
 * `IPFS_TIMEOUT_MS` plus `CATCH_UP_TIMEOUT_MS` must stay below the idle timeout of the peer that requests the report.
 */
const IPFS_TIMEOUT_MS = 5_000
const CATCH_UP_TIMEOUT_MS = 3_000
/** How long the result of the IPFS health check is reused for further reports. */
const IPFS_FRESH_MS = 250
const POLL_MS = 25
/**
 * The tracker compares the pinset with IPFS on its own. If that has not finished after this long, it probably failed,
 * so the reporter starts another comparison.
 */
const COMPARE_AGAIN_MS = 60_000

export interface ReporterDeps {
  readonly tracker: Pick<StatePinTracker, 'deviations' | 'hasCompared' | 'verify'>
  readonly ipfs: Pick<IpfsPort, 'id' | 'indexVersion'>
  readonly adminStates: Pick<AdminStates, 'merge' | 'records'>
  readonly appliedIndex: () => number
  readonly policy: ConsensusPolicy
  readonly role: () => ReconcilerRole
  readonly clock: Clock
}

/**
 * Produces this peer's replica report, which lists the pins whose state in the local IPFS node differs from their
 * allocations. An allocated pin that is not listed counts as a confirmed replica.
 */
export class Reporter implements Startable {
  readonly #deps: ReporterDeps
  readonly #ipfsIdentity: Cached<IpfsId>
  #control: AbortController | undefined
  #ipfsId: PeerId | undefined
  /** IPFS was unreachable or its ID changed, so it may have lost pins. */
  #isInDoubt = false
  #verifying: Promise<void> | undefined
  #comparedAt = 0
  #isInSync = false
  #onOutOfSync = () => {}

  constructor(deps: ReporterDeps) {
    const { ipfs, clock } = deps
    this.#deps = deps
    this.#ipfsIdentity = new Cached(clock, IPFS_FRESH_MS, () => within(clock, IPFS_TIMEOUT_MS, {}, (to) => ipfs.id(to)))
  }

  /** Call this once the tracker is running. */
  async start(): Promise<void> {
    this.#control = new AbortController()
    this.#comparedAt = this.#deps.clock.monotonic()
  }

  async stop(): Promise<void> {
    this.#control?.abort()
    await this.#verifying
  }

  /** Whether this peer's last report succeeded and listed no differences between its allocations and its IPFS node. */
  get isInSync(): boolean {
    return this.#isInSync
  }

  onOutOfSync(listener: () => void): void {
    this.#onOutOfSync = listener
  }

  async *report(request: ReportRequest, options: AbortOptions = {}): AsyncIterable<ReportChunk> {
    const { tracker, adminStates, role, appliedIndex } = this.#deps
    // Exchange admin states (drain, leave and so on) with the caller. If two peers are departing concurrently, this
    // ensures that at least one learns of the other's departure.
    adminStates.merge(request.notes)
    yield { type: 'head', role: role(), notes: adminStates.records }
    const error = await this.#prepare(request, options).then(() => '', errorText)
    options.signal?.throwIfAborted()
    const isBehind = appliedIndex() < request.index
    let isEmpty = error === ''
    for await (const pins of error === '' ? tracker.deviations() : []) {
      isEmpty = false
      yield { type: 'deviations', pins }
    }
    const wasInSync = this.#isInSync
    this.#isInSync = isEmpty
    if (wasInSync && !isEmpty) this.#onOutOfSync()
    yield { type: 'end', error, isBehind, ipfsId: this.#ipfsId }
  }

  /** Waits until this peer can confirm its replicas. If it cannot, throws an error that says why. */
  async #prepare({ index, version = '', isVerified }: ReportRequest, options: AbortOptions): Promise<void> {
    const { tracker, ipfs, appliedIndex, policy, clock } = this.#deps
    if (this.#control === undefined) throw new Error('it is starting')
    await this.#checkIpfs(options)
    // While IPFS rebuilds its index, intact replicas look missing, and this peer would seem to have nothing to lose.
    if (isVerified) await within(clock, CATCH_UP_TIMEOUT_MS, options, (to) => ipfs.indexVersion(to))
    const now = clock.monotonic()
    if (tracker.hasCompared) this.#comparedAt = now
    if (this.#isInDoubt || now - this.#comparedAt >= COMPARE_AGAIN_MS) this.#verifyOnce(this.#control.signal)
    const hasCompared = () => tracker.hasCompared && !this.#isInDoubt
    let hasVersion = false
    const hasApplied = () => hasVersion && appliedIndex() >= index
    for (let waited = 0; waited < CATCH_UP_TIMEOUT_MS; waited += POLL_MS) {
      hasVersion ||= await policy.sync.includes(version)
      if (hasApplied() && (isVerified || hasCompared())) break
      await pause(clock, POLL_MS, options.signal)
    }
    // A pin that a report does not list counts as confirmed. A peer can lack a version for any length of time.
    if (!hasVersion || (isVerified && !hasApplied()))
      throw new Error('it has not applied the latest changes of the pinset')
    if (isVerified) await tracker.verify(options)
    else if (!hasCompared()) throw new Error('it is still comparing the pinset with its IPFS')
  }

  async #checkIpfs(options: AbortOptions): Promise<void> {
    const failed = (err: unknown) => ({ id: undefined, error: errorText(err) })
    const { id, error } = await unlessAborted(this.#ipfsIdentity.get(), options.signal).catch(failed)
    options.signal?.throwIfAborted()
    this.#isInDoubt ||= error !== '' || (this.#ipfsId !== undefined && id !== this.#ipfsId)
    if (error !== '') throw new Error(IPFS_DOWN + error)
    this.#ipfsId = id
  }

  #verifyOnce(signal: AbortSignal): void {
    const end = (isInDoubt: boolean) => () => {
      this.#isInDoubt = isInDoubt
      this.#verifying = undefined
    }
    // If the verification fails, `isInDoubt` stays set. This peer then keeps reporting the error, and verifies again
    // when the next report is requested.
    this.#verifying ??= this.#deps.tracker.verify({ signal }).then(end(false), end(true))
  }
}
