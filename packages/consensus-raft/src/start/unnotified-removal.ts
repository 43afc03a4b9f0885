import { errorText } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import type { RaftSession } from '../session/session.ts'
import { checkPeerset } from './become-ready.ts'
import type { StartDeps } from './deps.ts'
import { isRemoved, ownViewOf } from './missed-removal.ts'
import type { Mismatch } from './peerset-check.ts'

/** After this long without a leader, check whether the members still list this peer. */
const LEADERLESS_MS = 5_000
/** All members lose the leader together. Their checks must not overload a large cluster while it elects a new one. */
const LEADERLESS_PER_MEMBER_MS = 500

/**
 * Resolves if this peer finds that it was removed from the cluster without being notified. That happens if its process
 * was suspended during the removal, or if a Go leader stopped replicating to it before sending the removal entry.
 * Without this check the peer would wait for a leader forever. Rejects when the peer stops.
 */
export async function unnotifiedRemoval(deps: StartDeps, peer: RaftSession): Promise<void> {
  const { clock, signal } = deps
  const { membership } = peer
  const isLeaderless = () => (membership.leader() === undefined ? true : undefined)
  for (let round = 0; ; round++) {
    await membership.until(isLeaderless, { signal })
    await pause(clock, Math.max(LEADERLESS_MS, LEADERLESS_PER_MEMBER_MS * membership.peers().length), signal)
    if (isLeaderless() && (await isUnlisted(deps, peer, round)) && isLeaderless()) return
  }
}

async function isUnlisted(deps: StartDeps, peer: RaftSession, round: number): Promise<boolean> {
  const { logger, signal } = deps
  const found: Mismatch[] = []
  const check = checkPeerset(deps, peer.membership, (mismatch) => found.push(mismatch), round)
  await check.settled()
  check.end()
  const unlisted = found.find(({ isListed }) => !isListed)
  if (unlisted === undefined) return false
  try {
    return await isRemoved(deps, unlisted, ownViewOf(peer, signal))
  } catch (err) {
    signal.throwIfAborted()
    logger.debug('cannot confirm with the members whether this peer was removed', {
      err: errorText(err),
    })
    return false
  }
}
