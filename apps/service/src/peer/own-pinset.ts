import { levelStores, PinState, type PinsetPoint, type RaftFolder } from '@cluster/core'
import type { Clock, Logger } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'

interface Deps {
  readonly folder: RaftFolder
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
}

/**
 * Returns the digest of the pinset on disk, or undefined if it is unknown. This opens the pinset's database, so call it
 * only while the database is not in use.
 */
export async function pinsetOnDisk({ folder, clock, logger, signal }: Deps): Promise<PinsetPoint | undefined> {
  const state = await PinState.open({ stores: levelStores(folder.statePath), clock, logger })
  try {
    const index = state.appliedIndex()
    const digest = await unlessAborted(state.digestWhenKnown(index), signal)
    return digest === undefined ? undefined : { index, digest }
  } finally {
    await state.close()
  }
}
