/**
 * Runtime utilities: clock, randomness, files, deadlines.
 *
 * @example
 * ```ts
 * import { pause, systemClock } from '@cluster/runtime'
 *
 * await pause(systemClock, 10)
 * console.log('later') // later
 * ```
 */

export { asError, pause, unlessAborted, untilAborted, yieldToEventLoop } from './abort.ts'
export { alertOf } from './alert.ts'
export { type BatchedCall, Batches, type RunBatch } from './batches.ts'
export { Channel } from './channel.ts'
export { systemClock } from './clock.ts'
export { Deadline, type DeadlineOptions, timedOutAfter, within, withinOrAbort } from './deadline.ts'
export { silentLogger, systemRandom } from './defaults.ts'
export { callAll, inRotation, nearestFirst, PEER_TIMEOUT_MS, type Reply } from './fan-out.ts'
export { keepRunning } from './keep-running.ts'
export { Loop, type LoopFailure, type LoopOptions } from './loop.ts'
export { oneByOne } from './one-by-one.ts'
export { REPLICA_TIMEOUTS, replicaPolls } from './replica-wait.ts'
export { type JsonFiles, SavedState } from './saved-state.ts'
export { Semaphore } from './semaphore.ts'
export { Stops } from './stops.ts'
export { Stopwatch } from './stopwatch.ts'
export { TRUST_WINDOW_MS } from './trust-window.ts'
export { withMethods } from './with-methods.ts'
export { Workers } from './workers.ts'
