import { type ComponentChildren, createContext } from 'preact'
import { ErrorMessage } from './error-message.tsx'
import { stalest } from './poller.ts'
import { isUnreachable, liveness, needsLogin } from './server.ts'
import { texts } from './texts.ts'

const t = texts.connection

/** Whether the overview is known to be current. Otherwise no view may give a verdict. */
export const IsCurrent = createContext(true)

export interface Staleness {
  readonly why: 'unreachable' | 'removed' | 'overdue'
  /** When the page was last known to be current, in Unix milliseconds. */
  readonly since: number
  readonly error?: unknown
}

/** The one rule for all views. `removedAt` is when the page last saw the peer as a member, if it is none now. */
export function stalenessOf(removedAt: number | undefined): Staleness | undefined {
  const oldest = stalest.value
  if (removedAt !== undefined) return { why: 'removed', since: removedAt }
  if (isUnreachable.value) return { why: 'unreachable', since: liveness.heardAt }
  if (oldest === undefined || needsLogin.value) return undefined
  return { why: 'overdue', since: oldest.receivedAt, error: oldest.error }
}

export const StaleBanner = ({ why, since, error, failover }: Staleness & { failover: ComponentChildren }) => (
  <div class="banner">
    {t[why]} {t.asOf(new Date(since).toLocaleTimeString('en', { hourCycle: 'h23' }))}
    {why !== 'overdue' && failover}
    {error !== undefined && <ErrorMessage error={error} />}
  </div>
)
