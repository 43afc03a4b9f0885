import { RestError } from '@cluster/rest-api/client'
import { signal } from '@preact/signals'

export interface JobState<T> {
  readonly phase: 'running' | 'done' | 'failed' | 'cancelled'
  readonly startedAt: number
  /** The latest progress, or the result. */
  readonly value: T
  readonly error?: unknown
}

/** A long request. It belongs to the tab rather than to a view, so it continues while the user looks at other views. */
export class Job<T> {
  readonly state = signal<JobState<T> | undefined>(undefined)
  #control: AbortController | undefined

  get isRunning(): boolean {
    return this.state.value?.phase === 'running'
  }

  /** Runs until `work` ends, and replaces an earlier run. `work` must throw unless it has seen its request succeed. */
  async start(first: T, work: (signal: AbortSignal) => AsyncIterable<T>): Promise<void> {
    this.#control?.abort()
    const control = new AbortController()
    this.#control = control
    let state: JobState<T> = { phase: 'running', startedAt: Date.now(), value: first }
    const update = (changes: Partial<JobState<T>>) => {
      state = { ...state, ...changes }
      if (!control.signal.aborted) this.state.value = state
    }
    const warn = (event: Event) => event.preventDefault()
    addEventListener('beforeunload', warn)
    update({})
    try {
      for await (const value of work(control.signal)) update({ value })
      update({ phase: 'done' })
    } catch (error) {
      update(
        error instanceof RestError && error.code === 'CANCELLED' ? { phase: 'cancelled' } : { phase: 'failed', error },
      )
    }
    removeEventListener('beforeunload', warn)
  }

  cancel(): void {
    this.#control?.abort()
    if (this.state.value !== undefined) this.state.value = { ...this.state.value, phase: 'cancelled' }
  }
}
