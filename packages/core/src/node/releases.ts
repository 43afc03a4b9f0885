import { Tables } from '@cluster/accounts'
import { ClusterError, type ConsensusSession, type Logger, type PeerId } from '@cluster/interface'
import type { MemberReleases } from '@cluster/peer-kit/rpc'
import { accountsVersionOf } from '@cluster/peer-kit/rpc'

/**
 * Sends no log entries to a member that runs a release before 2.0.0, or that cannot apply the log's account commands,
 * as when it was replaced with a Go peer while it was down. Without those entries, it cannot be elected either.
 */
export function replicationGuard(
  { accountLog }: Pick<ConsensusSession, 'accountLog'>,
  releases: Pick<MemberReleases, 'of'>,
  logger: Logger,
): (peer: PeerId, signal: AbortSignal) => Promise<void> {
  const refused = new Set<PeerId>()
  return async (peer, signal) => {
    // Only a member that is known to be unfit is refused, so that a failing RPC cannot cost the quorum.
    const release = await releases.of(peer, { signal }).catch(() => undefined)
    if (release === 'old') throw new ClusterError('OLD_RELEASE', { peers: [peer] })
    if (accountLog === undefined) return
    const { isInUse, version } = new Tables(accountLog.rows)
    if (!isInUse || release === undefined || accountsVersionOf(release) >= version) return void refused.delete(peer)
    const why = `${peer} gets no log entries: it runs ${release === 'go' ? 'Go' : 'an earlier release'}, which cannot apply this cluster's accounts or named pins`
    if (!refused.has(peer)) logger.error(`${why}. Fix: upgrade that peer, or remove it`)
    refused.add(peer)
    throw new ClusterError('ACCOUNTS_UNSUPPORTED', { why })
  }
}
