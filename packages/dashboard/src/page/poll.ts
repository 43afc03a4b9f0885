import { signal } from '@preact/signals'
import { useEffect, useMemo } from 'preact/hooks'
import { needsLogin } from './server.ts'

export interface Polled<T> {
  /** The latest response. It is kept when a later request fails. */
  readonly value: T | undefined
  readonly error: unknown
  /** Polls again immediately. */
  refresh(): void
}

/** Retry sooner after a failure, since the peer may just have restarted. */
const AFTER_FAILURE_MS = 2_000

/**
 * Polls while the page is visible and no login is needed. Requests never overlap, so they cannot pile up on a slow
 * link. `key` identifies the request: when it changes, the previous response is dropped.
 */
export function usePolled<T>(request: (signal: AbortSignal) => Promise<T>, everyMs: number, key = ''): Polled<T> {
  const poll = useMemo(() => startPolling(request, everyMs), [key])
  useEffect(() => poll.run(), [poll])
  const { value, error } = poll.state.value
  return { value, error, refresh: poll.refresh }
}

function startPolling<T>(request: (signal: AbortSignal) => Promise<T>, everyMs: number) {
  const state = signal<{ value: T | undefined; error: unknown }>({ value: undefined, error: undefined })
  let timer: ReturnType<typeof setTimeout> | undefined
  let control: AbortController | undefined
  let isInFlight = false
  let isDue = false

  const next = async (): Promise<void> => {
    clearTimeout(timer)
    isDue = true
    if (isInFlight || control === undefined || document.hidden || needsLogin.value) return
    const { signal: ended } = control
    isInFlight = true
    isDue = false
    let waitMs = everyMs
    try {
      const value = await request(ended)
      if (!ended.aborted) state.value = { value, error: undefined }
    } catch (error) {
      if (!ended.aborted) state.value = { value: state.value.value, error }
      waitMs = Math.min(everyMs, AFTER_FAILURE_MS)
    }
    isInFlight = false
    if (control === undefined) return
    if (isDue) void next()
    else timer = setTimeout(next, waitMs)
  }
  const onVisible = () => {
    if (isDue) void next()
  }

  return {
    state,
    refresh: () => void next(),
    run: () => {
      control = new AbortController()
      document.addEventListener('visibilitychange', onVisible)
      const stopListening = needsLogin.subscribe(onVisible)
      void next()
      return () => {
        stopListening()
        control?.abort()
        control = undefined
        clearTimeout(timer)
        document.removeEventListener('visibilitychange', onVisible)
      }
    },
  }
}
