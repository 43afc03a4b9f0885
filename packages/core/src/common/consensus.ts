/** How the use cases cope with a provider that lacks an optional capability (README.md#optional-capabilities). */

import {
  type AbortOptions,
  assertNotDiverged,
  ClusterError,
  type ConsensusSession,
  type DecidePin,
  isClusterError,
  type WriteOptions,
} from '@cluster/interface'
import type { ClusterSettings } from '../settings/cluster.ts'

export type Reads = Pick<ConsensusSession, 'readBarrier' | 'readiness'>
export type Writes = Pick<ConsensusSession, 'logPin' | 'logUnpin' | 'logBatch' | 'conditionalWrites'>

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
 */
export async function catchUp({ consensus }: { readonly consensus: Reads }, options: AbortOptions): Promise<void> {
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
