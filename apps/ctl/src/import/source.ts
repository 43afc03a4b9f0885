import type { CidText, PeerId, PeerInfo, Pin } from '@cluster/interface'
import { clusterHas, clusterPins, daemonsOf } from './cluster-pins.ts'
import type { Read } from './exported-pins.ts'
import { filePins } from './file-pins.ts'
import { kuboHas, kuboId, kuboPins } from './kubo-pins.ts'
import { Place } from './place.ts'
import { serviceHas, servicePins } from './service-pins.ts'

/** Where pins come from. */
export interface PinSource {
  pins(): AsyncGenerator<Read<Pin>>
  /** Asks about one CID. A file cannot be asked. */
  readonly has?: (cid: CidText) => Promise<boolean>
  /** The IPFS daemons that hold the pins, by the ids that the allocations of the pins have for them. */
  daemons?(): Promise<ReadonlyMap<PeerId, PeerId>>
}

interface Where {
  /** A path, or an address. */
  readonly place: string
  readonly credentials: string | undefined
  /** A file is checked for the signs that it is cut off. */
  readonly mustBeComplete: boolean
  /** Receives a warning about data of the source that is not read. */
  warn(text: string): void
}
type Open = (where: Where) => PinSource

const KINDS: Readonly<Record<string, Open>> = {
  file: ({ place, warn, mustBeComplete }) => ({ pins: () => filePins(place, warn, mustBeComplete) }),
  cluster: ({ place, credentials }) => {
    const cluster = new Place(place, credentials)
    return {
      pins: () => clusterPins(cluster),
      has: (cid) => clusterHas(cluster, cid),
      daemons: () => daemonsOf(cluster),
    }
  },
  kubo: ({ place, credentials }) => {
    const kubo = new Place(place, credentials)
    return {
      pins: () => kuboPins(kubo),
      has: (cid) => kuboHas(kubo, cid),
      daemons: async () => new Map([[await kuboId(kubo), await kuboId(kubo)]]),
    }
  },
  service: ({ place, credentials }) => {
    const service = new Place(place, credentials)
    return { pins: () => servicePins(service), has: (cid) => serviceHas(service, cid) }
  },
}

/** Undefined if there is no such kind. */
export const openSource = (kind: string, where: Where): PinSource | undefined =>
  Object.hasOwn(KINDS, kind) ? KINDS[kind]?.(where) : undefined

/**
 * Yields the pins of a source. Their allocations are replaced by the peers of this cluster that use the same IPFS
 * daemons: these have the content already.
 */
export async function* placedPins(source: PinSource, peers: AsyncIterable<PeerInfo>): AsyncGenerator<Read<Pin>> {
  const daemons = await source.daemons?.()
  if (daemons === undefined) return yield* source.pins()
  const users = new Map((await Array.fromAsync(peers)).map(({ id, ipfs }) => [ipfs.id, id]))
  const placed = (ids: readonly PeerId[]) => ids.flatMap((id) => users.get(daemons.get(id)) ?? [])
  for await (const next of source.pins()) {
    if ('value' in next) {
      const { value: pin } = next
      const [allocations, userAllocations] = [placed(pin.allocations), placed(pin.userAllocations)]
      yield { ...next, value: { ...pin, allocations, userAllocations } }
    } else yield next
  }
}
