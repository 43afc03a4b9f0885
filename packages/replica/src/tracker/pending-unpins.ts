import type { AbortOptions, Clock } from '@cluster/interface'
import { Deadline, unlessAborted, yieldToEventLoop } from '@cluster/runtime'
import { hasFailed, type Operation, runOf } from './operation.ts'
import type { Operations } from './operations.ts'

/** An unpin that runs for this long is left behind. If none ends for this long, so are all. */
export const UNPIN_STALL_MS = 10_000
const OPERATIONS_PER_YIELD = 2_000

/**
 * Resolves when each unpin of a removed pin that is pending now has been attempted, however many are queued meanwhile.
 * Returns false if they have stalled.
 */
export async function awaitPendingUnpins(
  operations: Operations,
  clock: Clock,
  options: AbortOptions,
): Promise<boolean> {
  const askedAt = clock.now()
  const isAwaited = (operation: Operation | undefined): boolean => {
    if (operation?.target.kind !== 'unpin' || operation.target.createdAt > askedAt) return false
    const run = runOf(operation)
    return run ? clock.monotonic() - run.lastProgress < UNPIN_STALL_MS : !hasFailed(operation.state)
  }
  using stall = new Deadline(clock, UNPIN_STALL_MS, options)
  let wake = () => {}
  const onEnded = ({ target }: Operation) => {
    if (target.kind === 'unpin') stall.restart()
    wake()
  }
  operations.on('ended', onEnded)
  try {
    let seen = 0
    for (const { cid } of operations.values()) {
      if (++seen % OPERATIONS_PER_YIELD === 0) await yieldToEventLoop()
      while (isAwaited(operations.get(cid)))
        await unlessAborted(new Promise<void>((resolve) => (wake = resolve)), stall.signal)
    }
    return true
  } catch (err) {
    if (!stall.hasPassed) throw err
    return false
  } finally {
    operations.off('ended', onEnded)
  }
}
