/** Collects the stop functions of the components that have started. */
export class Stops {
  readonly #stops: (() => Promise<unknown>)[] = []

  readonly add = (stop: () => Promise<unknown>): void => void this.#stops.push(stop)

  /** Stops the components in reverse order. If one fails, the rest are still stopped, and the first error is thrown. */
  async run(): Promise<void> {
    let failure: unknown
    for (const stop of this.#stops.splice(0).reverse()) await stop().catch((err: unknown) => (failure ??= err))
    if (failure !== undefined) throw failure
  }
}
