import type { Clock, PeerHealthFacts } from '@cluster/interface'
import type { Workers } from '@cluster/runtime'

/** Some workers retry several times a second, so a number of failures alone says little. */
const LASTING = { runs: 3, ms: 60_000 }
/** The overview of a peer must fit into one reply. */
const WORKERS_MAX = 10
const ERROR_LENGTH_MAX = 500

/** The workers that keep failing. Of those with the same name, such as those of webhook endpoints, one stands for all. */
export function failingWorkers({ failures }: Workers, clock: Clock): PeerHealthFacts['failingWorkers'] {
  const lasting = failures.filter(({ runs, since }) => runs >= LASTING.runs && clock.now() - since >= LASTING.ms)
  return [...new Map(lasting.map((failure) => [failure.name, failure])).values()]
    .slice(0, WORKERS_MAX)
    .map(({ name, runs, since, lastError }) => ({
      name,
      runs,
      sinceMs: Math.round(since),
      lastError: lastError.slice(0, ERROR_LENGTH_MAX),
    }))
}
