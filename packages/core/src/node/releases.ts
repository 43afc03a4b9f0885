import { Tables } from '@cluster/accounts'
import { ClusterError, type ConsensusSession, type Logger, type PeerId } from '@cluster/interface'
import type { MemberReleases } from '@cluster/peer-kit/rpc'
import { accountsVersionOf } from '@cluster/peer-kit/rpc'

/**
 * Keeps the log from an old member, and from one that would skip some of its commands, as after a downgrade while it was down. Without
 * those entries, it cannot be elected either.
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
    const why = `${peer} gets no log entries: it runs ${release === 'go' ? 'Go' : 'release 1.3.0'}, which cannot apply this cluster's accounts or named pins`
    if (!refused.has(peer)) logger.error(`${why}. Fix: upgrade that peer, or remove it`)
    refused.add(peer)
    throw new ClusterError('ACCOUNTS_UNSUPPORTED', { why })
  }
}
