import { useEffect, useMemo, useRef } from 'preact/hooks'
import { onChange } from './changes.ts'
import { Poller, type PollState } from './poller.ts'
import { needsLogin } from './server.ts'

export interface Polled<T> extends PollState<T> {
  /** Polls again immediately. */
  refresh(): void
}

type Request<T> = (signal: AbortSignal) => Promise<T>

function usePoller<T>(request: Request<T>, everyMs: number, key: string): Poller<T> {
  const poller = useMemo(() => new Poller(request, everyMs, () => document.hidden || needsLogin.peek()), [key])
  useEffect(() => {
    document.addEventListener('visibilitychange', poller.resume)
    const stopListening = needsLogin.subscribe(poller.resume)
    poller.start()
    return () => {
      poller.stop()
      stopListening()
      document.removeEventListener('visibilitychange', poller.resume)
    }
  }, [poller])
  return poller
}

/**
 * Polls while the page is visible and no login is needed. `key` identifies the request: when it changes, the previous
 * response is dropped. The shell warns of a stale response, so a view need not.
 */
export function usePolled<T>(request: Request<T>, everyMs: number, key = ''): Polled<T> {
  const poller = usePoller(request, everyMs, key)
  return { ...poller.state.value, refresh: poller.refresh }
}

interface Following {
  /** By default, only changes repeat the request. */
  readonly everyMs?: number
  readonly key?: string
  /** Stands for whatever else the response depends on. */
  readonly facts?: string
  /** The request is too costly to repeat unasked, so a change only marks its response as outdated. */
  readonly isOnRequest?: boolean
}

/** Like `usePolled`, for a response that derives from the pinset: each change of the pinset outdates and renews it. */
export function useFollowed<T>(request: Request<T>, following: Following): Polled<T> {
  const { everyMs = Number.POSITIVE_INFINITY, key = '', facts = '', isOnRequest = false } = following
  const poller = usePoller(request, everyMs, key)
  const changed = () => (isOnRequest ? poller.outdate() : poller.renew())
  useEffect(() => onChange(changed), [poller, isOnRequest])
  const last = useRef({ poller, facts })
  useEffect(() => {
    if (last.current.poller === poller && last.current.facts !== facts) changed()
    last.current = { poller, facts }
  }, [poller, facts])
  return { ...poller.state.value, refresh: poller.refresh }
}
