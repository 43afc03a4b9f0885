import type {
  Bandwidth,
  Clock,
  ConfigValue,
  ConsensusSession,
  GatewayInfo,
  LocalInvitations,
  Logger,
  Monitor,
  MultiaddrText,
  PeerAddresses,
  PeerId,
  PeerSet,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import type { AdminStates } from './admin-states.ts'
import type { Admissions } from './admissions.ts'
import type { BackupGuard } from './backup-guard.ts'
import type { OwnIdentity } from './identity.ts'
import type { PeerNames } from './peer-names.ts'

/** What the cluster logic needs from the libp2p host. */
export interface HostInfo {
  /** Without it, this peer cannot invite others. */
  readonly invitations?: LocalInvitations
  /** This peer's addresses, each ending in `/p2p/ID`. */
  addresses(): readonly MultiaddrText[]
  bandwidth(): ReadonlyMap<string, Bandwidth>
  /** The members that this peer cannot connect to without a relay, and whether it is one. Absent without relays. */
  relaying?(): {
    readonly relayed: readonly PeerId[]
    /** The members that are relayed while a direct dial is still being tried. */
    readonly unconfirmed?: readonly PeerId[]
    readonly isRelay: boolean
  }
  /** Calls `listener` whenever `relaying().relayed` has changed. */
  onRelaying?(listener: () => void): void
  /** See `PeerStatus.undialed`. */
  undialed?(): readonly PeerId[]
  /** The URLs of this peer's dashboard. Absent if the program has no dashboard. */
  dashboards?(): readonly string[]
  /** How browsers reach this peer's gateway. Absent if the program has no gateway. */
  gateway?(): GatewayInfo
  /** This peer's most recent log lines, limited to those that may be shared with other peers. */
  log?(): readonly string[]
  /** The settings of this peer, without secrets. */
  config?(): readonly ConfigValue[]
  /** Answers another peer's question about webhook events. */
  webhooks?(question: string): string
}

export interface PeersDeps {
  readonly self: PeerId
  readonly version: string
  readonly policy: ConsensusPolicy
  readonly identity: OwnIdentity
  readonly peerSet: Pick<PeerSet, 'storagePeers' | 'isTrusted' | 'add'>
  readonly holdings: { readonly lastSeen: { begin(members: readonly PeerId[]): void } }
  readonly consensus: Pick<ConsensusSession, 'divergence' | 'readiness'>
  readonly adminStates: AdminStates
  readonly admissions: Pick<Admissions, 'admit' | 'cancelRemoval' | 'checkJoin'>
  readonly backupGuard: Pick<BackupGuard, 'assertMayJoin'>
  readonly peerNames: Pick<PeerNames, 'list' | 'nameOf'>
  readonly monitor: Pick<Monitor, 'latest' | 'latestOf'>
  readonly addresses: Pick<PeerAddresses, 'addressesOf'>
  readonly host: HostInfo
  readonly ipfs: Pick<IpfsPort, 'swarmPeers'>
  readonly remote: Pick<
    RemotePeers,
    'id' | 'info' | 'peers' | 'swarmPeers' | 'links' | 'version' | 'peerLog' | 'peerConfig'
  >
  readonly isConnected: (peer: PeerId) => boolean
  readonly clock: Clock
  readonly logger: Logger
}
