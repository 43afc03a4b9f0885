import { createUndo, type Undo } from '@cluster/replica'
import type { ServiceInputs } from './inputs.ts'

export function wireUndo({ common, capacity: { capacity }, storage }: ServiceInputs): Undo {
  const { self, clock, remote, logger, consensus, history, peerSet, policy, graceClock, workers } = common
  const shared = { self, clock, remote, logger, consensus, history, peerSet, policy, capacity }
  return createUndo(
    { ...shared, ipfs: storage.watchedIpfs, tracker: storage.gatedTracker, steadyClock: graceClock },
    workers,
  )
}
