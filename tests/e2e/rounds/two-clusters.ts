import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { join, joinedCluster } from './joined-cluster.ts'
import type { Scenario } from './scenario.ts'
import type { WatchedCluster } from './watched-cluster.ts'

/**
 * Minimum outage duration. It spans several election timeouts, so that a peer cut off from its leader would accept
 * another leader.
 */
const OUTAGE_MIN_MS = 2_000
const OUTAGE_MAX_MS = 5_000

/**
 * Two clusters share a secret, and a peer moves from one to the other. The old cluster still lists the moved peer as a
 * member, so the old leader keeps contacting it. Then all other peers of the new cluster go down for a while.
 */
export const twoClusters: Scenario = async (stage) => {
  const { random } = stage
  let current = await joinedCluster(stage, { name: 'north', peers: 3, earlyPins: 30 })
  let other = await joinedCluster(stage, { name: 'south', peers: 2, earlyPins: 3 })
  const moving = current.members.at(-1)
  if (moving === undefined) throw new Error('the cluster has no peers')

  return async (round) => {
    ;[current, other] = [other, current]
    await moving.stop()
    other.leave(moving)
    expect((await moving.service(['state', 'cleanup', '--force'])).code).toBe(0)
    const through = random.pick(current.members)
    current.enter(moving)
    await join(current, moving, through)
    await current.makesProgress()
    // Vary which of the two clusters has the higher term. Four rounds combine this in every way with the variants below.
    if (round % 4 === 0 || round % 4 === 3) await restartOne(other)

    const rest = current.members.filter((peer) => peer !== moving)
    await Promise.all(rest.map((peer) => peer.kill()))
    await sleep(random.int(OUTAGE_MIN_MS, OUTAGE_MAX_MS))
    for (const peer of rest) {
      current.start(peer)
      // In half of the rounds, one peer returns first and forms a quorum with the moved peer.
      if (round % 2 === 0) await current.ready(peer)
    }
    await current.ready(...rest)
    await current.agreesOnPeerset()
    await Promise.all([current.makesProgress(), other.makesProgress()])
  }

  async function restartOne(cluster: WatchedCluster): Promise<void> {
    const peer = random.pick(cluster.members)
    await peer.kill()
    cluster.start(peer)
    await cluster.ready(peer)
  }
}
