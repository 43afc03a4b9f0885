import type { Clock } from '@cluster/interface'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import { callOrDefault } from '../../common/rpc/fallbacks.ts'
import type { RemotePeers } from '../../common/rpc/remote-peers.ts'
import type { ReadResult } from '../../common/rpc/replica-read.ts'
import type { ReplicaProbe } from './guard.ts'

/** Asks other peers about their replicas. */
export const remoteReplicasOf = (
  remote: Pick<RemotePeers, 'status' | 'progress' | 'readReplica'>,
  clock: Clock,
): ReplicaProbe => ({
  status: (peer, cid, options) => remote.status(peer, cid, options),
  async pinsRoot(peer, cid, options) {
    const [progress] = await remote.progress(peer, [{ cid, mode: 'direct' }], options)
    return progress?.status === 'pinned'
  },
  async read(peer, request, options) {
    const result = await within(clock, PEER_TIMEOUT_MS, options, (to) =>
      callOrDefault(remote, 'readReplica', peer, request, to),
    ).catch((): ReadResult => {
      options.signal?.throwIfAborted()
      return 'unknown'
    })
    // A Go peer cannot read its replica, and has to be believed.
    return result === 'unsupported' ? 'intact' : result
  },
})
