import type { Clock, Logger, Startable } from '@cluster/interface'
import { Loop, type LoopFailure, type LoopOptions } from './loop.ts'

interface Platform {
  readonly clock: Clock
  readonly logger: Logger
}

/** Owns background loops: starts and stops them together, and knows which of them fail. */
export class Workers implements Startable {
  readonly #platform: Platform
  readonly #loops = new Set<Loop>()
  readonly #groups: Workers[] = []
  #startedAt: number | undefined

  constructor({ clock, logger }: Platform) {
    this.#platform = { clock, logger }
    this.#startedAt = clock.monotonic()
  }

  /** Returns a part of these workers that starts and stops on its own. Until its `start`, they ignore triggers. */
  group(): Workers {
    const group = new Workers(this.#platform)
    group.#startedAt = undefined
    this.#groups.push(group)
    return group
  }

  /** Adds a worker. It first runs when it is triggered, or at `start`. With a `logger`, its errors go to that subsystem. */
  add(options: Omit<LoopOptions, keyof Platform> & { readonly logger?: Logger }): Loop {
    const loop = new Loop({ ...this.#platform, ...options }, this)
    this.#loops.add(loop)
    return loop
  }

  /** A worker calls this when it has stopped. */
  forget(loop: Loop): void {
    this.#loops.delete(loop)
  }

  get isRunning(): boolean {
    return this.#startedAt !== undefined
  }

  /** The time since the start, or 0 unless running. */
  get uptimeMs(): number {
    return this.#startedAt === undefined ? 0 : this.#platform.clock.monotonic() - this.#startedAt
  }

  /** The workers whose last run failed, including those of the groups. */
  get failures(): readonly LoopFailure[] {
    const own = [...this.#loops].flatMap(({ failure }) => failure ?? [])
    return [...own, ...this.#groups.flatMap(({ failures }) => failures)]
  }

  /** Runs each worker, in the order in which they were added. */
  async start(): Promise<void> {
    this.#startedAt = this.#platform.clock.monotonic()
    for (const loop of [...this.#loops]) loop.trigger()
  }

  /** Aborts the runs in progress, also those of the groups, and waits for them. */
  async stop(): Promise<void> {
    this.#startedAt = undefined
    await Promise.all([...this.#loops, ...this.#groups].map((part) => part.stop()))
  }
}
