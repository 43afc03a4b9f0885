import type { Clock, Monitor, PeerId, PeerSet } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { livePeers } from '@cluster/peer-kit'
import type { FailureLog, RemotePeers } from '@cluster/peer-kit/rpc'
import { callOrDefault } from '@cluster/peer-kit/rpc'
import type { BlockStore } from '../store/store.ts'
import type { UploadGroups } from './groups.ts'
import type { UploadMemory } from './memory.ts'

type StoreMethod = 'missingBlocks' | 'storeAll' | 'beginUpload' | 'storeBatch' | 'completeDags' | 'endUpload'
type OpeningMethod = 'storeAll' | 'beginUpload'
/** A peer without leases answers the call that opens an upload with `stream`. */
export type Store = Pick<BlockStore, Exclude<StoreMethod, OpeningMethod>> & {
  [Name in OpeningMethod]: (
    ...args: Parameters<BlockStore[Name]>
  ) => Promise<Awaited<ReturnType<BlockStore[Name]>> | 'stream'>
}

export interface SendDeps {
  readonly self: PeerId
  readonly store: Store
  readonly remote: Pick<RemotePeers, StoreMethod | 'blockStream' | 'isGo' | 'version'>
  readonly policy: Pick<ConsensusPolicy, 'distrusts' | 'membershipOf'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly monitor: Pick<Monitor, 'latest' | 'latestOf'>
  readonly failureLog: FailureLog
  readonly groups: UploadGroups
  readonly memory: UploadMemory
  readonly clock: Clock
}

/** The `BlockStore` of this peer or another. */
export const storeOn = ({ self, store, remote }: SendDeps, peer: PeerId): Store =>
  peer === self
    ? store
    : {
        missingBlocks: (blocks, options) => remote.missingBlocks(peer, blocks, options),
        storeAll: (request, options) => callOrDefault(remote, 'storeAll', peer, request, options),
        beginUpload: (request, options) => callOrDefault(remote, 'beginUpload', peer, request, options),
        storeBatch: (messages, options) => remote.storeBatch(peer, messages, options),
        completeDags: (request, options) => remote.completeDags(peer, request, options),
        endUpload: (request, options) => remote.endUpload(peer, request, options),
      }

/** This peer, and the live peers that it trusts. */
export const trustedPeers = (deps: SendDeps): readonly PeerId[] => [
  deps.self,
  ...livePeers(deps).filter((peer) => peer !== deps.self && !deps.policy.distrusts(peer)),
]
