import { pause } from '@cluster/runtime'
import type { AccountDeps } from './deps.ts'

const RETRY_MS = 250

/**
 * Implements `AccountsApi.whenKnown`. Catching up with a large pinset takes minutes, so a read may also proceed once the
 * leader confirms that there are no accounts. The reply is not cached, since the first account may be created at any time.
 */
export function whenKnown(deps: AccountDeps, effect: 'read' | 'write'): Promise<void> | undefined {
  const { consensus, whenReadable } = deps
  if (consensus.accountLog === undefined || consensus.readiness.isCaughtUp) return undefined
  if (effect === 'write') return whenReadable({})
  const ended = new AbortController()
  const caughtUp = whenReadable({ signal: ended.signal })
  const asked = leaderHasAccounts(deps, ended.signal).then((has) => (has ? caughtUp : undefined))
  return Promise.race([caughtUp, asked]).finally(() => ended.abort())
}

/** Asks until a leader replies. */
async function leaderHasAccounts(deps: AccountDeps, signal: AbortSignal): Promise<boolean> {
  const { self, consensus, remote, clock, logger } = deps
  for (; ; await pause(clock, RETRY_MS, signal)) {
    const { leader } = consensus.status()
    if (leader === undefined || leader === self) continue
    try {
      // A peer that does not support accounts cannot be a member of a cluster that has them.
      return (
        (await remote.accountSupport(leader, { signal })) === 'supported' &&
        (await remote.hasAccounts(leader, { signal }))
      )
    } catch (err) {
      logger.debug('cannot ask the leader about accounts', { err })
    }
  }
}
