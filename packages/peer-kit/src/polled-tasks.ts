import type { AbortOptions, Clock } from '@cluster/interface'
import { Deadline, unlessAborted } from '@cluster/runtime'

/** How long the poll that starts a task waits for it by default. Most tasks are done sooner. */
export const POLL_WAIT_MS = 1_000
/** The longest time between two polls: a tracker retries a handover at least every ten minutes. */
export const POLL_MAX_MS = 15 * 60_000

export interface PollOptions extends AbortOptions {
  readonly waitMs?: number
  /** The task is aborted when nobody has polled it for this long. */
  readonly abandonAfterMs?: number
}

interface Task {
  readonly abandoned: Deadline
  readonly ended: Promise<unknown>
}

/** Lets tasks that may take hours outlive the requests that poll them. A task has to store a late result itself. */
export class PolledTasks {
  readonly #clock: Clock
  readonly #perGroupMax: number
  readonly #groups = new Map<string, Map<string, Task>>()
  readonly #stopping = new AbortController()

  /** A task that does not fit into its group begins with a later poll. */
  constructor(clock: Clock, perGroupMax: number) {
    this.#clock = clock
    this.#perGroupMax = perGroupMax
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await Promise.all(this.#groups.values().flatMap((tasks) => tasks.values().map(({ ended }) => ended)))
  }

  /** Starts `run`, which must not reject, unless it is running. Returns undefined if there is no result yet. */
  async poll<T>(
    [group, key]: readonly [group: string, key: string],
    run: (options: { signal: AbortSignal }) => Promise<T>,
    { signal, waitMs = POLL_WAIT_MS, abandonAfterMs = POLL_MAX_MS }: PollOptions,
  ): Promise<T | undefined> {
    const tasks = this.#groups.get(group) ?? new Map<string, Task>()
    tasks.get(key)?.abandoned.restart()
    if (tasks.has(key) || tasks.size >= this.#perGroupMax) return undefined
    const abandoned = new Deadline(this.#clock, abandonAfterMs, this.#stopping)
    const ended = run({ signal: abandoned.signal }).finally(() => {
      abandoned.end()
      tasks.delete(key)
      if (tasks.size === 0) this.#groups.delete(group)
    })
    this.#groups.set(group, tasks.set(key, { abandoned, ended }))
    if (waitMs === 0) return undefined
    using wait = new Deadline(this.#clock, waitMs, { signal })
    return await unlessAborted(ended, wait.signal).catch(() => void signal?.throwIfAborted())
  }
}
