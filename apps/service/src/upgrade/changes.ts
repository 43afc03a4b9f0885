/** The changes with which a release makes an existing peer behave differently, although its settings are the same. */

import { resolve } from 'node:path'
import type { PeerId } from '@cluster/interface'
import { allocationWarnings } from '../config/allocation-metrics.ts'
import { modeOf } from '../config/consensus.ts'
import type { LoadedConfig } from '../config/load.ts'
import { checkPeerstore } from '../doctor/files.ts'
import { type Finding, warn } from '../doctor/finding.ts'
import { whyEphemeral } from './ephemeral.ts'
import { dataFormatOf, markerFile } from './format-marker.ts'

export interface UpgradedPeer extends Pick<LoadedConfig, 'config' | 'origins'> {
  /** The configuration directory. */
  readonly folder: string
  readonly self: PeerId | undefined
}

interface Change {
  readonly release: string
  /** Undefined if the peer is not affected. The operator applies the fix first, so it must suit the old release too. */
  check(peer: UpgradedPeer): Promise<Finding | undefined> | Finding | undefined
}

const CHANGES: readonly Change[] = [
  { release: '1.2.0', check: defaultGroup },
  { release: '1.2.0', check: ephemeralRepository },
  { release: '1.2.0', check: twoCrdtPeers },
]

/** Warns of the changes that affect a peer, since the release that last used its data. */
export async function* changeFindings(peer: UpgradedPeer): AsyncGenerator<Finding> {
  const marker = await dataFormatOf(modeOf(peer.config).folder)
  if (marker === undefined) return
  // The first release recorded no version.
  const version = /^\d/.test(marker.version) ? marker.version : '0'
  for (const { release, check } of CHANGES) {
    const finding = version.localeCompare(release, 'en', { numeric: true }) < 0 ? await check(peer) : undefined
    if (finding !== undefined) yield finding
  }
}

function defaultGroup({ config, origins }: UpgradedPeer): Finding | undefined {
  const lackedGroup =
    config.allocator.balanced.allocate_by.includes('tag:group') && config.informer.tags?.tags.group === undefined
  if (!lackedGroup || allocationWarnings(config).length > 0) return undefined
  const isVariable = origins.get('informer.tags.tags') === 'CLUSTER_TAGS_TAGS'
  return warn(
    'tags',
    'so far, this peer gets only the pins that are replicated to all peers, because its tags lack "group". After the upgrade it is in the group "default", and also gets other pins, new and existing',
    `to keep those off it, remove all its tags first: set ${isVariable ? "CLUSTER_TAGS_TAGS='{}'" : 'informer.tags.tags to {} in service.json'}. To accept them, add "group" to its tags`,
  )
}

async function ephemeralRepository({ config, folder }: UpgradedPeer): Promise<Finding | undefined> {
  const { embedded } = config.ipfs_connector
  if (embedded === undefined || embedded.replaces?.trim().toLowerCase() === 'any') return undefined
  const [ipfs, data] = [resolve(folder, embedded.folder), modeOf(config).folder]
  const why = await whyEphemeral({ config: folder, data: data.path, marker: markerFile(data), ipfs })
  if (why === undefined) return undefined
  return warn(
    'IPFS',
    `${ipfs} ${why}. After the upgrade, this peer no longer starts without its repository`,
    // Earlier releases reject the key in service.json.
    'if restarts are meant to empty that directory, set CLUSTER_EMBEDDED_REPLACES=any in the environment of the daemon, and leave it set. The old version ignores it with a warning',
  )
}

async function twoCrdtPeers({ config, folder, self }: UpgradedPeer): Promise<Finding | undefined> {
  const { cluster, consensus } = config
  if (consensus.crdt === undefined || cluster.follower_mode || cluster.replication_factor_min > 0) return undefined
  const trusted = consensus.crdt.trusted_peers
  const { value: addresses = [] } = await checkPeerstore(folder, { config }, self)
  const others = new Set(addresses.flatMap((address) => /\/p2p\/(\w+)$/.exec(address)?.[1] ?? []))
  if ([...others].filter((peer) => trusted.includes('*') || trusted.includes(peer)).length !== 1) return undefined
  return warn(
    'replication',
    'this cluster has two peers. After the upgrade, `--wait` and `publish` exit with 1 while one of them is off, because replication factor -1 then needs two replicas',
    'if one replica is enough for a script, pass it --replication-min 1 --replication-max 2. Otherwise add a third peer',
  )
}
