import { within } from '@cluster/runtime'
import type { AccountDeps } from './deps.ts'

const ASK_TIMEOUT_MS = 5_000

/**
 * Implements `AccountsApi.whenKnown`. Catching up with a large pinset takes minutes, so a read may also proceed once the
 * leader confirms that there are no accounts. The reply is not cached, since the first account may be created at any time.
 */
export function whenKnown(deps: AccountDeps, effect: 'read' | 'write'): Promise<void> | undefined {
  const { consensus, whenReadable, logger } = deps
  if (consensus.accountLog === undefined || consensus.readiness.isCaughtUp) return undefined
  const caughtUp = whenReadable({})
  if (effect === 'write') return caughtUp
  const asked = leaderHasNoAccounts(deps).catch((err: unknown) =>
    logger.debug('cannot ask the leader about accounts', { err }),
  )
  return Promise.race([caughtUp, asked.then((hasNone) => (hasNone ? undefined : caughtUp))])
}

async function leaderHasNoAccounts({ self, consensus, remote, clock }: AccountDeps): Promise<boolean> {
  const { leader } = consensus.status()
  if (leader === undefined || leader === self) return false
  return within(clock, ASK_TIMEOUT_MS, {}, async (call) => {
    // A peer that does not support accounts cannot be a member of a cluster that has them.
    return (await remote.accountSupport(leader, call)) !== 'supported' || !(await remote.hasAccounts(leader, call))
  })
}
