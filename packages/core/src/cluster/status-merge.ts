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
  /** A peer that gives no status for so many milliseconds counts as failed. */
  idleMs: number
  globalOf: (infos: readonly PinInfo[]) => GlobalPinInfo
  /** The status of a CID on a peer that has failed; undefined if there is none. */
  failed: (peer: PeerId, cid: CidText, err: unknown) => Promise<PinInfo | undefined>
  onFailure: (peer: PeerId, err: unknown) => void
}

/**
 * A peer may be so many statuses ahead of the slowest one. More are allowed if all would wait for each other otherwise.
 * Each search for garbage copies the statuses that wait: with 4,096 for each of two peers, it takes 10 ms.
 */
const AHEAD = 512
/** The reader gets so many CIDs at once. Peers have to wait while more than that are ready. */
const READY = 256

/** The statuses of one CID, one for each peer, in the order of the peers. */
type Words = (PinInfo | undefined)[]

/**
 * Merges the streams of all peers into one object for each CID. A CID is complete when all peers whose streams are
 * still open have named it. Our peers list the pinset in the same order. A peer that is ahead waits, so only little is
 * in memory. A Go peer has another order, which takes more memory.
 */
export async function* mergeStatuses(
  peers: readonly PeerId[],
  ask: StatusStream,
  options: MergeOptions,
): AsyncIterable<readonly GlobalPinInfo[]> {
  const merge = new Merge(peers, options)
  try {
    for (const place of peers.keys()) void merge.read(place, ask)
    yield* merge.results()
  } finally {
    merge.cancel()
  }
}

/** Aborts a stream that gives nothing for too long. It has one timer for all statuses, since there may be millions. */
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
      if (idle >= this.#idleMs) this.#control.abort(new Error(`no answer within ${this.#idleMs / 1000}s`))
      else this.#timer = this.#schedule(this.#idleMs - idle)
    })
  }
}

class Merge {
  readonly #peers: readonly PeerId[]
  readonly #options: MergeOptions
  /** The peers whose streams have not ended, by their places in the list. */
  #open: readonly number[]
  readonly #failures = new Map<number, unknown>()
  #partial = new Map<CidText, Words>()
  #completed = 0
  /** Complete CIDs, in lists for the reader. */
  readonly #ready: Words[][] = []
  /** For each peer, the number of CIDs that it has named and that are not complete yet. */
  readonly #ahead: number[]
  readonly #control = new AbortController()
  readonly #readers = new Set<() => void>()
  #wakeResults = () => {}
  #waiting = 0
  #allowance = AHEAD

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

  async read(place: number, ask: StatusStream): Promise<void> {
    const peer = this.#peers[place] ?? ''
    const { signal, clock, idleMs } = this.#options
    const watch = new IdleWatch(clock, idleMs)
    const signals = [this.#control.signal, watch.signal, ...(signal === undefined ? [] : [signal])]
    const ended = () => this.#control.signal.aborted || signal?.aborted === true
    try {
      for await (const infos of ask(peer, { signal: AbortSignal.any(signals) })) {
        watch.pause()
        for (const info of infos) this.#add(place, info.peer === peer ? info : { ...info, peer })
        this.#wakeResults()
        // Other peers may have waited for these statuses.
        if (this.#waiting > 0) this.#wakeReaders()
        while (this.#mustWait(place)) await this.#wait()
        if (ended()) return
        watch.resume()
      }
    } catch (err) {
      if (ended()) return
      if (!isClusterError(err, 'RPC_NOT_AUTHORIZED')) {
        this.#failures.set(place, err)
        this.#options.onFailure(peer, err)
      }
    } finally {
      watch.stop()
      this.#close(place)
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
          if (this.#failures.size > 0) for (const words of ready) await this.#addFailed(words)
          yield ready.map((words) => globalOf(words.filter((info) => info !== undefined)))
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

  async #addFailed(words: Words): Promise<void> {
    const cid = words.find((info) => info !== undefined)?.cid ?? ''
    for (const [place, err] of this.#failures)
      words[place] ??= await this.#options.failed(this.#peers[place] ?? '', cid, err)
  }

  #add(place: number, info: PinInfo): void {
    let words = this.#partial.get(info.cid)
    if (words === undefined) {
      words = this.#peers.map(() => undefined)
      this.#partial.set(info.cid, words)
    }
    if (words[place] === undefined) this.#count(place, 1)
    words[place] = info
    if (this.#isComplete(words)) this.#complete(info.cid, words)
  }

  #isComplete(words: Words): boolean {
    for (const place of this.#open) if (words[place] === undefined) return false
    return true
  }

  #complete(cid: CidText, words: Words): void {
    this.#partial.delete(cid)
    // A Map that V8 counts as old leaves its garbage among the old objects: 150 MB for a million CIDs. A copy is young.
    if (++this.#completed % AHEAD === 0 && this.#partial.size <= 2 * AHEAD) this.#partial = new Map(this.#partial)
    for (const place of words.keys()) if (words[place] !== undefined) this.#count(place, -1)
    const last = this.#ready.at(-1)
    if (last === undefined || last.length === READY) this.#ready.push([words])
    else last.push(words)
  }

  #close(place: number): void {
    this.#open = this.#open.filter((other) => other !== place)
    for (const [cid, words] of this.#partial) if (this.#isComplete(words)) this.#complete(cid, words)
    this.#wakeResults()
    this.#wakeReaders()
  }

  #count(place: number, by: number): void {
    this.#ahead[place] = (this.#ahead[place] ?? 0) + by
  }

  #mustWait(place: number): boolean {
    if (this.#control.signal.aborted) return false
    if (this.#ready.length > 1) return true
    if ((this.#ahead[place] ?? 0) < this.#allowance) return false
    // All peers wait for each other, since their orders differ. Only more statuses can complete a CID.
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
