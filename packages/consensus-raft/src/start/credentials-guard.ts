import { Tables } from '@cluster/accounts'
import { type AbortOptions, ClusterError, type PeerId, type SessionHooks } from '@cluster/interface'
import { credentialsRequiredIfAble } from '../fallbacks.ts'
import type { RaftRemote } from '../remote.ts'
import type { RaftSession } from '../session/session.ts'

/**
 * Returns the step before this peer sends its log status to another. A member that has lost its disk starts to serve
 * once it has a status, so in a cluster with accounts it must require credentials first. If it has come back with an
 * earlier release that would skip some of the log's commands, it gets no status.
 */
export const credentialsGuard =
  (
    { pinset, membership }: RaftSession,
    { requireCredentials }: SessionHooks,
    remote: Pick<RaftRemote, 'accountsVersion'>,
  ) =>
  async (peer: PeerId, options: AbortOptions = {}): Promise<void> => {
    const { isEnabled, version } = new Tables(pinset.rows)
    if (!membership.isMember(peer)) return
    if (version > 1 && ((await remote.accountsVersion?.(peer, options)) ?? 1) < version)
      throw new ClusterError('ACCOUNTS_UNSUPPORTED', {
        why: `this cluster uses version ${version} of accounts, but ${peer} runs an earlier release`,
      })
    if (!isEnabled || requireCredentials === undefined) return
    await credentialsRequiredIfAble(requireCredentials(peer, options))
  }
