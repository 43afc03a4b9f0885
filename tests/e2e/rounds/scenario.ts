import type { SeededRandom } from '@cluster/testkit'
import type { TestCluster } from '../src/cluster.ts'
import type { WatchedCluster } from './watched-cluster.ts'

/** The context passed to a scenario. */
export interface Stage {
  readonly test: TestCluster
  readonly random: SeededRandom
  /** Creates an empty cluster, and monitors its pins and elections until the scenario ends. */
  watch(name: string): WatchedCluster
}

/** Sets up a scenario's clusters and returns the function that runs one round. */
export type Scenario = (stage: Stage) => Promise<() => Promise<void>>
