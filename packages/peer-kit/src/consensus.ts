/** How the use cases cope with a provider that lacks an optional capability (README.md#optional-capabilities). */

import {
  assertNotDiverged,
  ClusterError,
  type ConsensusSession,
  type DecidePin,
  type WriteOptions,
} from '@cluster/interface'
import type { ConsensusPolicy } from './consensus-policy.ts'

export type Reads = Pick<ConsensusSession, 'readBarrier' | 'readiness' | 'status'>
export type Writes = Pick<ConsensusSession, 'logPin' | 'logUnpin' | 'logBatch' | 'logMove' | 'conditionalWrites'>

export interface WritableDeps {
  readonly policy: Pick<ConsensusPolicy, 'mayWrite'>
  readonly consensus: Pick<ConsensusSession, 'divergence'>
}

/** Guards every mutating request: throws in follower mode, or if this peer has diverged. */
export function assertWritable({ policy, consensus }: WritableDeps): void {
  assertNotDiverged(consensus.divergence())
  if (!policy.mayWrite) throw new ClusterError('FOLLOWER_MODE', {})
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
