import { PUBLIC_BACKUPS, pinViews } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { servesStrangers } from '../config/ipfs-network.ts'
import { type Finding, warn } from '../doctor/finding.ts'
import { askRunningPeer } from './running-peer.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** Up to 2.0.0, a private cluster without backups kept a public node out only if that came with a join token. */
export async function privateCluster(peer: UpgradedPeer): Promise<Finding | undefined> {
  if (servesStrangers(peer.config) || peer.config.cluster.follower_mode) return undefined
  // A peer that does not answer may well be in a private cluster.
  if (await askRunningPeer(peer, admitsPublicNodes)) return undefined
  return warn(
    'new peers',
    'after the upgrade, a cluster of private nodes admits no peer whose IPFS node serves strangers, and no member that changes to one',
    'only if you want such a peer, run `ipfs-cluster-ctl public-backups allow` first',
  )
}

async function admitsPublicNodes(client: RestClient): Promise<boolean> {
  const { peers } = await client.overview()
  return peers.some(({ error, refusesStrangers }) => error === '' && !refusesStrangers) || allowsPublicBackups(client)
}

const allowsPublicBackups = (client: RestClient): Promise<boolean> =>
  client.allocation(PUBLIC_BACKUPS.cid).then(
    (pin) => pinViews(pin).own !== undefined,
    (err: unknown) => (err instanceof RestError && err.status === 404 ? false : Promise.reject(err)),
  )
