import {
  type AbortOptions,
  type CidText,
  type Clock,
  type GlobalPinInfo,
  isClusterError,
  type PeerId,
  type PinInfo,
  type Timer,
} from '@cluster/interface'

export type StatusStream = (peer: PeerId, options: AbortOptions) => AsyncIterable<readonly PinInfo[]>

export interface MergeOptions extends AbortOptions {
  clock: Clock
  /** A peer that sends no status for this long counts as failed. */
  idleMs: number
  globalOf: (infos: readonly PinInfo[]) => GlobalPinInfo
  /** Returns the status to report for a CID on a failed peer, or undefined to report none. */
  failed: (peer: PeerId, cid: CidText, err: unknown) => Promise<PinInfo | undefined>
  onFailure: (peer: PeerId, err: unknown) => void
}

/**
 * How many pin statuses one peer's stream may be ahead of the slowest stream. This limit is raised if the streams would
 * otherwise deadlock. It is small because V8 copies the buffered statuses in every minor garbage collection. That takes
 * 10 ms when two streams are each 4,096 statuses ahead.
 */
const AHEAD_MAX = 512
/** Number of CIDs per output batch. Backpressure applies while more than one batch is waiting. */
const BATCH_SIZE = 256

/** The statuses of one CID, one for each peer, in the order of the peers. */
type Statuses = (PinInfo | undefined)[]

/**
 * Merges the status streams of all peers into one object per CID. A CID is complete once every open stream has reported
 * it. Little has to be buffered for TypeScript peers: they all list their pins in the same order, and a stream that
 * gets ahead is paused. Go peers use a different order, so merging their streams needs more memory.
 */
export async function* mergeStatuses(
  peers: readonly PeerId[],
  call: StatusStream,
  options: MergeOptions,
): AsyncIterable<readonly GlobalPinInfo[]> {
  const merge = new Merge(peers, options)
  try {
    for (const peerIndex of peers.keys()) void merge.read(peerIndex, call)
    yield* merge.results()
  } finally {
    merge.cancel()
  }
}

/** Aborts a stream that is idle for too long. Uses a single timer, since there may be millions of statuses. */
class IdleWatch {
  readonly #clock: Clock
  readonly #idleMs: number
  readonly #control = new AbortController()
  #since: number | undefined
  #timer: Timer

  constructor(clock: Clock, idleMs: number) {
    this.#clock = clock
    this.#idleMs = idleMs
    this.#since = clock.monotonic()
    this.#timer = this.#schedule(idleMs)
  }

  get signal(): AbortSignal {
    return this.#control.signal
  }

  pause(): void {
    this.#since = undefined
  }

  resume(): void {
    this.#since = this.#clock.monotonic()
  }

  stop(): void {
    this.#timer.cancel()
  }

  #schedule(delayMs: number): Timer {
    return this.#clock.schedule(delayMs, () => {
      const idle = this.#since === undefined ? 0 : this.#clock.monotonic() - this.#since
      if (idle >= this.#idleMs) this.#control.abort(new Error(`timed out after ${this.#idleMs / 1000}s`))
      else this.#timer = this.#schedule(this.#idleMs - idle)
    })
  }
}

class Merge {
  readonly #peers: readonly PeerId[]
  readonly #options: MergeOptions
  /** The indexes of the peers whose streams are still open. */
  #open: readonly number[]
  readonly #failures = new Map<number, unknown>()
  #partial = new Map<CidText, Statuses>()
  #completed = 0
  /** Batches of complete CIDs, waiting for the consumer. */
  readonly #ready: Statuses[][] = []
  /** For each peer, the number of CIDs it has reported that are not complete yet. */
  readonly #ahead: number[]
  readonly #control = new AbortController()
  readonly #readers = new Set<() => void>()
  #wakeResults = () => {}
  #waiting = 0
  #allowance = AHEAD_MAX

  constructor(peers: readonly PeerId[], options: MergeOptions) {
    this.#peers = peers
    this.#options = options
    this.#open = [...peers.keys()]
    this.#ahead = peers.map(() => 0)
  }

  cancel(): void {
    this.#control.abort()
    this.#wakeReaders()
  }

  async read(peerIndex: number, call: StatusStream): Promise<void> {
    const peer = this.#peers[peerIndex] ?? ''
    const { signal, clock, idleMs } = this.#options
    const watch = new IdleWatch(clock, idleMs)
    const signals = [this.#control.signal, watch.signal, ...(signal === undefined ? [] : [signal])]
    const ended = () => this.#control.signal.aborted || signal?.aborted === true
    try {
      for await (const infos of call(peer, { signal: AbortSignal.any(signals) })) {
        watch.pause()
        for (const info of infos) this.#add(peerIndex, info.peer === peer ? info : { ...info, peer })
        this.#wakeResults()
        // These statuses may have unblocked paused streams.
        if (this.#waiting > 0) this.#wakeReaders()
        while (this.#mustWait(peerIndex)) await this.#wait()
        if (ended()) return
        watch.resume()
      }
    } catch (err) {
      if (ended()) return
      if (!isClusterError(err, 'RPC_NOT_AUTHORIZED')) {
        this.#failures.set(peerIndex, err)
        this.#options.onFailure(peer, err)
      }
    } finally {
      watch.stop()
      this.#close(peerIndex)
    }
  }

  async *results(): AsyncIterable<readonly GlobalPinInfo[]> {
    const { signal, globalOf } = this.#options
    const aborted = () => this.#wakeResults()
    signal?.addEventListener('abort', aborted, { once: true })
    try {
      for (;;) {
        signal?.throwIfAborted()
        const ready = this.#ready.shift()
        if (ready !== undefined) {
          if (this.#failures.size > 0) for (const statuses of ready) await this.#addFailed(statuses)
          yield ready.map((statuses) => globalOf(statuses.filter((info) => info !== undefined)))
          this.#wakeReaders()
        } else if (this.#open.length === 0) {
          return
        } else {
          await new Promise<void>((resolve) => {
            this.#wakeResults = resolve
          })
        }
      }
    } finally {
      signal?.removeEventListener('abort', aborted)
    }
  }

  async #addFailed(statuses: Statuses): Promise<void> {
    const cid = statuses.find((info) => info !== undefined)?.cid ?? ''
    for (const [peerIndex, err] of this.#failures)
      statuses[peerIndex] ??= await this.#options.failed(this.#peers[peerIndex] ?? '', cid, err)
  }

  #add(peerIndex: number, info: PinInfo): void {
    let statuses = this.#partial.get(info.cid)
    if (statuses === undefined) {
      statuses = this.#peers.map(() => undefined)
      this.#partial.set(info.cid, statuses)
    }
    if (statuses[peerIndex] === undefined) this.#count(peerIndex, 1)
    statuses[peerIndex] = info
    if (this.#isComplete(statuses)) this.#complete(info.cid, statuses)
  }

  #isComplete(statuses: Statuses): boolean {
    for (const peerIndex of this.#open) if (statuses[peerIndex] === undefined) return false
    return true
  }

  #complete(cid: CidText, statuses: Statuses): void {
    this.#partial.delete(cid)
    // Copy the Map regularly, so that it stays in V8's young generation. Once promoted to the old generation, it would
    // accumulate garbage there: 150 MB for a million CIDs.
    if (++this.#completed % AHEAD_MAX === 0 && this.#partial.size <= 2 * AHEAD_MAX)
      this.#partial = new Map(this.#partial)
    for (const peerIndex of statuses.keys()) if (statuses[peerIndex] !== undefined) this.#count(peerIndex, -1)
    const last = this.#ready.at(-1)
    if (last === undefined || last.length === BATCH_SIZE) this.#ready.push([statuses])
    else last.push(statuses)
  }

  #close(peerIndex: number): void {
    this.#open = this.#open.filter((other) => other !== peerIndex)
    for (const [cid, statuses] of this.#partial) if (this.#isComplete(statuses)) this.#complete(cid, statuses)
    this.#wakeResults()
    this.#wakeReaders()
  }

  #count(peerIndex: number, by: number): void {
    this.#ahead[peerIndex] = (this.#ahead[peerIndex] ?? 0) + by
  }

  #mustWait(peerIndex: number): boolean {
    if (this.#control.signal.aborted) return false
    if (this.#ready.length > 1) return true
    if ((this.#ahead[peerIndex] ?? 0) < this.#allowance) return false
    // If every other stream is already paused, the peers list CIDs in different orders: raise the limit to avoid a
    // deadlock.
    if (this.#waiting + 1 < this.#open.length) return true
    this.#allowance *= 2
    this.#wakeReaders()
    return false
  }

  async #wait(): Promise<void> {
    this.#waiting++
    await new Promise<void>((resolve) => this.#readers.add(resolve))
    this.#waiting--
  }

  #wakeReaders(): void {
    if (this.#readers.size === 0) return
    for (const wake of this.#readers) wake()
    this.#readers.clear()
  }
}
