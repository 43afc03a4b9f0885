/** The checks for the changes of release 1.2.0. */

import { resolve } from 'node:path'
import { allocationWarnings } from '../config/allocation-metrics.ts'
import { modeOf } from '../config/consensus.ts'
import { checkPeerstore } from '../doctor/files.ts'
import { type Finding, warn } from '../doctor/finding.ts'
import { whyEphemeral } from './ephemeral.ts'
import { markerFile } from './format-marker.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

export function defaultGroup({ config, origins }: UpgradedPeer): Finding | undefined {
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

export async function ephemeralRepository({ config, folder }: UpgradedPeer): Promise<Finding | undefined> {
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

export async function twoCrdtPeers({ config, folder, self }: UpgradedPeer): Promise<Finding | undefined> {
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
