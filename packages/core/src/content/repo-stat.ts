import type { AbortOptions, Clock, IpfsConnector, PeerId, PeerSet, RepoStat } from '@cluster/interface'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import type { FailureLog } from '../rpc/failure-log.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'

export interface RepoStatDeps {
  readonly self: PeerId
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly ipfs: Pick<IpfsConnector, 'repoStat'>
  readonly remote: Pick<RemotePeers, 'repoStat'>
  readonly failureLog: FailureLog
  readonly clock: Clock
}

const REPORT_SIZE = 'report its IPFS repository size for the total'

/** Sums the repository stats of all members, omitting unreachable ones. */
export async function totalRepoStat(deps: RepoStatDeps, options: AbortOptions = {}): Promise<RepoStat> {
  const { self, peerSet, remote, ipfs, clock, failureLog } = deps
  const statOf = async (peer: PeerId): Promise<RepoStat> => {
    try {
      const stat = await within(clock, PEER_TIMEOUT_MS, options, (to) =>
        peer === self ? ipfs.repoStat(to) : remote.repoStat(peer, to),
      )
      failureLog.recovered(peer, REPORT_SIZE)
      return stat
    } catch (err) {
      options.signal?.throwIfAborted()
      failureLog.failed(peer, REPORT_SIZE, err)
      return { repoSize: 0n, storageMax: 0n }
    }
  }
  const stats = await Promise.all(peerSet.storagePeers().map(statOf))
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
