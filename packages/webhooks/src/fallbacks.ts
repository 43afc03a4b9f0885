import type { RemotePeers } from '@cluster/core'
import { type AbortOptions, type PeerId, type Pin, type Replica, replicaOf } from '@cluster/interface'
import { ifSupported } from '@cluster/rpc'

/** Yields the state of each pin on a peer. Go peers only report one at a time. */
export async function* replicaStates(
  remote: Required<Pick<RemotePeers, 'progress' | 'status'>>,
  peer: PeerId,
  pins: readonly Pin[],
  options: AbortOptions,
): AsyncGenerator<Replica['state']> {
  const questions = pins.map(({ cid, mode }) => ({ cid, mode }))
  const progress = await ifSupported(remote.progress(peer, questions, options))
  if (progress !== undefined)
    yield* progress.map(({ status, isUnreachable }) => (isUnreachable ? 'unreachable' : status))
  else for (const { cid } of pins) yield replicaOf(peer, await remote.status(peer, cid, options)).state
}
