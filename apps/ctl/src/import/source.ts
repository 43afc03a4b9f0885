import { asAdopted, type CidText, type PeerId, type PeerInfo, type Pin, PinType } from '@cluster/interface'
import type { Read } from '@cluster/pinset/import-plan'
import { clusterHas, clusterPins, daemonsOf, isGoCluster } from './cluster-pins.ts'
import { filePins } from './file-pins.ts'
import { kuboHas, kuboId, kuboPins } from './kubo-pins.ts'
import { Layout } from './layout.ts'
import { RemoteSource } from './remote-source.ts'
import { serviceHas, servicePins } from './service-pins.ts'

/** Where pins come from. */
export interface PinSource {
  pins(): AsyncGenerator<Read<Pin>>
  /** Checks whether the source has a CID. Not available for files. */
  readonly has?: (cid: CidText) => Promise<boolean>
  /** How a file was understood. Complete once its pins have been read. */
  readonly layout?: Layout
  readonly isKubo?: boolean
  /** Whether the source is a Go cluster, whose IPFS pins have no name. */
  isGo?(): Promise<boolean>
  /** Maps the peer IDs in the pins' allocations to the IDs of the IPFS daemons that hold the content. */
  daemons?(): Promise<ReadonlyMap<PeerId, PeerId>>
}

interface SourceOptions {
  /** A path, or an address. */
  readonly location: string
  readonly credentials: string | undefined
  /** If true, signs of truncation in a source file are errors instead of warnings. */
  readonly mustBeComplete: boolean
  /** Receives warnings about source data that is ignored, and about waiting for a rate limit. */
  warn(text: string): void
}
type Open = (options: SourceOptions) => PinSource

const KINDS: Readonly<Record<string, Open>> = {
  file: ({ location, warn, mustBeComplete }) => {
    const layout = new Layout(warn)
    return { pins: () => filePins(location, layout, mustBeComplete), layout }
  },
  cluster: ({ location, credentials, warn }) => {
    const cluster = new RemoteSource(location, credentials, warn)
    return {
      pins: () => clusterPins(cluster),
      has: (cid) => clusterHas(cluster, cid),
      daemons: () => daemonsOf(cluster),
      isGo: () => isGoCluster(cluster),
    }
  },
  kubo: ({ location, credentials, warn }) => {
    const kubo = new RemoteSource(location, credentials, warn)
    return {
      isKubo: true,
      pins: () => kuboPins(kubo),
      has: (cid) => kuboHas(kubo, cid),
      daemons: async () => new Map([[await kuboId(kubo), await kuboId(kubo)]]),
    }
  },
  service: ({ location, credentials, warn }) => {
    const service = new RemoteSource(location, credentials, warn)
    return { pins: () => servicePins(service), has: (cid) => serviceHas(service, cid) }
  },
}

/** Opens a source of the given kind (the value of `--from`). Returns undefined for an unknown kind. */
export const openSource = (kind: string, options: SourceOptions): PinSource | undefined =>
  Object.hasOwn(KINDS, kind) ? KINDS[kind]?.(options) : undefined

/** Explains why a Kubo node is, or may be, one of the cluster's own. Returns undefined if it is not. */
function ownership([kubo]: readonly PeerId[], members: readonly PeerInfo[], warn: (text: string) => void) {
  if (members.some(({ ipfs }) => ipfs.id === kubo))
    return 'this Kubo belongs to the cluster and holds only the pins of its peer'
  const silent = members.find(({ ipfs }) => !ipfs.id)
  if (silent === undefined) return undefined
  const why = `this Kubo may belong to peer ${silent.id}, which does not report its IPFS daemon`
  warn(`${why}: existing pins stay as they are. To update them, repeat the import when that peer is back`)
  return why
}

/**
 * Yields the pins of a source, with their allocations rewritten for the target cluster. Each peer in the allocations is
 * replaced by the peer of the target cluster that uses the same IPFS daemon. That daemon already has the content.
 * If a Go cluster has made the pins in these daemons, or with `adopts`, the target cluster takes those pins over.
 */
export async function* withLocalAllocations(
  source: PinSource,
  peers: AsyncIterable<PeerInfo>,
  warn: (text: string) => void,
  adopts = false,
): AsyncGenerator<Read<Pin>> {
  const daemons = await source.daemons?.()
  if (daemons === undefined) return yield* source.pins()
  const members = await Array.fromAsync(peers)
  const peerOfDaemon = new Map(members.map(({ id, ipfs }) => [ipfs.id, id]))
  const placed = (ids: readonly PeerId[]) => ids.flatMap((id) => peerOfDaemon.get(daemons.get(id)) ?? [])
  // Not every pin of the cluster carries its mark: Go peers and old Kubo versions set no names.
  const whyPartial = source.isKubo ? ownership([...daemons.keys()], members, warn) : undefined
  const own = whyPartial === undefined ? {} : { keepsExisting: true, whyPartial }
  const sharesDaemons = placed([...daemons.keys()]).length > 0
  const isAdopting = sharesDaemons && (adopts || (await source.isGo?.()))
  for await (const next of source.pins()) {
    if ('value' in next) {
      // Go makes no IPFS pin for the root of sharded content.
      const pin = isAdopting && next.value.type === PinType.data ? asAdopted(next.value) : next.value
      const [allocations, userAllocations] = [placed(pin.allocations), placed(pin.userAllocations)]
      yield { ...next, ...own, value: { ...pin, allocations, userAllocations } }
    } else yield next
  }
}
