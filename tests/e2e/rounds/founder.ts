import { joinedCluster, removeAndReturn } from './joined-cluster.ts'
import type { Scenario } from './scenario.ts'

/**
 * The number of pins that are written while the initial peer is alone. It is more than a leader can send in one
 * message. The first message to a new member therefore contains only entries from when the cluster had a single peer.
 */
const EARLY_PINS = 1_100

/** The peer that bootstrapped the cluster is removed and rejoins. */
export const founder: Scenario = async (stage) => {
  const cluster = await joinedCluster(stage, { name: 'bootstrapped', peers: 3, earlyPins: EARLY_PINS })
  const [first, ...others] = cluster.members
  if (first === undefined) throw new Error('the cluster has no peers')
  return () => removeAndReturn(cluster, first, stage.random.pick(others))
}
