/** The keys whose absence meant something else before release 2.0.0. */

import { type Finding, warn } from '../doctor/finding.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

export function absentNetwork({ config, origins }: UpgradedPeer): Finding | undefined {
  if (config.ipfs_connector.embedded === undefined || origins.has('ipfs_connector.embedded.network')) return undefined
  return warn(
    'network',
    'so far, the embedded node exchanges blocks with any node that connects. After the upgrade it is private: it neither serves strangers nor fetches from the origins that pins name',
    'list the nodes that it needs in ipfs_connector.embedded.peering, and set ipfs_connector.embedded.network on all peers: "private", "fetching" to pin from any node and search the IPFS network, or "public" to also announce pins and serve anyone',
  )
}

export function absentServe({ config, origins }: UpgradedPeer): Finding | undefined {
  if (config.api.gateway === undefined || origins.has('api.gateway.serve')) return undefined
  return warn(
    'gateway',
    'so far, the gateway serves every pin. After the upgrade it serves only sites and published CIDs, and other links stop working',
    'to keep the links, set api.gateway.serve to "all", which serves every pin as before. Unless all pins are public, run `ipfs-cluster-ctl publish --stored CID` for each link once all peers are upgraded, and then set it to "published"',
  )
}

export function absentScrubInterval({ origins }: UpgradedPeer): Finding | undefined {
  if (origins.has('cluster.scrub_interval')) return undefined
  return warn(
    'scrub',
    'after the upgrade, this peer reads and verifies all its content every 30 days, at up to cluster.scrub_bytes_per_second',
    'if reads are costly, as on S3, set cluster.scrub_interval to "0s". Otherwise do nothing',
  )
}
