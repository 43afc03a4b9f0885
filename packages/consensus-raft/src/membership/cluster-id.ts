import type { Clock, PeerId } from '@cluster/interface'
import { ifSupported } from '@cluster/rpc'
import { within } from '@cluster/runtime'
import type { RaftRemote } from '../remote.ts'

const RPC_TIMEOUT_MS = 30_000

/** Requests the cluster id from a peer. Returns undefined for Go peers, which have none. */
export const clusterIdOf = (
  { remote, clock }: { readonly remote: Pick<RaftRemote, 'clusterId'>; readonly clock: Clock },
  peer: PeerId,
  signal: AbortSignal,
): Promise<string | undefined> =>
  ifSupported(within(clock, RPC_TIMEOUT_MS, { signal }, (call) => remote.clusterId(peer, call)))

/**
 * Whether two cluster ids match. An undefined id matches any id. Ids are compared because equal peersets do not imply
 * the same cluster: the same peers get a new cluster id when they bootstrap again or run `state recover`.
 */
export const isSameClusterId = (known: string | undefined, reported: string | undefined): boolean =>
  known === undefined || reported === undefined || known === reported
