import { levelStores, PinState, type PinsetPoint, type RaftFolder } from '@cluster/core'
import type { Clock, Logger } from '@cluster/interface'
import { pause } from '@cluster/runtime'

interface Parts {
  readonly folder: RaftFolder
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
}

/**
 * How often to check whether the digest is ready. After a crash it is computed from all pins, which takes seconds for a
 * million.
 */
const LOOKS = 600
const LOOK_MS = 50

/** The digest of the pinset as it is on disk, while no peer runs on it. Undefined if it cannot be told. */
export async function pinsetOnDisk({ folder, clock, logger, signal }: Parts): Promise<PinsetPoint | undefined> {
  const state = await PinState.open({ stores: levelStores(folder.statePath), clock, logger })
  try {
    const index = state.appliedIndex()
    for (let look = 0; look < LOOKS; look++) {
      const digest = state.digestAt(index)
      if (digest !== undefined) return { index, digest }
      await pause(clock, LOOK_MS, signal)
    }
    return undefined
  } finally {
    await state.close()
  }
}
