import { pinNeedsOf } from '../../../account-service/src/index.ts'
import {
  trackerOf as bareTrackerOf,
  type TestTracker,
  type TrackerOptions,
} from '../../../replica/test/support/tracker.ts'
import { HoldRegistry, type PinHoldsDeps, pinHolds, ReplicaRetention } from '../../src/holds/index.ts'

export { NO_GRACE, type TestTracker } from '../../../replica/test/support/tracker.ts'

/** A tracker that unpins by core's holds. By default, every handover is confirmed. */
export function trackerOf({
  handover = async () => ({ held: 1, needed: 1 }),
  ...options
}: TrackerOptions & Partial<Pick<PinHoldsDeps, 'handover'>>): TestTracker {
  return bareTrackerOf({ needs: pinNeedsOf({}), ...options }, (deps) => {
    const holdOf: PinHoldsDeps['grace']['holdOf'] = (root) =>
      deps.grace.isInGracePeriod(root)
        ? { root, depth: deps.grace.formerPin(root)?.maxDepth ?? -1, reason: 'undo' }
        : undefined
    const holds = new HoldRegistry(deps.ipfs)
    for (const source of pinHolds({ ...deps, handover, grace: { holdOf } })) holds.register(source)
    return new ReplicaRetention({ ...deps, holds, store: { leaseNodes: async () => {} } })
  })
}
