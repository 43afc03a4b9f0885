import { SeededRandom } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { founder } from './founder.ts'
import { lostVolume } from './lost-volume.ts'
import { quiet, returning } from './returning.ts'
import type { Scenario, Stage } from './scenario.ts'
import { addTally, isSound, NOTHING, type Tally } from './tally.ts'
import { twoClusters } from './two-clusters.ts'
import { WatchedCluster } from './watched-cluster.ts'

export const SCENARIOS = {
  quiet,
  founder,
  returning,
  'lost-volume': lostVolume,
  'two-clusters': twoClusters,
} satisfies Record<string, Scenario>
export type ScenarioName = keyof typeof SCENARIOS

export interface RoundsOptions {
  readonly rounds: number
  readonly seed: number
  /** One-way latency between any two peers. */
  readonly delayMs: number
  /** The steady writes to each cluster. The default takes about a core. */
  readonly pinsPerSecond?: number
}

export interface Outcome {
  readonly tally: Tally
  /** How many rounds succeeded. */
  readonly rounds: number
  /** The error of the round that failed, if any. */
  readonly failure: unknown
  /** The directory with all peers' logs, if something went wrong. */
  readonly logs: string | undefined
}

/** The number of rounds after which fresh clusters are created, because some bugs only occur with a short raft log. */
const ROUNDS_PER_CLUSTER = 10
const PINS_PER_SECOND = 30

/**
 * Runs rounds until one fails, periodically switching to fresh clusters. The pinsets are verified even after a failure.
 */
export async function runRounds(name: ScenarioName, options: RoundsOptions): Promise<Outcome> {
  const random = new SeededRandom(options.seed)
  let outcome: Outcome = { tally: NOTHING, rounds: 0, failure: undefined, logs: undefined }
  while (outcome.rounds < options.rounds && outcome.logs === undefined) {
    await using test = await TestCluster.create({ delayMs: options.delayMs })
    outcome = await runOn({ test, random }, SCENARIOS[name], options, outcome)
  }
  return outcome
}

async function runOn(
  deps: Pick<Stage, 'test' | 'random'>,
  scenario: Scenario,
  options: RoundsOptions,
  before: Outcome,
): Promise<Outcome> {
  const watched: WatchedCluster[] = []
  const watch = (name: string) => {
    const cluster = new WatchedCluster(name, options.pinsPerSecond ?? PINS_PER_SECOND)
    watched.push(cluster)
    return cluster
  }
  let { rounds, tally } = before
  let failure: unknown
  try {
    const round = await scenario({ ...deps, watch })
    const end = Math.min(options.rounds, rounds + ROUNDS_PER_CLUSTER)
    while (rounds < end) {
      await round(rounds)
      rounds++
    }
  } catch (err) {
    failure = err
  }
  for (const cluster of watched) tally = addTally(tally, await cluster.close())
  for (const { restarts } of deps.test.peers) tally = addTally(tally, { ...NOTHING, restarts })
  const isGood = failure === undefined && isSound(tally)
  return { rounds, tally, failure, logs: isGood ? undefined : await deps.test.keepLogs() }
}
