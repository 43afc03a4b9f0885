import type { AbortOptions, Clock, Logger } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { Gauge, type Registry } from 'prom-client'

export type Sample = readonly [value: number, labels?: Readonly<Record<string, string>>]
/** `undefined` omits the sample while its value is unknown: 0 would suggest that all is well, or that nothing is. */
type Reading = number | undefined | readonly Sample[]

/** Returns a function that registers a gauge whose value is read at each scrape. */
export const gaugesIn =
  (registry: Registry) =>
  (name: string, help: string, read: () => Reading | Promise<Reading>, labelNames: readonly string[] = []): void =>
    void new Gauge({
      name: `ipfscluster_${name}`,
      help,
      labelNames,
      registers: [registry],
      async collect() {
        const reading = await read()
        this.reset()
        // Without labels, `reset` leaves a sample of 0.
        if (labelNames.length === 0) this.remove()
        if (typeof reading === 'number') this.set(reading)
        else for (const [value, labels = {}] of reading ?? []) this.set(labels, value)
      },
    })

/** Prometheus abandons a scrape after 10 s by default, and then considers the peer down. */
const READ_TIMEOUT_MS = 7_000

export interface ScrapeDeps {
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Lets gauges share one call of `read`, which works because a scrape collects all gauges concurrently. If `read` fails
 * or hangs, the result is undefined, so that the other metrics are still served.
 */
export function perScrape<T>(
  { clock, logger }: ScrapeDeps,
  read: (options: AbortOptions) => Promise<T>,
): () => Promise<T | undefined> {
  let reading: Promise<T | undefined> | undefined
  return () => {
    reading ??= within(clock, READ_TIMEOUT_MS, {}, read)
      .catch((err: unknown) => void logger.debug('omitting metrics that cannot be collected', { err }))
      .finally(() => {
        reading = undefined
      })
    return reading
  }
}

/** Returns a gauge's reader that derives its value from a shared reading. */
export const derived =
  <T>(read: () => Promise<T | undefined>, value: (reading: T) => Reading) =>
  async (): Promise<Reading> => {
    const reading = await read()
    return reading === undefined ? undefined : value(reading)
  }
