import { type Clock, formatGoDuration, type Logger } from '@cluster/interface'
import { createsPin, type Operation, type StateIn } from './operation.ts'
import type { Run } from './run.ts'

interface Deps {
  readonly logger: Logger
  readonly clock: Clock
}

/** Logs a completed pin or unpin. For an unpin, logs nothing if IPFS had no pin to remove. */
export function logDone({ logger, clock }: Deps, { cid, target: { kind }, attempts }: Operation, run: Run): void {
  if (kind === 'pin') {
    const took = formatGoDuration(clock.now() - run.startedAt)
    logger.info('IPFS: pinned', {
      cid,
      ...(run.bytes && { bytes: run.bytes }),
      took,
      ...(attempts > 1 && { attempts }),
    })
  } else if (run.isUnpinning) {
    logger.info('IPFS: unpinned', { cid, ...(kind === 'remote' && { why: 'other peers hold it' }) })
  }
}

/** Operations are retried indefinitely, so an error that equals the previous one is logged only at debug level. */
export function logFailure(
  { logger }: Deps,
  operation: Operation,
  { error, retryAt, since }: StateIn<'backoff'>,
  err: unknown,
): void {
  const { cid, target, attempts, state } = operation
  if (error.code === 'COPIES_PENDING') {
    logger.debug('keeping a reallocated pin in IPFS until its new peers have pinned it', { cid, err })
    return
  }
  const text = createsPin(target) ? 'IPFS: cannot pin, will retry' : 'IPFS: cannot unpin, will retry'
  const fields = { cid, err, attempts, in: formatGoDuration(retryAt - since) }
  if (error.text === state.error?.text) logger.debug(text, fields)
  else logger.warn(text, fields)
}
