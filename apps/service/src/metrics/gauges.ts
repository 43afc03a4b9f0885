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

/** Lets gauges share one call of `read`. That works because a scrape collects all gauges concurrently. */
export function perScrape<T>(read: () => Promise<T>): () => Promise<T> {
  let reading: Promise<T> | undefined
  return () => {
    reading ??= read().finally(() => {
      reading = undefined
    })
    return reading
  }
}
