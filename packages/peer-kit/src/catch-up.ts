import type { AbortOptions, Clock } from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { ConsensusPolicy } from './consensus-policy.ts'

/** A leader that takes longer is probably gone. The write then waits for the next one, and reports its own errors. */
const CATCH_UP_MS = 2_000

/** Call this before a write that depends on what another peer may have written a moment ago. */
export const catchUpBriefly = (
  { clock, policy }: { readonly clock: Clock; readonly policy: Pick<ConsensusPolicy, 'catchUp'> },
  options: AbortOptions,
): Promise<void> =>
  within(clock, CATCH_UP_MS, options, (to) => policy.catchUp(to)).catch(() => options.signal?.throwIfAborted())
