import type { AbortOptions, ConsensusSession, Random, SiteApi } from '@cluster/interface'
import type { PeerHealthFacts } from '@cluster/interface/health'
import type { Caller, ClaimHandlers } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import type { Workers } from '@cluster/runtime'
import type { PinService, PinsDeps } from '../claims/index.ts'
import type { AddDeps, FilesDeps } from '../content/index.ts'
import type { ReplicaObserver } from '../holdings/observer.ts'
import type { AdminStates } from '../membership/peers/index.ts'
import type { Placement } from '../placement/index.ts'
import type { StatusService } from '../status/index.ts'
import type { VersionComparer } from './compare.ts'
import type { CredentialPolicy } from './credential-policy.ts'
import type { AccountStore } from './store.ts'

export type AccountServiceDeps = PinsDeps &
  AddDeps &
  FilesDeps & {
    readonly consensus: Pick<ConsensusSession, 'accountLog' | 'pinset'>
    readonly version: string
    readonly adminStates: Pick<AdminStates, 'has'>
    readonly pins: PinService
    readonly claims: (caller: Caller) => ClaimHandlers
    readonly placement: Pick<Placement, 'bestCandidates' | 'isUp' | 'versions'>
    readonly status: Pick<StatusService, 'status'>
    readonly replicas: Pick<ReplicaObserver, 'ask' | 'verdicts'>
    readonly ipfs: Pick<IpfsPort, 'resolveName' | 'blockSizes'>
    readonly remote: Pick<RemotePeers, 'progress' | 'releaseOf'>
    readonly sites: { of(account: string): Omit<SiteApi, 'grant'> }
    /** Shared with the overview, which reports it. The name follower keeps it up to date. */
    readonly following: NonNullable<PeerHealthFacts['following']>
    readonly credentials: CredentialPolicy
    readonly random: Random
    readonly workers: Workers
    /** Resolves when this peer has caught up after its start. */
    readonly whenReadable: (options: AbortOptions) => Promise<void>
  }

export type AccountDeps = AccountServiceDeps & {
  readonly store: AccountStore
  readonly comparer: VersionComparer
  /** The accounts whose next upload through this peer is asked for all of its blocks. */
  readonly mustSendAll: Set<string>
}
