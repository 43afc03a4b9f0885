import { signal } from '@preact/signals'
import { useEffect, useMemo } from 'preact/hooks'
import { needsLogin } from './server.ts'

export interface Polled<T> {
  /** The last answer. It stays when a later request fails. */
  readonly value: T | undefined
  readonly error: unknown
  /** Asks again at once. */
  refresh(): void
}

/** After a failure the next question comes sooner: the peer may just have started again. */
const AFTER_FAILURE_MS = 2_000

/**
 * Polls as long as the page is visible and no login is needed. Each request waits for the last answer, so that a slow
 * line is never filled. `key` identifies the request: when it changes, the old answer is dropped.
 */
export function usePolled<T>(ask: (signal: AbortSignal) => Promise<T>, everyMs: number, key = ''): Polled<T> {
  const poll = useMemo(() => startPolling(ask, everyMs), [key])
  useEffect(() => poll.run(), [poll])
  const { value, error } = poll.state.value
  return { value, error, refresh: poll.refresh }
}

function startPolling<T>(ask: (signal: AbortSignal) => Promise<T>, everyMs: number) {
  const state = signal<{ value: T | undefined; error: unknown }>({ value: undefined, error: undefined })
  let timer: ReturnType<typeof setTimeout> | undefined
  let control: AbortController | undefined
  let isAsking = false
  let isDue = false

  const next = async (): Promise<void> => {
    clearTimeout(timer)
    isDue = true
    if (isAsking || control === undefined || document.hidden || needsLogin.value) return
    const { signal: ended } = control
    isAsking = true
    isDue = false
    let waitMs = everyMs
    try {
      const value = await ask(ended)
      if (!ended.aborted) state.value = { value, error: undefined }
    } catch (error) {
      if (!ended.aborted) state.value = { value: state.value.value, error }
      waitMs = Math.min(everyMs, AFTER_FAILURE_MS)
    }
    isAsking = false
    if (control === undefined) return
    if (isDue) void next()
    else timer = setTimeout(next, waitMs)
  }
  const onShown = () => {
    if (isDue) void next()
  }

  return {
    state,
    refresh: () => void next(),
    run: () => {
      control = new AbortController()
      document.addEventListener('visibilitychange', onShown)
      const stopListening = needsLogin.subscribe(onShown)
      void next()
      return () => {
        stopListening()
        control?.abort()
        control = undefined
        clearTimeout(timer)
        document.removeEventListener('visibilitychange', onShown)
      }
    },
  }
}
