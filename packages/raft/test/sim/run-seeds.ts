import { type Counts, countsOf } from './tally.ts'
import { World } from './world.ts'

export interface Failure {
  readonly seed: number
  readonly text: string
}

export interface Tally {
  readonly seeds: number
  readonly failures: readonly Failure[]
  readonly totals: Counts
  /** For each event, the number of simulations in which it occurred. */
  readonly worlds: Counts
}

const add = (a: Counts, b: Counts): Counts => countsOf((counted) => a[counted] + b[counted])

export function addTallies(a: Tally, b: Tally): Tally {
  return {
    seeds: a.seeds + b.seeds,
    failures: [...a.failures, ...b.failures],
    totals: add(a.totals, b.totals),
    worlds: add(a.worlds, b.worlds),
  }
}

/** Runs one simulation per seed. A failure is recorded and does not stop the others. */
export function runSeeds(seeds: Iterable<number>, steps: number): Tally {
  const failures: Failure[] = []
  let totals = countsOf(() => 0)
  let worlds = totals
  let count = 0
  for (const seed of seeds) {
    count++
    try {
      const result = new World({ seed, steps }).run()
      totals = add(totals, result)
      worlds = add(
        worlds,
        countsOf((counted) => (result[counted] > 0 ? 1 : 0)),
      )
    } catch (error) {
      failures.push({ seed, text: String(error) })
    }
  }
  return { seeds: count, failures, totals, worlds }
}

export function range(from: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => from + i)
}

export function replayCommand(seed: number, steps: number): string {
  return `pnpm sim --from ${seed} --seeds 1 --steps ${steps} --trace`
}

/** Describes each failure, with the command that replays it. */
export function report(failures: readonly Failure[], steps: number): string[] {
  return failures.map(({ seed, text }) => `seed ${seed}: ${text}\n  replay: ${replayCommand(seed, steps)}`)
}
