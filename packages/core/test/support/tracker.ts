import { pinNeedsOf } from '@cluster/account-service'
import { trackerOf as bareTrackerOf, type TestTracker, type TrackerOptions } from '@cluster/replica/harness'
import { HoldRegistry, type PinHoldsDeps, pinHolds, ReplicaRetention } from '../../src/holds/index.ts'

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
