import { type Clock, errorText, formatGoDuration, type Logger } from '@cluster/interface'
import type { Operation, Run } from './operation.ts'

interface Deps {
  readonly logger: Logger
  readonly clock: Clock
}

/** Logs a completed pin or unpin. For an unpin, logs nothing if IPFS had no pin to remove. */
export function logDone({ logger, clock }: Deps, operation: Operation, run: Run): void {
  const { kind, cid, attempts } = operation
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

/**
 * Logs a failed operation. Operations are retried indefinitely, so an error that equals the previous one (`before`) is
 * logged only at debug level.
 */
export function logFailure({ logger, clock }: Deps, operation: Operation, err: unknown, before: string): void {
  const { kind, cid, attempts, errorCode, nextTryAt } = operation
  if (errorCode === 'COPIES_PENDING') {
    logger.debug('keeping a reallocated pin in IPFS until its new peers have pinned it', { cid, err })
    return
  }
  const text = kind === 'pin' ? 'IPFS: cannot pin, will retry' : 'IPFS: cannot unpin, will retry'
  const next = nextTryAt === undefined ? {} : { in: formatGoDuration(nextTryAt - clock.now()) }
  const fields = { cid, err, attempts, ...next }
  if (errorText(err) === before) logger.debug(text, fields)
  else logger.warn(text, fields)
}
