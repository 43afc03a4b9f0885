import { type Clock, type IpfsConnector, type Logger, type Pin, PinType } from '@cluster/interface'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import { ExpiringSet } from '../../common/expiring-set.ts'
import { type BlockFromDeps, blockFrom } from '../../rpc/block-from.ts'
import type { ControlledTracker } from '../../tracker/controlled-tracker.ts'
import { pinnedHere } from '../../tracker/pinned-here.ts'

const CHECK_INTERVAL_MS = 10_000

export interface DamageDeps extends BlockFromDeps {
  readonly ipfs: Pick<IpfsConnector, 'blockGet' | 'blockSizes'>
  readonly tracker: Pick<ControlledTracker, 'holding' | 'repair' | 'isRepairing'>
  readonly scrubber: { lost(): void }
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Returns a function to call when this peer has no intact copy of a block. If it should have one, the function starts
 * the repair of the pin and a check of all pins, in the background.
 */
export function damageReporter(deps: DamageDeps): (pin: Pin, cid: CID) => void {
  const { self, ipfs, tracker, scrubber, clock, logger } = deps
  const checked = new ExpiringSet(clock, CHECK_INTERVAL_MS)
  const check = async (pin: Pin, cid: CID, options: { signal: AbortSignal }): Promise<void> => {
    // The shard of a block is not known here, so only a corrupt copy counts. The check of all pins finds its shard.
    const isExpected =
      pin.type === PinType.meta
        ? (await ipfs.blockSizes?.([cid.toString()], options))?.[0] !== undefined
        : pin.maxDepth <= 0 && (await tracker.holding(pin.cid, options)) === 'pin'
    // The block may have arrived meanwhile.
    if (!isExpected || (await blockFrom(deps, self, cid, options)) !== undefined) return
    scrubber.lost()
    await tracker.repair(pin.cid)
  }
  return (pin, cid) => {
    const isSharded = pin.type === PinType.meta
    const key = isSharded ? cid.toString() : pin.cid
    if (!(isSharded || pinnedHere(pin, self)) || checked.has(key) || tracker.isRepairing(pin.cid)) return
    checked.add(key)
    within(clock, PEER_TIMEOUT_MS, {}, (options) => check(pin, cid, options)).catch((err: unknown) =>
      logger.debug('cannot check a pin for damage', { cid: pin.cid, err }),
    )
  }
}
