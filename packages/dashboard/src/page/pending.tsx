import { ErrorMessage } from './error-message.tsx'
import { isUnreachable } from './server.ts'
import { texts } from './texts.ts'

/** Stands in for a response that has not arrived. An unreachable peer is already reported by the page's banner. */
export const Pending = ({ error }: { error: unknown }) =>
  error === undefined || isUnreachable.value ? (
    <p class="empty">{texts.loading}</p>
  ) : (
    <ErrorMessage class="empty" error={error} />
  )
