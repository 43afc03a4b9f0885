import type { Clock, DialFailure, MultiaddrText, Pin, PinCallOptions } from '@cluster/interface'

const MAX_ORIGINS = 10
/** A dial to a firewalled address takes long to fail, so an origin is reported once it has been silent for this long. */
const SILENT_AFTER_MS = 3_000

/** Dials one address, and resolves to the reason if that is known to have failed. Never rejects. */
export type DialOrigin = (address: MultiaddrText) => Promise<Omit<DialFailure, 'node'> | undefined>

/** A failure says most about a node if the node has answered through a relay, and least if nothing was dialed. */
const mostTelling = (failures: readonly DialFailure[]): DialFailure | undefined =>
  failures.find(({ reason }) => reason === 'relay-only') ?? failures.find(({ reason }) => reason !== 'transport')

/** Dials the origins of a pin, and reports to `onSearch` each node that is unreachable at all its addresses. */
export async function dialOrigins(
  { origins }: Pick<Pin, 'origins'>,
  dial: DialOrigin,
  clock: Clock,
  { isOffline, signal, onSearch }: PinCallOptions,
): Promise<void> {
  if (origins.length === 0 || isOffline) return
  const nodes = Map.groupBy(origins.slice(0, MAX_ORIGINS), (address) => address.split('/p2p/').at(-1))
  const failures = new Map<unknown, DialFailure>()
  let isDue = false
  const report = () => {
    if (isDue && !signal?.aborted) onSearch?.({ origins: [...failures.values()] })
  }
  const startReporting = () => {
    isDue = true
    report()
  }
  const dialNode = async ([id, addresses]: [unknown, MultiaddrText[]]) => {
    failures.set(id, { node: addresses.join(', '), reason: 'failed', detail: 'no answer yet' })
    const failed: DialFailure[] = []
    const dialAddress = async (node: MultiaddrText) => {
      const failure = await dial(node)
      if (failure === undefined) failures.delete(id)
      else if (failed.push({ node, ...failure }) === addresses.length)
        failures.set(id, mostTelling(failed) ?? { node, ...failure })
      report()
    }
    await Promise.all(addresses.map(dialAddress))
  }
  const timer = clock.schedule(SILENT_AFTER_MS, startReporting)
  await Promise.all([...nodes].map(dialNode))
  timer.cancel()
  startReporting()
}
