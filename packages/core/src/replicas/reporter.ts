import {
  type AbortOptions,
  type Clock,
  errorText,
  type IpfsConnector,
  type IpfsId,
  type PeerId,
  type Startable,
} from '@cluster/interface'
import { pause, unlessAborted, within } from '@cluster/runtime'
import type { AdminStates } from '../cluster/admin-states.ts'
import { Recent } from '../cluster/recent.ts'
import type { ReconcilerRole, ReportChunk, ReportRequest } from '../rpc/replica-report.ts'
import type { StatePinTracker } from '../tracker/pin-tracker.ts'

/** Together these stay below the idle timeout of the peer that asks. */
const IPFS_TIMEOUT_MS = 5_000
const CATCH_UP_TIMEOUT_MS = 3_000
/** The reports to all peers share an answer of IPFS for this long. */
const IPFS_FRESH_MS = 250
const POLL_MS = 25
/** The tracker's own comparison has probably failed if it has not ended by then. */
const COMPARE_AGAIN_MS = 60_000

export interface ReporterDeps {
  readonly tracker: Pick<StatePinTracker, 'deviations' | 'hasCompared' | 'verify'>
  readonly ipfs: Pick<IpfsConnector, 'id'>
  readonly adminStates: Pick<AdminStates, 'hear' | 'notes'>
  readonly appliedIndex: () => number
  readonly role: () => ReconcilerRole
  readonly clock: Clock
}

/** Reports how the IPFS of this peer deviates from its allocations. Every other allocated pin is a confirmed replica. */
export class Reporter implements Startable {
  readonly #deps: ReporterDeps
  readonly #ipfsAnswer: Recent<IpfsId>
  #control: AbortController | undefined
  #ipfsId: PeerId | undefined
  /** IPFS was unreachable or is another node, so it may have lost pins. */
  #isInDoubt = false
  #verifying: Promise<void> | undefined
  #comparedAt = 0
  #isInSync = false
  #onOutOfSync = () => {}

  constructor(deps: ReporterDeps) {
    const { ipfs, clock } = deps
    this.#deps = deps
    this.#ipfsAnswer = new Recent(clock, IPFS_FRESH_MS, () => within(clock, IPFS_TIMEOUT_MS, {}, (to) => ipfs.id(to)))
  }

  /** Call it once the tracker runs. */
  async start(): Promise<void> {
    this.#control = new AbortController()
    this.#comparedAt = this.#deps.clock.monotonic()
  }

  async stop(): Promise<void> {
    this.#control?.abort()
    await this.#verifying
  }

  /** Whether the last report was complete and empty. */
  get isInSync(): boolean {
    return this.#isInSync
  }

  onOutOfSync(listener: () => void): void {
    this.#onOutOfSync = listener
  }

  async *report(request: ReportRequest, options: AbortOptions = {}): AsyncIterable<ReportChunk> {
    const { tracker, adminStates, role, appliedIndex } = this.#deps
    // Exchanging notes here means that of two peers departing at once, at least one learns of the other.
    adminStates.hear(request.notes)
    yield { type: 'head', role: role(), notes: adminStates.notes }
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

  /** Throws the reason if this peer cannot confirm its replicas. */
  async #prepare({ index, isVerified }: ReportRequest, options: AbortOptions): Promise<void> {
    const { tracker, appliedIndex, clock } = this.#deps
    if (this.#control === undefined) throw new Error('it is starting')
    await this.#checkIpfs(options)
    const now = clock.monotonic()
    if (tracker.hasCompared) this.#comparedAt = now
    if (this.#isInDoubt || now - this.#comparedAt >= COMPARE_AGAIN_MS) this.#verifyOnce(this.#control.signal)
    const hasCompared = () => tracker.hasCompared && !this.#isInDoubt
    for (let waited = 0; waited < CATCH_UP_TIMEOUT_MS; waited += POLL_MS) {
      if (appliedIndex() >= index && (isVerified || hasCompared())) break
      await pause(clock, POLL_MS, options.signal)
    }
    if (isVerified && appliedIndex() < index) throw new Error('it has not applied the latest changes of the pinset')
    if (isVerified) await tracker.verify(options)
    else if (!hasCompared()) throw new Error('it is still comparing the pinset with its IPFS')
  }

  async #checkIpfs(options: AbortOptions): Promise<void> {
    const unanswered = (err: unknown) => ({ id: undefined, error: errorText(err) })
    const { id, error } = await unlessAborted(this.#ipfsAnswer.get(), options.signal).catch(unanswered)
    options.signal?.throwIfAborted()
    this.#isInDoubt ||= error !== '' || (this.#ipfsId !== undefined && id !== this.#ipfsId)
    if (error !== '') throw new Error(`its IPFS does not answer: ${error}`)
    this.#ipfsId = id
  }

  #verifyOnce(signal: AbortSignal): void {
    const end = (isInDoubt: boolean) => () => {
      this.#isInDoubt = isInDoubt
      this.#verifying = undefined
    }
    // A failure keeps the doubt: the reports say so, and the next one tries again.
    this.#verifying ??= this.#deps.tracker.verify({ signal }).then(end(false), end(true))
  }
}
