import { type IpfsConnector, requestersOf } from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { completeFake, trackerPolicy } from '@cluster/peer-kit/harness'
import { isPinnedRecursively } from '@cluster/peer-kit/ipfs'
import { MemoryLogger } from '@cluster/testkit'
import { defaultTrackerConfig } from '../../src/tracker/config.ts'
import type { GracePeriods, Retention, Sources, TrackerDeps } from '../../src/tracker/deps.ts'
import { Ledger } from '../../src/tracker/ledger.ts'
import type { PinLedger } from '../../src/tracker/ledger-store.ts'
import { NO_ACCOUNT } from '../../src/tracker/operation.ts'
import { Operations } from '../../src/tracker/operations.ts'
import { StatePinTracker } from '../../src/tracker/pin-tracker.ts'

export const NO_GRACE: GracePeriods = {
  isInGracePeriod: () => false,
  formerPin: () => undefined,
  graceIndex: () => undefined,
  endGrace: () => {},
}

export interface TrackerOptions
  extends Pick<TrackerDeps, 'state' | 'clock'>,
    Partial<Pick<TrackerDeps, 'self' | 'logger' | 'config' | 'grace' | 'needs' | 'fetchRefusal'>> {
  readonly ipfs: IpfsConnector
  readonly ledger: PinLedger
  readonly policy?: ReturnType<typeof trackerPolicy>
  readonly sources?: Partial<Sources>
}

export type TestTracker = StatePinTracker & { readonly operations: Operations }

type Parts = Pick<TrackerDeps, 'self' | 'state' | 'ledger' | 'grace' | 'needs'> & {
  readonly ipfs: ReturnType<typeof completeFake>
  readonly policy: ReturnType<typeof trackerPolicy>
  readonly operations: Operations
}

const NEEDS: TrackerDeps['needs'] = {
  needsRoot: () => false,
  accountsOf: (pin) => (requestersOf(pin).length > 0 ? requestersOf(pin) : [NO_ACCOUNT]),
  rootHandover: () => 'pin',
}

/** Unpins whatever is not allocated here. The tests of what a peer keeps beyond that are in core, with its holds. */
const withoutHolds = ({ self, state, ledger, ipfs }: Parts): Retention => ({
  isNeeded: (_, pin) => pin !== undefined && pinnedHere(pin, self),
  keepsWhole: () => false,
  async dropRecursive(cid, signal) {
    if (await isPinnedRecursively(ipfs, cid, { signal })) throw new Error('this test needs the holds of core')
    return true
  },
  async unpin(cid, { signal, onUnpin }) {
    const pin = await state.get(cid)
    if (pin !== undefined && pinnedHere(pin, self)) return { type: 'outdated', pin }
    onUnpin()
    await ipfs.unpin(cid, { signal })
    await ledger.forget(cid)
    return { type: 'done' }
  },
})

/** By default, there are no other members and no grace periods, and nothing holds a pin that has been removed. */
export function trackerOf(
  { ledger, sources, ...options }: TrackerOptions,
  retentionOf: (parts: Parts) => Retention = withoutHolds,
): TestTracker {
  const deps = {
    self: 'self',
    identity: { current: { peername: 'one', ipfsId: 'ipfs', ipfsAddresses: [] } },
    logger: new MemoryLogger(),
    config: defaultTrackerConfig,
    ledger: new Ledger(ledger),
    policy: trackerPolicy(),
    needs: NEEDS,
    grace: NO_GRACE,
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
  const retention = retentionOf({ ...deps, operations })
  return Object.assign(new StatePinTracker(operations, { ...deps, retention }), { operations })
}
