import crypto from 'node:crypto'
import { getEventListeners } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import type { Clock, Timer } from '@cluster/interface'

const START_MS = Date.UTC(2026, 0, 1)
/**
 * Maximum number of tasks at one instant of virtual time. Exceeding it indicates a busy loop, which would keep virtual
 * time from advancing.
 */
const TASKS_PER_INSTANT_MAX = 200_000

class Task implements Timer {
  readonly at: number
  readonly order: number
  readonly owner: ProcessClock
  run: (() => void) | undefined

  constructor(at: number, order: number, owner: ProcessClock, run: () => void) {
    this.at = at
    this.order = order
    this.owner = owner
    this.run = run
  }

  cancel(): void {
    this.run = undefined
  }

  isBefore(other: Task): boolean {
    return this.at < other.at || (this.at === other.at && this.order < other.order)
  }
}

/** The clock of one process. Everything that wakes a process goes through it, so `kill` freezes the process. */
export class ProcessClock implements Clock {
  readonly #scheduler: Scheduler
  readonly #skewMs: number
  isAlive = true

  constructor(scheduler: Scheduler, skewMs = 0) {
    this.#scheduler = scheduler
    this.#skewMs = skewMs
  }

  now(): number {
    return START_MS + this.#scheduler.now + this.#skewMs
  }

  monotonic(): number {
    return this.#scheduler.now
  }

  schedule(delayMs: number, run: () => void): Timer {
    return this.#scheduler.add(delayMs, this, run)
  }

  kill(): void {
    this.isAlive = false
  }
}

const realSetImmediate = globalThis.setImmediate
let immediates: (() => void)[] | undefined
// Replace `setImmediate` with a version that runs in virtual time. The cluster's code and the memory-level package both
// call `setImmediate`, and the order of those callbacks and the virtual timers must not depend on the real event loop.
// memory-level saves a reference to the function when it is loaded, so this module has to be loaded before
// memory-level.
Object.assign(globalThis, {
  setImmediate: (run: () => void) => (immediates === undefined ? realSetImmediate(run) : immediates.push(run)),
})

// Lease nodes contain random IDs, and their CIDs decide the order in which a peer finds them after a restart.
let draws = 0
Object.assign(crypto, {
  randomUUID: () => `00000000-0000-4000-8000-${String(draws++).padStart(12, '0')}`,
  randomBytes: (length: number) => Buffer.alloc(length, crypto.hash('sha256', String(draws++), 'buffer')),
})
syncBuiltinESMExports()

// Track the signals from `AbortSignal.any`, so that they can be released after a simulation. Node keeps such a signal
// alive while it has listeners, so calls that are still pending at the end would keep the whole simulation in memory.
const realAny = AbortSignal.any.bind(AbortSignal)
const composites: AbortSignal[] = []
AbortSignal.any = (signals) => {
  const signal = realAny(signals)
  if (immediates !== undefined) composites.push(signal)
  return signal
}

function releaseComposites(): void {
  for (const signal of composites.splice(0))
    for (const listener of getEventListeners(signal, 'abort'))
      signal.removeEventListener('abort', listener as () => void)
}

/** Runs the timers of all processes in virtual time, draining all microtasks between two timers. */
export class Scheduler {
  /** Milliseconds since the start. */
  now = 0
  readonly #heap: Task[] = []
  #order = 0

  add(delayMs: number, owner: ProcessClock, run: () => void): Timer {
    const heap = this.#heap
    const task = new Task(this.now + Math.max(0, delayMs), this.#order++, owner, run)
    let at = heap.length
    for (
      let parent = heap[(at - 1) >> 1];
      parent !== undefined && task.isBefore(parent);
      parent = heap[(at - 1) >> 1]
    ) {
      heap[at] = parent
      at = (at - 1) >> 1
    }
    heap[at] = task
    return task
  }

  /** Advances time until `main` has settled. Only one scheduler per thread may run at a time. */
  async run(main: () => Promise<void>): Promise<void> {
    const queue: (() => void)[] = []
    immediates = queue
    draws = 0
    let isDone = false
    const outcome = main()
    const end = () => {
      isDone = true
    }
    outcome.then(end, end)
    try {
      for (let instant = 0, tasks = 0; ;) {
        // Wait until all microtasks have run. When `nextTick` is called from a microtask, its callback runs after all
        // other microtasks. This is cheaper than waiting for an event-loop iteration.
        await new Promise((resolve) => process.nextTick(resolve))
        if (isDone) return await outcome
        const run = queue.shift() ?? this.#next()
        tasks = instant === this.now ? tasks + 1 : 0
        instant = this.now
        if (tasks > TASKS_PER_INSTANT_MAX)
          throw new Error(`a busy loop has stopped virtual time at ${this.now} ms: ${run}`)
        run()
      }
    } finally {
      // Let the real event loop run once, since Node reports unhandled rejections only between its iterations.
      await new Promise((resolve) => realSetImmediate(resolve))
      immediates = undefined
      releaseComposites()
    }
  }

  #next(): () => void {
    for (;;) {
      const task = this.#pop()
      if (task.run === undefined || !task.owner.isAlive) continue
      this.now = task.at
      return task.run
    }
  }

  #pop(): Task {
    const heap = this.#heap
    const [first] = heap
    const last = heap.pop()
    if (first === undefined || last === undefined) throw new Error('deadlock: no timer is left')
    if (first === last) return first
    let at = 0
    for (;;) {
      let index = 2 * at + 1
      const left = heap[index]
      if (left === undefined) break
      const right = heap[index + 1]
      const child = right?.isBefore(left) ? right : left
      if (child === right) index++
      if (!child.isBefore(last)) break
      heap[at] = child
      at = index
    }
    heap[at] = last
    return first
  }
}
