import type { AbortOptions, Clock, PeerId, PeerSet, RepoStat } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { FailureLog, RemotePeers } from '@cluster/peer-kit/rpc'
import { callAll } from '@cluster/runtime'

export interface RepoStatDeps {
  readonly self: PeerId
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly ipfs: Pick<IpfsPort, 'repoStat'>
  readonly remote: Pick<RemotePeers, 'repoStat'>
  readonly failureLog: FailureLog
  readonly clock: Clock
}

const REPORT_SIZE = 'report its IPFS repository size for the total'

/** Sums the repository stats of all members, omitting unreachable ones. */
export async function totalRepoStat(deps: RepoStatDeps, options: AbortOptions = {}): Promise<RepoStat> {
  const { self, peerSet, remote, ipfs, clock, failureLog } = deps
  const call = (peer: PeerId, to: AbortOptions) => (peer === self ? ipfs.repoStat(to) : remote.repoStat(peer, to))
  const stats: RepoStat[] = []
  for await (const reply of callAll(peerSet.storagePeers(), call, { clock, ...options })) {
    options.signal?.throwIfAborted()
    if ('error' in reply) failureLog.failed(reply.peer, REPORT_SIZE, reply.error)
    else {
      failureLog.recovered(reply.peer, REPORT_SIZE)
      stats.push(reply.value)
    }
  }
  return stats.reduce(
    (sum, { repoSize, storageMax }) => ({
      repoSize: sum.repoSize + repoSize,
      storageMax: atMost64Bits(sum.storageMax + storageMax),
    }),
    { repoSize: 0n, storageMax: 0n },
  )
}

/** Clamps to uint64. An unlimited repository reports the maximum uint64, and clients cannot parse a larger sum. */
const atMost64Bits = (bytes: bigint): bigint => (bytes < 2n ** 64n ? bytes : 2n ** 64n - 1n)
