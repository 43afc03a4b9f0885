import type { ClusterApi, PeerStatus } from '@cluster/interface'
import { HANDLER_NAMES } from '@cluster/interface/api'
import type { Uploads } from '../content/index.ts'
import { register } from './register.ts'
import type { Tasks } from './tasks.ts'
import type { Features } from './wiring/features.ts'
import type { ServiceParts } from './wiring/services/services.ts'

/** What the program that runs a peer can call besides `ClusterApi`. */
const FOR_PROGRAMS = [
  'conditions',
  'leave',
  'overviewHere',
  'publishMetrics',
  'replicationOfPins',
  'unreachablePeers',
  'work',
] as const
type ForPrograms = Pick<
  ServiceParts['status'] & ServiceParts['placement'] & ServiceParts['monitoring'],
  (typeof FOR_PROGRAMS)[number]
>

/** The API of a cluster peer. */
export interface Cluster extends Omit<ClusterApi, keyof Uploads>, Uploads, ForPrograms {}

export function clusterOf(
  services: ServiceParts & Pick<ClusterApi, 'accessClock'>,
  features: Features,
  tasks: Pick<Tasks, 'hasStarted'>,
): Cluster {
  const { status, accounts, accessClock } = services
  const { sites, takedowns, gatewaySource } = services.publishing
  // The tracker starts first. An unpin before it has taken over Go's pins would leave the content in IPFS.
  const peerStatus = (): PeerStatus => (tasks.hasStarted ? status.ofPeer() : { ...status.ofPeer(), ready: false })
  const names = [...HANDLER_NAMES, ...FOR_PROGRAMS, 'gateway', 'viewOf', 'uploadViewOf'] as const
  return {
    ...register(names, [...features, { peerStatus }]),
    accounts: accounts.api,
    sites,
    takedowns,
    gatewaySource,
    accessClock,
    get isDistrusted() {
      return status.isDistrusted
    },
  }
}
