import { type AbortOptions, ClusterError, type PeerId } from '@cluster/interface'
import { type CallerOptions, NOT_FOUND } from '@cluster/rpc'
import { withMethods } from '@cluster/runtime'
import { peerMethods } from './methods.ts'
import { queryRelease } from './release.ts'
import type { LocalPeer, RemotePeers } from './remote-peers.ts'
import type { ReceivedBatchMessage } from './uploads.ts'

/** The methods of the first release. Never add to them: programs implement these interfaces. */
type Mandatory =
  | ('id' | 'version' | 'peers' | 'peerAdd' | 'peerRemove' | 'overview' | 'peerLog' | 'peerConfig')
  | ('status' | 'statusAll' | 'recover' | 'recoverAllLocal' | 'explain' | 'verify')
  | ('repoGcLocal' | 'repoStat' | 'swarmPeers' | 'blockGet' | 'blockStream')
  | ('logPin' | 'logUnpin' | 'addPeer' | 'rmPeer' | 'readIndex' | 'clusterId' | 'comparePinset')

/** A program's client for calls to other peers. Without an optional method, all peers seem to lack that method. */
export interface SuppliedRemotePeers extends Pick<RemotePeers, Mandatory>, Partial<Omit<RemotePeers, Mandatory>> {
  storeBatch?(peer: PeerId, messages: AsyncIterable<ReceivedBatchMessage>, options?: AbortOptions): Promise<void>
}

/** A program's server side of the peer RPC. Without an optional method, it answers like an earlier release. */
export interface SuppliedLocalPeer extends Pick<LocalPeer, Mandatory>, Partial<Omit<LocalPeer, Mandatory>> {
  storeBatch?(messages: AsyncIterable<ReceivedBatchMessage>, options: CallerOptions): Promise<void>
}

/** The error of a peer that does not have a method. Every caller of a later method has a fallback for it. */
export const lacking = (name: string) => new ClusterError('RPC_FAILED', { why: `${NOT_FOUND} method ${name}` })

const refusals = {
  ...Object.fromEntries(
    Object.entries(peerMethods).flatMap(([name, method]) =>
      method.kind === 'unary' && method.as !== undefined ? [[method.as, () => Promise.reject(lacking(name))]] : [],
    ),
  ),
  storeBatch: () => Promise.reject(lacking('Upload.StoreBatch')),
  // biome-ignore lint/correctness/useYield: like any stream, it fails when it is read.
  async *replicaReport(): AsyncGenerator<never> {
    throw lacking('PinTracker.ReplicaReport')
  },
}

function completed<T extends object>(supplied: Partial<T>, fallbacks: Partial<T>): T {
  const missing = Object.entries({ ...refusals, ...fallbacks }).filter(
    ([name]) => supplied[name as keyof T] === undefined,
  )
  // The tests check that every optional method has a fallback.
  return (missing.length === 0 ? supplied : withMethods<object>(supplied, Object.fromEntries(missing))) as T
}

export function completeRemotePeers(remote: SuppliedRemotePeers): RemotePeers {
  const complete: RemotePeers = completed<RemotePeers>(remote, {
    isGo: () => false,
    info: (peer, options) => remote.id(peer, options),
    logEntries: async () => undefined,
    logCommands: () => Promise.reject(lacking('Consensus.LogCommands')),
    features: () => Promise.reject(lacking('Consensus.Features')),
    async releaseOf(peer, options) {
      const release = await queryRelease(complete, peer, options)
      // Without `features`, the later releases cannot be told from the first two.
      return release === 'go' || remote.features !== undefined ? release : '1.3.0'
    },
    accountsVersion: async () => 0,
  })
  return complete
}

export const completeLocalPeer = (local: SuppliedLocalPeer): LocalPeer =>
  completed<LocalPeer>(local, {
    info: (options) => local.id(options),
    logEntries: () => Promise.reject(lacking('Consensus.LogEntries')),
  })
