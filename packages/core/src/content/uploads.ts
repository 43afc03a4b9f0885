import { targetOf } from '@cluster/accounts'
import {
  type AbortOptions,
  type CidText,
  type ConsensusSession,
  isClusterError,
  type Pin,
  type StateReader,
} from '@cluster/interface'
import type { ChangeFeed } from '@cluster/pinset'
import type { UploadLeases } from '../retention/index.ts'
import type { BlockIntake } from './adder/block-intake.ts'

export interface UploadsDeps {
  readonly state: StateReader
  readonly changes: Pick<ChangeFeed, 'read'>
  readonly consensus: Pick<ConsensusSession, 'stateAge'>
  readonly intake: BlockIntake
  readonly leases: Pick<UploadLeases, 'isInUse' | 'prepareCollection'>
}

/** Returns a function that waits until the pinset has a pin for a CID that `isAwaited` accepts. */
export const untilPinned =
  ({ state, changes, consensus }: UploadsDeps, isAwaited: (pin: Pin) => boolean) =>
  async (cid: CidText, { signal }: { signal: AbortSignal }): Promise<void> => {
    const wrapper = targetOf({ cid, mode: 'recursive', isWrapped: true }).cid
    const isPinned = async () => {
      const pins = await Promise.all([state.get(cid), state.get(wrapper)])
      return pins.some((pin) => pin !== undefined && isAwaited(pin))
    }
    const since = consensus.stateAge().appliedIndex
    if (await isPinned()) return
    for await (const _ of changes.read({ since, signal })) if (await isPinned()) return
  }

/**
 * Waits until the uploads that this leaving peer has already accepted are in the pinset. Returns false if some still
 * are not.
 */
export async function uploadsFinished(deps: UploadsDeps, options: AbortOptions): Promise<boolean> {
  try {
    // With `isAlone`, this peer does not wait for uploads that sent it blocks before its last restart. That is safe,
    // because such an upload fails if its allocated peers have left by the time its content is pinned.
    const anyPin = untilPinned(deps, () => true)
    const reopen = await deps.intake.close(anyPin, { isAlone: true, ...options })
    reopen()
    return !deps.leases.isInUse
  } catch (err) {
    if (!isClusterError(err, 'GC_MUST_WAIT')) throw err
    return false
  }
}
