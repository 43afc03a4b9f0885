import {
  type Clock,
  type ErrorCode,
  errorText,
  isClusterError,
  type Logger,
  type Startable,
  type Timer,
} from '@cluster/interface'

/** These errors are no failure of a task: it waits for a leader, another peer or space, whose lack is reported anyway. */
const WAITING: readonly ErrorCode[] = [
  'STARTING',
  'CATCHING_UP',
  'NOT_SYNCED',
  'NO_LEADER',
  'NOT_LEADER',
  'NO_CONSISTENT_READ',
  'PROPOSAL_DROPPED',
  'UNKNOWN_OUTCOME',
  'PINSET_DIVERGED',
  'PEER_UNREACHABLE',
  'PEER_FULL',
  'GC_MUST_WAIT',
]

export interface LoopOptions {
  /** What the task does, such as "counting replicas". Operators see it if the task fails. */
  name: string
  /**
   * The delay between runs. If this is a function, it is called after each run, so that the interval can change. With
   * `Infinity`, the task runs only on request.
   */
  intervalMs: number | (() => number)
  /** The delay after a run that has thrown. The default is the interval. */
  retryMs?: (err: unknown) => number
  clock: Clock
  logger: Logger
  /** May return the delay until the next run, in milliseconds. The default is the interval. */
  run: (signal: AbortSignal) => Promise<number | undefined> | Promise<void>
}

/** The runs of a task that have failed since its last success. */
export interface LoopFailure {
  readonly name: string
  readonly runs: number
  /** When the first of them ended, in Unix milliseconds. */
  readonly since: number
  readonly lastError: string
}

/** What a loop knows of the `Workers` that it belongs to. */
interface Runner {
  readonly isRunning: boolean
  forget(loop: Loop): void
}

/** Runs a task immediately, then again one interval after each run finishes. A failed run does not stop the loop. */
export class Loop implements Startable {
  readonly #options: LoopOptions
  readonly #runner: Runner | undefined
  readonly #control = new AbortController()
  #timer: Timer | undefined
  #running: Promise<void> | undefined
  #again = false
  #failure: LoopFailure | undefined
  #isWaiting = false

  constructor(options: LoopOptions, runner?: Runner) {
    this.#options = options
    this.#runner = runner
  }

  get failure(): LoopFailure | undefined {
    return this.#failure
  }

  async start(): Promise<void> {
    this.trigger()
  }

  async stop(): Promise<void> {
    this.#control.abort()
    this.#timer?.cancel()
    await this.#running
    this.#runner?.forget(this)
  }

  /** Runs the task now, or right after the current run if one is in progress. */
  trigger(): void {
    if (this.#control.signal.aborted || this.#runner?.isRunning === false) return
    if (this.#running !== undefined) {
      this.#again = true
      return
    }
    this.#timer?.cancel()
    // Set first, since the task may trigger itself, or throw, before its first `await`.
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#running = promise
    resolve(this.#once())
  }

  /** Moves the next run. A run in progress decides that itself. */
  runIn(delayMs: number): void {
    if (this.#control.signal.aborted || this.#running !== undefined) return
    this.#timer?.cancel()
    if (delayMs !== Number.POSITIVE_INFINITY) this.#timer = this.#options.clock.schedule(delayMs, () => this.trigger())
  }

  async #once(): Promise<void> {
    const { intervalMs, retryMs, run } = this.#options
    const { signal } = this.#control
    let next: number | undefined
    try {
      next = (await run(signal)) ?? undefined
      this.#failure = undefined
      this.#isWaiting = false
    } catch (err) {
      if (!signal.aborted) this.#record(err)
      next = retryMs?.(err)
    }
    this.#running = undefined
    if (signal.aborted) return
    if (this.#again) {
      this.#again = false
      this.trigger()
    } else {
      this.runIn(next ?? (typeof intervalMs === 'number' ? intervalMs : intervalMs()))
    }
  }

  #record(err: unknown): void {
    const { name, clock, logger } = this.#options
    // The connector logs an unreachable IPFS node itself, and consensus may stop before this loop does.
    if (isClusterError(err, 'IPFS_UNREACHABLE') || isClusterError(err, 'STOPPED')) return
    if (WAITING.some((code) => isClusterError(err, code))) {
      if (!this.#isWaiting) logger.warn('a periodic task has to wait', { name, why: errorText(err) })
      this.#isWaiting = true
      return
    }
    const { runs = 0, since = clock.now() } = this.#failure ?? {}
    if (runs === 0) logger.error('a periodic task failed and will be retried', { name, err })
    this.#failure = { name, runs: runs + 1, since, lastError: errorText(err) }
  }
}
