import { joinedCluster, removeAndReturn } from './joined-cluster.ts'
import type { Scenario } from './run-rounds.ts'

/**
 * More entries than a leader sends in one message, so a new member's first batch dates from when the initial peer was
 * alone.
 */
const EARLY_PINS = 1_100

/** The peer that bootstrapped the cluster is removed and rejoins. */
export const founder: Scenario = async (stage) => {
  const cluster = await joinedCluster(stage, { name: 'bootstrapped', peers: 3, earlyPins: EARLY_PINS })
  const [first, ...others] = cluster.members
  if (first === undefined) throw new Error('the cluster has no peers')
  return () => removeAndReturn(cluster, first, stage.random.pick(others))
}
