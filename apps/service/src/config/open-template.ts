import { ClusterError } from '@cluster/interface'
import type { ServiceConfig } from './schema.ts'

export const trustsEveryone = ({ consensus }: ServiceConfig): boolean =>
  consensus.crdt?.trusted_peers.includes('*') === true

const PROBLEM =
  'consensus.crdt.trusted_peers has "*", so anyone who has this template could pin on this machine, and remove its pins: ' +
  "ask the cluster's operator to list the trusted peers, or list their IDs yourself in CLUSTER_CRDT_TRUSTEDPEERS"

/**
 * Throws CONFIG_INVALID if a follower would trust everyone because the template at `url` says so. A template publishes
 * the secret, which then proves nothing. `isOwnChoice` says that the user's own settings give the trusted peers.
 */
export function refuseOpenTemplate(config: ServiceConfig, url: string, isOwnChoice: boolean): void {
  if (config.cluster.follower_mode && trustsEveryone(config) && !isOwnChoice)
    throw new ClusterError('CONFIG_INVALID', { file: url, problems: [PROBLEM] })
}
