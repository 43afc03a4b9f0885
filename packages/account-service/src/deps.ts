import type {
  AbortOptions,
  Clock,
  ConsensusSession,
  Logger,
  MultiaddrText,
  Operations,
  PeerHealthFacts,
  PeerId,
  Pin,
  PinListOptions,
  Random,
  SiteApi,
  StateReader,
} from '@cluster/interface'
import type { ConsensusPolicy, PartSettings, Reads } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import type { PublishDeps } from '@cluster/publishing'
import type { History } from '@cluster/replica'
import type { Workers } from '@cluster/runtime'
import type { VersionComparer } from './compare.ts'
import type { CredentialPolicy } from './credential-policy.ts'
import type { Claims, Content, Holdings, Placement } from './ports.ts'
import type { AccountStore, AccountStoreDeps } from './store.ts'

export interface AccountServiceDeps extends Required<AccountStoreDeps>, Pick<PublishDeps, 'reader'> {
  readonly self: PeerId
  readonly version: string
  readonly rpcProtocol: string
  readonly settings: PartSettings
  readonly policy: ConsensusPolicy
  readonly consensus: Reads & Pick<ConsensusSession, 'accountLog' | 'divergence' | 'pinset' | 'stateAge'>
  readonly state: StateReader
  readonly history: History
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'blockSizes' | 'needsSearchMarks' | 'resolve' | 'resolveName'>
  readonly remote: Pick<RemotePeers, 'progress' | 'releaseOf'>
  readonly claims: Claims
  readonly pins: Pick<Operations, 'backup' | 'readBarrier' | 'resolve'> & { withFactors(pin: Pin): Pin }
  readonly placement: Placement
  readonly holdings: Holdings
  readonly content: Content
  readonly status: Pick<Operations, 'status'>
  readonly sites: { of(account: string): Omit<SiteApi, 'grant'> }
  readonly adminStates: { has(state: 'maintenance', peer: PeerId): boolean }
  readonly ipfsAddressesOf: (peer: PeerId) => readonly MultiaddrText[]
  /** Whether a listing selects pins by the state of their replicas. */
  readonly asksForCondition: (options: PinListOptions) => boolean
  /** Shared with the overview, which reports it. The name follower keeps it up to date. */
  readonly following: NonNullable<PeerHealthFacts['following']>
  readonly credentials: CredentialPolicy
  /** Resolves when this peer has caught up after its start. */
  readonly whenReadable: (options: AbortOptions) => Promise<void>
  readonly workers: Workers
  readonly random: Random
  readonly clock: Clock
  /** For deadlines after which data is deleted: it does not immediately follow a forward jump of the system time. */
  readonly steadyClock: Pick<Clock, 'now'>
  /** The time by which tokens and keys expire. */
  readonly accessClock: Pick<Clock, 'now'>
  readonly logger: Logger
}

export type AccountDeps = AccountServiceDeps & {
  readonly store: AccountStore
  readonly comparer: VersionComparer
  /** The accounts whose next upload through this peer is asked for all of its blocks. */
  readonly mustSendAll: Set<string>
}
