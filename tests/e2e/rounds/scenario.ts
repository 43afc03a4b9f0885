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

/**
 * Sets up a scenario's clusters, and returns the function that runs one round. A scenario with two variants chooses by
 * the round's number, not by chance, so that any two rounds in a row run both.
 */
export type Scenario = (stage: Stage) => Promise<(round: number) => Promise<void>>
