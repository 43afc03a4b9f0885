import { targetOf } from '@cluster/accounts'
import {
  type AbortOptions,
  type CidText,
  IpfsPinStatus,
  type Pin,
  pinOf,
  type ReadBack,
  type ReadBackOptions,
  TrackerStatus,
} from '@cluster/interface'
import { isSizedByRoot, sizeFromRoot } from '../capacity/root-size.ts'
import type { Progress, ProgressQuestion } from '../rpc/progress.ts'
import type { AccountDeps } from './deps.ts'

const READERS = 8
/** Running, waiting and finished measurements. A finished one is dropped when it is read, or to make room. */
const MEASUREMENTS_MAX = 1_000

const STATUSES: ReadonlyMap<TrackerStatus, Progress['status']> = new Map([
  [TrackerStatus.pinned, 'pinned'],
  [TrackerStatus.pinning, 'pinning'],
  [TrackerStatus.pinError, 'failed'],
])

interface Measurement {
  readonly pin: Pin
  bytes: number
  sizing: NonNullable<Progress['sizing']>
}

/**
 * Answers the leader's questions about this peer's replicas. The sizes in a root block are only the author's claim, so
 * for an account with a byte quota, all blocks are read once.
 */
export class ProgressReporter {
  readonly #deps: AccountDeps
  readonly #measurements = new Map<string, Measurement>()
  readonly #waiting: Measurement[] = []
  readonly #readers = new Set<Promise<void>>()
  readonly #control = new AbortController()

  constructor(deps: AccountDeps) {
    this.#deps = deps
  }

  async stop(): Promise<void> {
    this.#control.abort()
    await Promise.all(this.#readers)
  }

  report(questions: readonly ProgressQuestion[], options: AbortOptions): Promise<readonly Progress[]> {
    return Promise.all(questions.map((question) => this.#answer(question, options)))
  }

  async #answer(question: ProgressQuestion, options: AbortOptions): Promise<Progress> {
    const { state, tracker, ipfs } = this.#deps
    const { size } = question
    const { cid, mode } = targetOf(question)
    const stored = await state.get(cid)
    // This peer has not applied the request yet.
    if (stored === undefined || (mode === 'recursive' && stored.maxDepth >= 0)) return { status: 'queued' }
    const pin = pinOf(cid, { mode })
    const tracked = STATUSES.get((await tracker.status(cid, options)).status) ?? 'queued'
    const isRootOfPending = mode === 'direct' && stored.maxDepth < 0 && tracked !== 'pinned'
    const status = isRootOfPending && (await this.#isPinnedDirectly(pin, options)) ? 'pinned' : tracked
    if (size === undefined || status === 'queued') return { status }
    const declared = await this.#declared(pinOf(question.cid, { mode: question.mode }), options)
    if (status !== 'pinned') {
      const fetched = mode === 'recursive' ? (await tracker.explain(cid)).operation?.bytes : undefined
      return { status, bytes: larger(declared, fetched) }
    }
    if (size === 'bound') return { status, bytes: declared }
    const isDeclared = question.mode === 'direct' || (size === 'declared' && isSizedByRoot(question.cid, -1))
    if (isDeclared || ipfs.readBack === undefined) return { status, bytes: declared, sizing: 'done' }
    const { bytes, sizing } = this.#measure(pin)
    return { status, bytes: larger(declared, bytes), sizing }
  }

  /** If IPFS cannot tell, the tracker's status already says so. */
  async #isPinnedDirectly(pin: Pin, options: AbortOptions): Promise<boolean> {
    return (await this.#deps.ipfs.pinLsCid(pin, options).catch(() => undefined)) === IpfsPinStatus.direct
  }

  async #declared(pin: Pin, options: AbortOptions): Promise<number | undefined> {
    const { capacity, ipfs } = this.#deps
    const [known] = await capacity.sizes.known.cached([pin])
    if (known !== undefined || !isSizedByRoot(pin.cid, pin.maxDepth)) return known
    // A root block that cannot be read leaves the size unknown.
    const root = await ipfs.blockGet(pin.cid, { ...options, isOffline: true }).catch(() => undefined)
    return root && sizeFromRoot(pin.cid, pin.maxDepth, root)
  }

  #measure(pin: Pin): Omit<Measurement, 'pin'> {
    const all = this.#measurements
    const key: CidText = pin.cid
    const known = all.get(key)
    if (known !== undefined) {
      if (known.sizing !== 'running') all.delete(key)
      return known
    }
    const measurement: Measurement = { pin, bytes: 0, sizing: 'running' }
    if (all.size >= MEASUREMENTS_MAX) for (const [cid, { sizing }] of all) if (sizing !== 'running') all.delete(cid)
    if (all.size >= MEASUREMENTS_MAX) return measurement
    all.set(key, measurement)
    this.#waiting.push(measurement)
    if (this.#readers.size < READERS) {
      const reader: Promise<void> = this.#read().finally(() => this.#readers.delete(reader))
      this.#readers.add(reader)
    }
    return measurement
  }

  async #read(): Promise<void> {
    const { logger } = this.#deps
    for (let next = this.#waiting.shift(); next && !this.#control.signal.aborted; next = this.#waiting.shift()) {
      const measurement = next
      const { pin } = measurement
      const onProgress = ({ bytes }: { bytes: number | undefined }) => {
        measurement.bytes = bytes ?? measurement.bytes
      }
      const read = await this.#readWhole(pin, onProgress).catch(
        (err: unknown) => void logger.debug('cannot measure a pin', { cid: pin.cid, err }),
      )
      // The leader's next question starts the measurement again.
      if (read === undefined) this.#measurements.delete(pin.cid)
      else Object.assign(measurement, { bytes: read.bytes, sizing: read.notChecked ? 'impossible' : 'done' })
    }
  }

  /** A damaged replica is repaired. Until then it does not count as pinned, so the leader asks another peer. */
  async #readWhole(pin: Pin, onProgress: NonNullable<ReadBackOptions['onProgress']>): Promise<ReadBack | undefined> {
    const { ipfs, tracker } = this.#deps
    const read = await ipfs.readBack?.(pin, {
      isWhole: true,
      onProgress,
      signal: AbortSignal.any([this.#control.signal]),
    })
    if (read === undefined || read.bad === 0) return read
    await tracker.repair(pin.cid)
    return undefined
  }
}

const larger = (a: number | undefined, b: number | undefined): number | undefined =>
  a === undefined || b === undefined ? (a ?? b) : Math.max(a, b)
