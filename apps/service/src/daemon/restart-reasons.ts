import { diskSpaceOf } from '@cluster/core'
import { type Clock, isClusterError } from '@cluster/interface'

/** A peer whose disk fails again this soon exits: the ballast has not helped. */
const FULL_RESTART_PAUSE_MS = 60_000

/** Returns why a peer that had been ready is started again after this error, or undefined if it is not. */
export type RestartReason = (err: unknown) => Promise<string | undefined>

/** Startup repairs corrupt data or reports what was lost, and releases the ballast of a full disk. */
export function restartReasons(folder: string, clock: Clock): RestartReason {
  let fullAt = Number.NEGATIVE_INFINITY
  return async (err) => {
    if (isClusterError(err, 'DATA_DAMAGED')) return 'corrupt data found'
    if (isClusterError(err, 'SECOND_CLUSTER')) return 'an older cluster lists this peer'
    if (!isClusterError(err, 'DISK_FAILED') || clock.monotonic() - fullAt < FULL_RESTART_PAUSE_MS) return undefined
    const space = await diskSpaceOf(folder).catch(() => undefined)
    // The error counts too, because space may have been freed while the peer was stopping.
    if (!space?.isLow && !/no space left/i.test(err.data.why)) return undefined
    fullAt = clock.monotonic()
    return 'the state disk is full'
  }
}
