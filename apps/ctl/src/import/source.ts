import type { CidText, PeerId, PeerInfo, Pin } from '@cluster/interface'
import { clusterHas, clusterPins, daemonsOf } from './cluster-pins.ts'
import type { Read } from './exported-pins.ts'
import { filePins } from './file-pins.ts'
import { kuboHas, kuboId, kuboPins } from './kubo-pins.ts'
import { RemoteSource } from './remote-source.ts'
import { serviceHas, servicePins } from './service-pins.ts'

/** Where pins come from. */
export interface PinSource {
  pins(): AsyncGenerator<Read<Pin>>
  /** Checks whether the source has a CID. Not available for files. */
  readonly has?: (cid: CidText) => Promise<boolean>
  /** Maps the peer IDs in the pins' allocations to the IDs of the IPFS daemons that hold the content. */
  daemons?(): Promise<ReadonlyMap<PeerId, PeerId>>
}

interface SourceOptions {
  /** A path, or an address. */
  readonly location: string
  readonly credentials: string | undefined
  /** If true, a source file is checked for signs of truncation. */
  readonly mustBeComplete: boolean
  /** Receives warnings about source data that is ignored. */
  warn(text: string): void
}
type Open = (options: SourceOptions) => PinSource

const KINDS: Readonly<Record<string, Open>> = {
  file: ({ location, warn, mustBeComplete }) => ({ pins: () => filePins(location, warn, mustBeComplete) }),
  cluster: ({ location, credentials }) => {
    const cluster = new RemoteSource(location, credentials)
    return {
      pins: () => clusterPins(cluster),
      has: (cid) => clusterHas(cluster, cid),
      daemons: () => daemonsOf(cluster),
    }
  },
  kubo: ({ location, credentials }) => {
    const kubo = new RemoteSource(location, credentials)
    return {
      pins: () => kuboPins(kubo),
      has: (cid) => kuboHas(kubo, cid),
      daemons: async () => new Map([[await kuboId(kubo), await kuboId(kubo)]]),
    }
  },
  service: ({ location, credentials }) => {
    const service = new RemoteSource(location, credentials)
    return { pins: () => servicePins(service), has: (cid) => serviceHas(service, cid) }
  },
}

/** Opens a source of the given kind (the value of `--from`). Returns undefined for an unknown kind. */
export const openSource = (kind: string, options: SourceOptions): PinSource | undefined =>
  Object.hasOwn(KINDS, kind) ? KINDS[kind]?.(options) : undefined

/**
 * Yields the pins of a source, with their allocations rewritten for the target cluster. Each peer in the allocations is
 * replaced by the peer of the target cluster that uses the same IPFS daemon. That daemon already has the content.
 */
export async function* withLocalAllocations(
  source: PinSource,
  peers: AsyncIterable<PeerInfo>,
): AsyncGenerator<Read<Pin>> {
  const daemons = await source.daemons?.()
  if (daemons === undefined) return yield* source.pins()
  const peerOfDaemon = new Map((await Array.fromAsync(peers)).map(({ id, ipfs }) => [ipfs.id, id]))
  const placed = (ids: readonly PeerId[]) => ids.flatMap((id) => peerOfDaemon.get(daemons.get(id)) ?? [])
  for await (const next of source.pins()) {
    if ('value' in next) {
      const { value: pin } = next
      const [allocations, userAllocations] = [placed(pin.allocations), placed(pin.userAllocations)]
      yield { ...next, value: { ...pin, allocations, userAllocations } }
    } else yield next
  }
}
