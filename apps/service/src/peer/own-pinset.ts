import { levelStores, PinState, type PinsetPoint, type RaftFolder } from '@cluster/core'
import type { Clock, Logger } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'

interface Deps {
  readonly folder: RaftFolder
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** The digest of the pinset as it is on disk, while no peer runs on it. Undefined if it cannot be told. */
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
