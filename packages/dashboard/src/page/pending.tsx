import { errorText } from '@cluster/interface'
import { isUnreachable } from './server.ts'
import { texts } from './texts.ts'

/** Stands in for a response that has not arrived. An unreachable peer is already reported by the page's banner. */
export const Pending = ({ error }: { error: unknown }) => (
  <p class="empty">{error === undefined || isUnreachable.value ? texts.loading : errorText(error)}</p>
)
