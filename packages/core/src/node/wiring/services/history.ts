import type { UndoDeps } from '@cluster/replica'
import { HistoryMaintenance } from '@cluster/replica'
import type { ServiceInputs } from './inputs.ts'

export interface HistoryParts {
  readonly undoDeps: UndoDeps
}

export function wireHistory(inputs: ServiceInputs): HistoryParts {
  const { self, clock, remote, logger, consensus, history, peerSet, policy, graceClock } = inputs.common
  const { capacity } = inputs.capacity
  const { gatedTracker, watchedIpfs } = inputs.storage
  const undoDeps: UndoDeps = {
    self,
    ipfs: watchedIpfs,
    tracker: gatedTracker,
    policy,
    history,
    consensus,
    peerSet,
    capacity,
    remote,
    clock,
    steadyClock: graceClock,
    logger,
  }
  new HistoryMaintenance(undoDeps, inputs.common.workers)
  return { undoDeps }
}
