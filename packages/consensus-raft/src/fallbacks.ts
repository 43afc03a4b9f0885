/**
 * The provider's calls that Go peers lack, and what stands in for them. Most of them go to peers
 * that are not members yet, or no longer, so the reply decides rather than a record of releases.
 */

import {
  type AbortOptions,
  type Clock,
  ClusterError,
  isClusterError,
  type PeerId,
  type PinsetPoint,
} from '@cluster/interface'
import { ifSupported } from '@cluster/rpc'
import { within } from '@cluster/runtime'
import type { RaftRemote } from './remote.ts'

const RPC_TIMEOUT_MS = 30_000

/** Requests the cluster id from a peer. Returns undefined for Go peers, which have none. */
export const clusterIdOf = (
  { remote, clock }: { readonly remote: Pick<RaftRemote, 'clusterId'>; readonly clock: Clock },
  peer: PeerId,
  signal: AbortSignal,
): Promise<string | undefined> =>
  ifSupported(within(clock, RPC_TIMEOUT_MS, { signal }, (call) => remote.clusterId(peer, call)))

/** Go peers cannot compare pinsets. */
export const pinsetPointOf = async (
  remote: Pick<RaftRemote, 'comparePinset'>,
  peer: PeerId,
  ours: PinsetPoint,
  options: AbortOptions,
): Promise<PinsetPoint | 'unsupported'> =>
  (await ifSupported(remote.comparePinset(peer, ours, options))) ?? 'unsupported'

/** Throws NO_CONSISTENT_READ for a Go leader. */
export async function readIndexOf(
  remote: Pick<RaftRemote, 'readIndex'>,
  leader: PeerId,
  options: AbortOptions,
): Promise<number> {
  const index = await ifSupported(remote.readIndex(leader, options))
  if (index === undefined) throw new ClusterError('NO_CONSISTENT_READ', { leader })
  return index
}

/** A peer's reply about its vote. Go peers lack the handshake. */
export const voterReplyOf = (handshake: Promise<string>): Promise<string | undefined> => ifSupported(handshake)

/**
 * Waits until a peer requires credentials, if it can. A Go peer cannot. One that already serves a second
 * cluster refuses, but needs this peer's status to give that cluster up.
 */
export const credentialsRequiredIfAble = (call: Promise<void>): Promise<void> =>
  ifSupported(call).catch((err: unknown) =>
    isClusterError(err, 'ACCOUNTS_UNSUPPORTED') ? undefined : Promise.reject(err),
  )
