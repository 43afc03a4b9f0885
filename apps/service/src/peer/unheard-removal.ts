import type { ComposedPeer } from '@cluster/core'
import { errorText } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { checkPeerset, joinDeps } from './become-ready.ts'
import { isRemoved, ownViewOf } from './missed-removal.ts'
import type { Mismatch } from './peerset-check.ts'
import type { Base } from './prepare-peer.ts'

/** After so many milliseconds without a leader the members are asked whether they still list this peer. */
const SILENCE_MS = 5_000

/**
 * Resolves when this peer was removed and no leader tells it: it did not run for a moment, or a Go leader fell silent
 * before the entry that removes it had arrived. Else it would wait for a leader for ever. Rejects when `signal` fires.
 */
export async function unheardRemoval(base: Base, peer: ComposedPeer, signal: AbortSignal): Promise<void> {
  const { membership } = peer
  const isLeaderless = () => (membership.leader() === undefined ? true : undefined)
  for (;;) {
    await membership.until(isLeaderless, { signal })
    await pause(base.options.clock, SILENCE_MS, signal)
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
    base.options.logger.child('cluster').debug('the members do not say whether this peer was removed', {
      err: errorText(err),
    })
    return false
  }
}
