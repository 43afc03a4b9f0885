import { useEffect, useState } from 'preact/hooks'
import { needsLogin } from './server.ts'

export interface Outcome<T> {
  readonly value?: T
  readonly error?: unknown
}

/**
 * Makes one request per `key`, and repeats it after a login. While a request is in flight, both `value` and `error` are
 * undefined, so the result for a previous key is never shown.
 */
export function useOnce<T>(request: (signal: AbortSignal) => Promise<T>, key: string): Outcome<T> {
  const [outcome, setOutcome] = useState<Outcome<T> & { key?: string }>({})
  const isLoggedOut = needsLogin.value
  useEffect(() => {
    if (isLoggedOut) return
    const control = new AbortController()
    const show = (result: Outcome<T>) => control.signal.aborted || setOutcome({ ...result, key })
    request(control.signal).then(
      (value) => show({ value }),
      (error: unknown) => show({ error }),
    )
    return () => {
      control.abort()
      setOutcome({})
    }
  }, [key, isLoggedOut])
  return outcome.key === key ? outcome : {}
}
