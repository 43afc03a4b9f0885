import {
  type AbortOptions,
  type CidText,
  type Clock,
  nanosOf,
  type PeerId,
  type Pin,
  PinType,
  successorOf,
  type UnixNanos,
} from '@cluster/interface'
import { asOperation } from '../history/operation.ts'
import { Closest } from './closest.ts'
import { mayBeTopOnly, pinWhole } from './cluster-dag.ts'
import type { ClusterDeps } from './deps.ts'
import { doersOf } from './liveness.ts'
import { tellUnpin } from './log-lines.ts'
import { pingLifetimeMs } from './metrics-push.ts'
import { hasKilledAdd } from './part-changes.ts'
import { catchUp } from './pin.ts'
import { unpinReplaced } from './replacement.ts'
import { isPast } from './time.ts'
import { endKilledAdds, unpinRoot } from './unpin.ts'

/**
 * Unpins expired pins. A pin counts as expired if it is so by the clocks of most members, because one wrong clock must
 * not cost data. One peer unpins it: the closest of the peers that see the pin as expired. Afterwards this removes
 * parts that only killed adds have needed, and pins that were replaced, and pins the cluster DAGs of old releases as a
 * whole.
 */
export async function unpinExpired(
  deps: ClusterDeps,
  signal: AbortSignal,
  clock: Pick<Clock, 'now'> = deps.clock,
): Promise<void> {
  const { state, consensus, settings, self, logger } = deps
  if (settings.followerMode) return
  const closest = new Closest()
  const killed: Pin[] = []
  const replaced: Pin[] = []
  const tops: Pin[] = []
  let disputed = 0
  const isOurs = ({ cid, expireAt, type }: Pin): boolean => {
    const root = type === PinType.data || type === PinType.meta
    if (!root || expireAt === undefined || !isPast(expireAt, clock)) return false
    const agreeing = peersPast(expireAt, deps)
    if (2 * agreeing.length <= consensus.peers().length) {
      disputed++
      return false
    }
    return closest.isClosest(self, cid, doersOf('expiry', agreeing, deps))
  }
  /** The pin as it is now. If this peer lags behind, a user may have pinned it again meanwhile. */
  const stillOurs = async (cid: CidText, options: AbortOptions): Promise<Pin | undefined> => {
    await catchUp(deps, options)
    const pin = await state.get(cid)
    return pin !== undefined && isOurs(pin) ? pin : undefined
  }
  for await (const chunk of state.list({ signal })) {
    killed.push(...chunk.filter((pin) => hasKilledAdd(deps, pin)))
    replaced.push(...chunk.filter((pin) => successorOf(pin) !== undefined))
    tops.push(...chunk.filter(mayBeTopOnly))
    for (const { cid } of chunk.filter(isOurs)) {
      // This is outside of `try`: without a leader it throws, and then the whole run has to wait.
      const root = await stillOurs(cid, { signal })
      if (root === undefined) continue
      let isExpired = true
      // Reading the shards or waiting for a new leader can take long. Meanwhile a user may have extended the pin.
      const isWanted = async (options: AbortOptions): Promise<boolean> => {
        isExpired = (await stillOurs(cid, options)) !== undefined
        return isExpired
      }
      try {
        await unpinRoot(deps, root, asOperation(deps, 'expire', { signal, isWanted }))
        if (isExpired) tellUnpin(deps, root, { why: 'expired' })
      } catch (err) {
        signal.throwIfAborted()
        logger.error('cannot unpin what has expired', { cid, err })
      }
    }
  }
  try {
    await endKilledAdds(deps, killed, { signal })
  } catch (err) {
    signal.throwIfAborted()
    logger.error('cannot unpin the parts of adds whose peers were killed', { pins: killed.length, err })
  }
  await unpinReplaced(deps, replaced, { signal })
  // Right after a start this only means that this peer has not heard from the others yet.
  if (disputed > 0)
    logger.info('pins have expired by the clock of this peer, but not by those of most members: they stay', {
      pins: disputed,
    })
  await pinWhole(deps, tops, { signal })
}

/** This peer, and the members whose own clocks were past `time` when they sent their last ping. */
function peersPast(time: UnixNanos, { consensus, monitor, self, settings }: ClusterDeps): readonly PeerId[] {
  // A ping has the time at which it expires.
  const lifetime = nanosOf(pingLifetimeMs(settings.monitorPingIntervalMs))
  const past = new Set(monitor.latest('ping').flatMap(({ peer, expire }) => (expire - lifetime >= time ? [peer] : [])))
  return consensus.peers().filter((peer) => peer === self || past.has(peer))
}
