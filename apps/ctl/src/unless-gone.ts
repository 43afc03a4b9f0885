import { RestError } from '@cluster/rest-api/client'

/** Another command may have removed a pin since it was listed. */
export function unlessGone(err: unknown): undefined {
  const codes: readonly unknown[] = ['PIN_NOT_FOUND', 'PIN_REQUESTED', 'REQUEST_NOT_FOUND']
  if (!(err instanceof RestError && codes.includes(err.code))) throw err
}
