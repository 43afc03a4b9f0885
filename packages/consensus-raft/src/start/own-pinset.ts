import type { PinsetPoint } from '@cluster/interface'
import type { Entry } from '@cluster/raft'
import { unlessAborted } from '@cluster/runtime'
import { linesWithLogTail } from '../log/log-tail.ts'
import { PinState } from '../log/pin-state.ts'
import type { StartDeps } from './deps.ts'

/** Opens the pinset's database, so call it only while the database is not in use. */
async function withPinset<T>(
  { stateStores, clock, logger }: StartDeps,
  read: (state: PinState) => Promise<T>,
): Promise<T> {
  const state = await PinState.open({ stores: stateStores(), clock, logger })
  try {
    return await read(state)
  } finally {
    await state.close()
  }
}

/** Returns the digest of the pinset on disk, or undefined if it is unknown. */
export const pinsetOnDisk = (deps: StartDeps): Promise<PinsetPoint | undefined> =>
  withPinset(deps, async (state) => {
    const index = state.appliedIndex()
    const digest = await unlessAborted(state.digestWhenKnown(index), deps.signal)
    return digest === undefined ? undefined : { index, digest }
  })

/** Whether `state export` would write anything: a pin or an account, in the pinset or in the log's `entries`. */
export const hasPinsOnDisk = (deps: StartDeps, entries: readonly Entry[]): Promise<boolean> =>
  withPinset(deps, async (state) => {
    for await (const lines of linesWithLogTail(state, entries, deps.logger)) if (lines !== '') return true
    return false
  })
