import type { ComposedPeer } from '@cluster/core'
import { errorText } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { checkPeerset, joinDeps } from './become-ready.ts'
import { isRemoved, ownViewOf } from './missed-removal.ts'
import type { Mismatch } from './peerset-check.ts'
import type { Base } from './prepare-peer.ts'

/** After this long without a leader, check whether the members still list this peer. */
const LEADERLESS_MS = 5_000

/**
 * Resolves if this peer finds that it was removed from the cluster without being notified. That happens if its process
 * was suspended during the removal, or if a Go leader stopped replicating to it before sending the removal entry.
 * Without this check the peer would wait for a leader forever. Rejects when `signal` aborts.
 */
export async function unnotifiedRemoval(base: Base, peer: ComposedPeer, signal: AbortSignal): Promise<void> {
  const { membership } = peer
  const isLeaderless = () => (membership.leader() === undefined ? true : undefined)
  for (;;) {
    await membership.until(isLeaderless, { signal })
    await pause(base.options.clock, LEADERLESS_MS, signal)
    if (isLeaderless() && (await isUnlisted(base, peer, signal)) && isLeaderless()) return
  }
}

async function isUnlisted(base: Base, peer: ComposedPeer, signal: AbortSignal): Promise<boolean> {
  const found: Mismatch[] = []
  const check = checkPeerset(base, peer.membership, (mismatch) => found.push(mismatch))
  await check.settled()
  check.end()
  const unlisted = found.find(({ isListed }) => !isListed)
  if (unlisted === undefined) return false
  try {
    return await isRemoved(joinDeps(base), unlisted, ownViewOf(peer, signal))
  } catch (err) {
    signal.throwIfAborted()
    base.options.logger.child('cluster').debug('cannot confirm with the members whether this peer was removed', {
      err: errorText(err),
    })
    return false
  }
}
