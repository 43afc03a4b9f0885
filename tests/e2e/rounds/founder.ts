import { joinedCluster, removeAndReturn } from './joined-cluster.ts'
import type { Scenario } from './run-rounds.ts'

/**
 * The number of pins written while the initial peer is alone. This exceeds the entries that a leader sends in one
 * message, so the first batch that a new member receives dates entirely from the single-peer cluster.
 */
const EARLY_PINS = 1_100

/** The peer that bootstrapped the cluster is removed and rejoins. */
export const founder: Scenario = async (stage) => {
  const cluster = await joinedCluster(stage, { name: 'bootstrapped', peers: 3, earlyPins: EARLY_PINS })
  const [first, ...others] = cluster.members
  if (first === undefined) throw new Error('the cluster has no peers')
  return () => removeAndReturn(cluster, first, stage.random.pick(others))
}
