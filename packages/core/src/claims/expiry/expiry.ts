import {
  type AbortOptions,
  type CidText,
  nanosOf,
  type PeerId,
  type Pin,
  PinType,
  successorOf,
  type UnixNanos,
} from '@cluster/interface'
import { isPast, logUnpinned, mayBeTopOnly, removablePinOf } from '@cluster/peer-kit'
import { participantsOf, pingLifetimeMs } from '../../membership/peers/index.ts'
import { Closest } from '../../placement/index.ts'
import type { ExpiryDeps } from '../deps.ts'
import { unpinReplaced } from '../replacement.ts'
import { pinAllNodes } from '../shards/dag-nodes.ts'
import { hasKilledAdd } from '../shards/part-changes.ts'
import { automaticUnpin, endKilledAdds, unpinRoot } from '../unpin.ts'

/**
 * Unpins expired pins. A pin counts as expired only if a majority of the voters' clocks agree, so that one wrong clock
 * cannot cause data loss. Of the agreeing peers, the one whose ID is closest to the CID unpins the pin.
 *
 * This function also does three other cleanups. It unpins the pins that have been replaced, and the shards of uploads
 * whose peer was killed. It also pins the remaining nodes of cluster DAGs that releases before 1.0.0 pinned only in
 * part.
 */
export async function unpinExpired(deps: ExpiryDeps, signal: AbortSignal): Promise<void> {
  const { state, settings, policy, self, steadyClock, logger } = deps
  if (!policy.mayWrite) return
  const closest = new Closest()
  const killed: Pin[] = []
  const replaced: Pin[] = []
  const tops: Pin[] = []
  let disputed = 0
  const isOurs = (pin: Pin): boolean => {
    const { cid, type } = pin
    const expireAt = removablePinOf(pin)?.expireAt
    const root = type === PinType.data || type === PinType.meta
    if (!root || expireAt === undefined || !isPast(expireAt, steadyClock)) return false
    const agreeing = peersPast(expireAt, deps)
    if (!isMajority(deps, agreeing) || policy.sync.isInMinority) {
      disputed++
      return false
    }
    const runs = policy.expiryTakeoverRuns
    if (runs !== undefined && isPast(expireAt + nanosOf(runs * settings.stateSyncIntervalMs), steadyClock)) return true
    return closest.isClosest(self, cid, participantsOf('expiry', agreeing, deps))
  }
  /**
   * Catches up with the raft log and reads the pin again. While this peer was behind, a user may have pinned the CID
   * again.
   */
  const stillOurs = async (cid: CidText, options: AbortOptions): Promise<Pin | undefined> => {
    await deps.policy.catchUp(options)
    const pin = await state.get(cid)
    return pin !== undefined && isOurs(pin) ? pin : undefined
  }
  for await (const chunk of state.list({ signal })) {
    killed.push(...chunk.filter((pin) => hasKilledAdd(deps, pin)))
    replaced.push(...chunk.filter((pin) => successorOf(pin) !== undefined))
    tops.push(...chunk.filter(mayBeTopOnly))
    for (const { cid } of chunk.filter(isOurs)) {
      // This call is outside the `try` because it throws if there is no leader, which should abort the whole run.
      const root = await stillOurs(cid, { signal })
      if (root === undefined) continue
      let isExpired = true
      // Checks the expiry again just before the write. Reading the shards or waiting for a new leader can take a long
      // time, and a user may have extended the pin meanwhile.
      const isWanted = async (options: AbortOptions): Promise<boolean> => {
        isExpired = (await stillOurs(cid, options)) !== undefined
        return isExpired
      }
      try {
        await unpinRoot(deps, root, automaticUnpin(deps, 'expire', { signal, isWanted }))
        if (isExpired) logUnpinned(deps, root, { why: 'expired' })
      } catch (err) {
        signal.throwIfAborted()
        logger.error('cannot unpin an expired pin', { cid, err })
      }
    }
  }
  try {
    await endKilledAdds(deps, killed, { signal })
  } catch (err) {
    signal.throwIfAborted()
    logger.error('cannot unpin the shards left behind by uploads whose peer was killed', { pins: killed.length, err })
  }
  await unpinReplaced(deps, replaced, { signal })
  // Log at info level only, because this is normal right after startup. The other peers' clock times come with their
  // pings, and no majority can confirm an expiry until those pings have arrived.
  if (disputed > 0)
    logger.info('keeping pins that have expired by the local clock but not by the clocks of a majority', {
      pins: disputed,
    })
  await pinAllNodes(deps, tops, { signal })
}

/** Whether a time that has passed on this peer has also passed on a majority of the voters. */
export const isPastForMajority = (deps: ExpiryDeps, time: UnixNanos): boolean => isMajority(deps, peersPast(time, deps))

function isMajority(deps: ExpiryDeps, peers: readonly PeerId[]): boolean {
  const voters = deps.policy.clockVoters()
  return 2 * voters.filter((peer) => peers.includes(peer)).length > voters.length
}

/** Returns this peer and the members whose clocks were past `time` when they sent their last ping. */
function peersPast(time: UnixNanos, deps: ExpiryDeps): readonly PeerId[] {
  const { monitor, self, settings, peerSet, policy } = deps
  // A ping carries its expiry time. Subtracting the ping's TTL gives the time on the sender's clock when the ping was
  // sent.
  const lifetime = nanosOf(pingLifetimeMs(settings.monitorPingIntervalMs))
  const past = new Set(monitor.latest('ping').flatMap(({ peer, expire }) => (expire - lifetime >= time ? [peer] : [])))
  return peerSet.storagePeers().filter((peer) => !policy.distrusts(peer) && (peer === self || past.has(peer)))
}
