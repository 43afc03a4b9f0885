/** A program may serve a part of `ClusterApi`. These are the members that the servers use besides the operations. */

import {
  type AccountsApi,
  type AccountView,
  type Clock,
  type ClusterApi,
  ClusterError,
  type GatewayInfo,
} from '@cluster/interface'
import type { KnownPeers } from './peer-parameters.ts'

/** Its members are looked up for each request, since a starting peer gets them after its servers have started. */
export type ServedCluster = Partial<ClusterApi>

export const notImplemented = (operation: string): never => {
  throw new ClusterError('NOT_IMPLEMENTED', { operation })
}

/** A partial cluster may be a Proxy that returns a function for every name. */
export const accountsOf = ({ accounts }: ServedCluster): AccountsApi | undefined =>
  typeof accounts === 'object' ? accounts : undefined

/** The time by which credentials expire. A peer that has not opened its data yet has only the system time. */
export const accessTimeOf = ({ accessClock }: ServedCluster, clock: Clock): number =>
  (typeof accessClock === 'object' ? accessClock : clock).now()

export const gatewayOf = (cluster: ServedCluster): GatewayInfo =>
  cluster.gateway?.() ?? { url: undefined, hasSubdomains: false }

/** An account's view has no peers, so that no error can reveal one. */
export const knownPeersOf =
  (cluster: ServedCluster, view: AccountView | undefined): KnownPeers =>
  () =>
    view === undefined ? cluster.peerNames?.() : undefined
