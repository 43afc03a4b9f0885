import type { IpfsConnector } from '@cluster/interface'
import { MemoryLogger } from '@cluster/testkit'
import { pinNeedsOf } from '../../../account-service/src/index.ts'
import { defaultTrackerConfig } from '../../../replica/src/tracker/config.ts'
import type { GracePeriods, Sources, TrackerDeps } from '../../../replica/src/tracker/deps.ts'
import { Ledger } from '../../../replica/src/tracker/ledger.ts'
import type { PinLedger } from '../../../replica/src/tracker/ledger-store.ts'
import { Operations } from '../../../replica/src/tracker/operations.ts'
import { StatePinTracker } from '../../../replica/src/tracker/pin-tracker.ts'
import { completeFake } from '../../../replica/test/support/connector.ts'
import { HoldRegistry, type PinHoldsDeps, pinHolds, ReplicaRetention } from '../../src/holds/index.ts'
import { trackerPolicy } from './policy.ts'

export const NO_GRACE: GracePeriods = {
  isInGracePeriod: () => false,
  formerPin: () => undefined,
  graceIndex: () => undefined,
  endGrace: () => {},
}

interface Options
  extends Pick<TrackerDeps, 'state' | 'clock'>,
    Partial<Pick<TrackerDeps, 'self' | 'logger' | 'config' | 'grace'> & Pick<PinHoldsDeps, 'handover'>> {
  readonly ipfs: IpfsConnector
  readonly ledger: PinLedger
  readonly policy?: ReturnType<typeof trackerPolicy>
  readonly sources?: Partial<Sources>
}

export type TestTracker = StatePinTracker & { readonly operations: Operations }

/** By default, there are no other members and no grace periods, and every handover is confirmed. */
export function trackerOf({ ledger, sources, ...options }: Options): TestTracker {
  const deps = {
    self: 'self',
    identity: { current: { peername: 'one', ipfsId: 'ipfs', ipfsAddresses: [] } },
    logger: new MemoryLogger(),
    config: defaultTrackerConfig,
    ledger: new Ledger(ledger),
    policy: trackerPolicy(),
    needs: pinNeedsOf({}),
    grace: NO_GRACE,
    handover: async () => ({ held: 1, needed: 1 }),
    store: { leaseNodes: async () => {} },
    sources: {
      members: () => [],
      holdings: async () => [],
      connect: async () => false,
      copiesOf: () => async function* () {},
      sizes: async () => [],
      forPinning: () => ({ pull: async () => [], allow: () => 0, [Symbol.dispose]() {} }),
      fetchDags: async () => undefined,
      ...sources,
    },
    ...options,
    ipfs: completeFake(options.ipfs),
  }
  const operations = new Operations(deps)
  const holdOf: PinHoldsDeps['grace']['holdOf'] = (root) =>
    deps.grace.isInGracePeriod(root)
      ? { root, depth: deps.grace.formerPin(root)?.maxDepth ?? -1, reason: 'undo' }
      : undefined
  const holds = new HoldRegistry(deps.ipfs)
  for (const source of pinHolds({ ...deps, operations, grace: { holdOf } })) holds.register(source)
  const retention = new ReplicaRetention({ ...deps, holds })
  return Object.assign(new StatePinTracker(operations, { ...deps, retention }), { operations })
}
