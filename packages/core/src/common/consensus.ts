/** How the use cases cope with a provider that lacks an optional capability (README.md#optional-capabilities). */

import {
  type AbortOptions,
  assertNotDiverged,
  type Clock,
  ClusterError,
  type ConsensusSession,
  type DecidePin,
  isClusterError,
  type PeerId,
  type PeerSet,
  type WriteOptions,
} from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import type { ClusterSettings } from '../settings/cluster.ts'

/** How long a request waits for a provider without a leader to merge the writes that it has heard of. */
const SYNC_WAIT_MS = 10_000

export type Mode = Pick<ConsensusSession, 'sync'>
export type Reads = Pick<ConsensusSession, 'readBarrier' | 'readiness' | 'sync' | 'status'>
export type Writes = Pick<ConsensusSession, 'logPin' | 'logUnpin' | 'logBatch' | 'logMove' | 'conditionalWrites'>

export const isLeaderless = ({ consensus }: { readonly consensus: Mode }): boolean => consensus.sync !== undefined

/** Whether a peer may store pins, but is believed about nothing else. With a leader, every member is trusted. */
export const isUntrusted = (
  deps: { readonly consensus: Mode; readonly peerSet: Pick<PeerSet, 'isTrusted'> },
  peer: PeerId,
): boolean => isLeaderless(deps) && !deps.peerSet.isTrusted(peer)

/** Whether this peer follows a cluster without a leader. The other peers refuse its calls, so it asks none of them. */
export const onlyFollows = (deps: {
  readonly consensus: Mode
  readonly settings: Pick<ClusterSettings, 'followerMode'>
}): boolean => isLeaderless(deps) && deps.settings.followerMode

export interface WritableDeps {
  readonly settings: Pick<ClusterSettings, 'followerMode'>
  readonly consensus: Pick<ConsensusSession, 'divergence'>
}

/** Guards every mutating request: throws in follower mode, or if this peer has diverged. */
export function assertWritable({ settings, consensus }: WritableDeps): void {
  assertNotDiverged(consensus.divergence())
  if (settings.followerMode) throw new ClusterError('FOLLOWER_MODE', {})
}

/**
 * Resolves when the local pinset includes every write acknowledged before the call. If the provider has no read
 * barrier, that holds only for the writes from before this peer started. With a Go leader, resolves immediately.
 * Without a leader, it holds for the writes that this peer has heard of, or else NOT_SYNCED is thrown.
 */
export async function catchUp(
  { consensus, clock }: { readonly consensus: Reads; readonly clock: Clock },
  options: AbortOptions,
): Promise<void> {
  if (consensus.sync !== undefined) {
    if (consensus.sync.isSynced) return
    const expired = () => new ClusterError('NOT_SYNCED', { missingNodes: consensus.status().sync?.missingNodes ?? 0 })
    using deadline = new Deadline(clock, SYNC_WAIT_MS, { signal: options.signal, expired })
    return await consensus.sync.whenSynced({ signal: deadline.signal })
  }
  try {
    await (consensus.readBarrier ? consensus.readBarrier(options) : consensus.readiness.whenCaughtUp(options))
  } catch (err) {
    if (!isClusterError(err, 'NO_CONSISTENT_READ')) throw err
  }
}

/**
 * Writes the pin that `decide` computes from the pinset. If the provider has no conditional writes, `decide` runs once,
 * and a concurrent change of the same pin can be overwritten.
 */
export function readModifyWrite(
  { consensus }: { readonly consensus: Writes },
  method: 'logPin' | 'logUnpin',
  decide: DecidePin,
  options: WriteOptions,
): Promise<void> {
  if (consensus.conditionalWrites) return consensus.conditionalWrites[method](decide, options)
  return decide(options).then((pin) => pin && consensus[method](pin, options))
}

/** Returns the capability that `readModifyWrite` lacks to see every concurrent change, or undefined. */
export function missingCapability({ conditionalWrites, readBarrier }: Reads & Writes): string | undefined {
  if (conditionalWrites === undefined) return 'conditional writes'
  return readBarrier === undefined ? 'read barriers' : undefined
}
