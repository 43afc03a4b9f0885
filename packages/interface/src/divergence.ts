import { ClusterError } from './errors.ts'
import type { PinsetDivergence } from './peer-status.ts'

/** Throws PINSET_DIVERGED if there is a divergence. */
export function assertNotDiverged(divergence: PinsetDivergence | undefined): void {
  if (divergence !== undefined) throw divergedError(divergence)
}

export const divergedError = (divergence: PinsetDivergence): ClusterError =>
  new ClusterError('PINSET_DIVERGED', { ...divergence, majority: [...divergence.majority] })
