import { Tables } from '@cluster/accounts'
import { type AbortOptions, isOneOf, type PeerId, type SessionHooks } from '@cluster/interface'
import type { RaftSession } from '../session/session.ts'

/**
 * Returns the step before this peer sends its log status to another. A member that has lost its disk starts to serve
 * once it has a status, so in a cluster with accounts it must require credentials first.
 */
export const credentialsGuard =
  ({ pinset, membership }: RaftSession, { requireCredentials }: SessionHooks) =>
  async (peer: PeerId, options: AbortOptions = {}): Promise<void> => {
    if (!membership.isMember(peer) || !new Tables(pinset.rows).isEnabled) return
    try {
      await requireCredentials?.(peer, options)
    } catch (err) {
      // A peer that already serves a second cluster refuses, but needs the status to give that cluster up.
      if (!isOneOf(err, ['ACCOUNTS_UNSUPPORTED', 'RPC_NOT_AUTHORIZED', 'RPC_FAILED'])) throw err
    }
  }
