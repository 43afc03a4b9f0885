import type { Clock } from '@cluster/interface'
import type { ReadResult, RemotePeers } from '@cluster/peer-kit/rpc'
import { callOrDefault } from '@cluster/peer-kit/rpc'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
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
