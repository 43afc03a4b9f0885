import { type CidText, pinOf } from '@cluster/interface'
import { PROGRESS_MAX, type Progress } from '../rpc/progress.ts'
import type { AccountDeps } from './deps.ts'

const READERS = 16
/** Leaves readers for the others while one account has large DAGs. */
const READERS_PER_ACCOUNT = 4
/** The leader no longer needs a measurement that it has not asked about for this long. */
const ABANDONED_MS = 300_000

type Result = Pick<Progress, 'bytes' | 'sizing'>

interface Measurement {
  readonly cid: CidText
  readonly control: AbortController
  askedAt: number
  result: Result
}

interface Queue {
  /** Running, waiting and finished measurements. The first is the one that was asked about longest ago. */
  readonly all: Map<CidText, Measurement>
  readonly waiting: Set<Measurement>
  readers: number
}

/** Reads all blocks of pins in the background. Each account has a queue of its own, and they take turns. */
export class Measurements {
  readonly #deps: AccountDeps
  readonly #queues = new Map<string, Queue>()
  readonly #readers = new Set<Promise<void>>()
  #prunedAt = 0
  #isStopped = false

  constructor(deps: AccountDeps) {
    this.#deps = deps
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#prune(Number.POSITIVE_INFINITY)
    await Promise.all(this.#readers)
  }

  /** Starts the measurement if there is none, and returns its state. */
  poll(account: string, cid: CidText): Result {
    const now = this.#deps.clock.monotonic()
    if (now - this.#prunedAt >= ABANDONED_MS) this.#prune(now)
    const queue = this.#queues.get(account) ?? { all: new Map(), waiting: new Set(), readers: 0 }
    this.#queues.set(account, queue)
    const measurement = queue.all.get(cid) ?? this.#enqueue(queue, cid)
    measurement.askedAt = now
    queue.all.delete(cid)
    queue.all.set(cid, measurement)
    return measurement.result
  }

  #enqueue(queue: Queue, cid: CidText): Measurement {
    const [oldest] = queue.all.values()
    if (oldest !== undefined && queue.all.size >= PROGRESS_MAX) drop(queue, oldest)
    const measurement: Measurement = { cid, control: new AbortController(), askedAt: 0, result: { sizing: 'running' } }
    queue.waiting.add(measurement)
    this.#startNext()
    return measurement
  }

  #prune(now: number): void {
    this.#prunedAt = now
    for (const [account, queue] of this.#queues) {
      for (const measurement of queue.all.values())
        if (now - measurement.askedAt >= ABANDONED_MS) drop(queue, measurement)
      if (queue.all.size === 0) this.#queues.delete(account)
    }
  }

  #startNext(): void {
    if (this.#isStopped || this.#readers.size >= READERS) return
    for (const [account, queue] of this.#queues) {
      const [next] = queue.waiting
      if (next === undefined || queue.readers >= READERS_PER_ACCOUNT) continue
      // Round-robin: the account moves to the end.
      this.#queues.delete(account)
      this.#queues.set(account, queue)
      queue.waiting.delete(next)
      queue.readers++
      const reader: Promise<void> = this.#read(queue, next).finally(() => {
        queue.readers--
        this.#readers.delete(reader)
        this.#startNext()
      })
      this.#readers.add(reader)
      return
    }
  }

  async #read(queue: Queue, measurement: Measurement): Promise<void> {
    const { cid, control } = measurement
    const result = await this.#readWhole(cid, control.signal).catch(
      (err: unknown) => void this.#deps.logger.debug('cannot measure a pin', { cid, err }),
    )
    if (result !== undefined) measurement.result = result
    // The leader's next question starts the measurement again.
    else if (!control.signal.aborted) drop(queue, measurement)
  }

  /** A damaged replica is repaired. Until then it does not count as pinned, so the leader asks another peer. */
  async #readWhole(cid: CidText, signal: AbortSignal): Promise<Result | undefined> {
    const { ipfs, tracker } = this.#deps
    const read = await ipfs.readBack?.(pinOf(cid), { isWhole: true, signal })
    if (read?.bad === 0) return { bytes: read.bytes, sizing: read.notChecked ? 'impossible' : 'done' }
    await tracker.repair(cid)
    return undefined
  }
}

function drop(queue: Queue, measurement: Measurement): void {
  measurement.control.abort()
  queue.all.delete(measurement.cid)
  queue.waiting.delete(measurement)
}
