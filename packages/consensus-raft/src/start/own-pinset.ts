import type { PinsetPoint } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import { PinState } from '../log/pin-state.ts'
import type { StartDeps } from './deps.ts'

/**
 * Returns the digest of the pinset on disk, or undefined if it is unknown. This opens the pinset's database, so call it
 * only while the database is not in use.
 */
export async function pinsetOnDisk({
  stateStores,
  clock,
  logger,
  signal,
}: StartDeps): Promise<PinsetPoint | undefined> {
  const state = await PinState.open({ stores: stateStores(), clock, logger })
  try {
    const index = state.appliedIndex()
    const digest = await unlessAborted(state.digestWhenKnown(index), signal)
    return digest === undefined ? undefined : { index, digest }
  } finally {
    await state.close()
  }
}
