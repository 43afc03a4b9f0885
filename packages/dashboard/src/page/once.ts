import { useEffect, useState } from 'preact/hooks'
import { needsLogin } from './server.ts'

export interface Asked<T> {
  readonly value?: T
  readonly error?: unknown
}

/**
 * Makes one request for each `key`, and again after a login. Neither field is set while it runs, so that the answer for
 * another key is never shown.
 */
export function useOnce<T>(ask: (signal: AbortSignal) => Promise<T>, key: string): Asked<T> {
  const [answer, setAnswer] = useState<Asked<T> & { key?: string }>({})
  const isOut = needsLogin.value
  useEffect(() => {
    if (isOut) return
    const control = new AbortController()
    const show = (asked: Asked<T>) => control.signal.aborted || setAnswer({ ...asked, key })
    ask(control.signal).then(
      (value) => show({ value }),
      (error: unknown) => show({ error }),
    )
    return () => {
      control.abort()
      setAnswer({})
    }
  }, [key, isOut])
  return answer.key === key ? answer : {}
}
