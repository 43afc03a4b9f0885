import { embeddedSection } from '@cluster/ipfs-connector'
import type { ServiceConfig } from './schema.ts'

export const NETWORKS = embeddedSection.shape.network.unwrap().options
export type Network = (typeof NETWORKS)[number]

export const NETWORK_PATH = ['ipfs_connector', 'embedded', 'network'] as const

const EFFECTS: Readonly<Record<Network, string>> = {
  private: 'exchanges blocks only within the cluster and with the nodes in `peering`',
  fetching: 'searches the IPFS network for pinned content that no peer has, and serves no strangers',
  public: 'searches the IPFS network, announces its pins there, and serves anyone',
}

export const servesStrangers = ({ ipfs_connector: { embedded, ipfshttp } }: ServiceConfig): boolean =>
  embedded ? embedded.network === 'public' : !ipfshttp?.private_swarm

/** Says what the setting means, for `init` and `doctor`. */
export const describeNetwork = (network: Network): string =>
  `${NETWORK_PATH.join('.')} is ${network}: the node ${EFFECTS[network]}`
