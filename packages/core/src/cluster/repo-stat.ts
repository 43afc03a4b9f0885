import type { AbortOptions, PeerId, RepoStat } from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { ClusterDeps } from './deps.ts'
import { PEER_LIMIT_MS } from './fan-out.ts'

const TELL_SPACE = 'tell the size of its IPFS repository, and is left out of the total'

/** The repositories of all members together. Members that cannot be asked do not count. */
export async function totalRepoStat(deps: ClusterDeps, options: AbortOptions = {}): Promise<RepoStat> {
  const { self, consensus, remote, ipfs, clock, troubles } = deps
  const statOf = async (peer: PeerId): Promise<RepoStat> => {
    try {
      const stat = await within(clock, PEER_LIMIT_MS, options, (to) =>
        peer === self ? ipfs.repoStat(to) : remote.repoStat(peer, to),
      )
      troubles.over(peer, TELL_SPACE)
      return stat
    } catch (err) {
      options.signal?.throwIfAborted()
      troubles.met(peer, TELL_SPACE, err)
      return { repoSize: 0n, storageMax: 0n }
    }
  }
  const stats = await Promise.all(consensus.peers().map(statOf))
  return stats.reduce(
    (sum, { repoSize, storageMax }) => ({
      repoSize: sum.repoSize + repoSize,
      storageMax: atMost64Bits(sum.storageMax + storageMax),
    }),
    { repoSize: 0n, storageMax: 0n },
  )
}

/**
 * A repository without a limit has the largest number of 64 bits. The sum must not be larger, since clients cannot read
 * that.
 */
const atMost64Bits = (bytes: bigint): bigint => (bytes < 2n ** 64n ? bytes : 2n ** 64n - 1n)
