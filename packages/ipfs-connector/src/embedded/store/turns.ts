/** Runs tasks one at a time, in the order of their arrival. */
export class Turns {
  readonly #guard: () => void
  #last: Promise<unknown> = Promise.resolve()

  /** `guard` is called before each task, which does not run if it throws. */
  constructor(guard = () => {}) {
    this.#guard = guard
  }

  run<T>(task: () => Promise<T>): Promise<T> {
    return this.runUnguarded(() => {
      this.#guard()
      return task()
    })
  }

  runUnguarded<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last.then(task)
    // The task's caller gets its error.
    this.#last = result.catch(() => {})
    return result
  }

  /** Returns a function whose calls share one task for as long as that task waits for its turn. */
  batched<Item>(task: (items: readonly Item[]) => Promise<void>): (item: Item) => Promise<void> {
    let waiting: { items: Item[]; done: Promise<void> } | undefined
    return (item) => {
      if (waiting === undefined) {
        const items: Item[] = []
        const done = this.runUnguarded(() => {
          waiting = undefined
          this.#guard()
          return task(items)
        })
        waiting = { items, done }
      }
      waiting.items.push(item)
      return waiting.done
    }
  }
}

/** Turns that exclude the tasks of both. A task of `inner` must never wait for `outer`. */
export const bothTurns = (outer: Turns, inner: Turns): Pick<Turns, 'run' | 'runUnguarded'> => ({
  run: (task) => outer.runUnguarded(() => inner.run(task)),
  runUnguarded: (task) => outer.runUnguarded(() => inner.runUnguarded(task)),
})
