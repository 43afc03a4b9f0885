import { type Clock, errorText, formatGoDuration, type Logger } from '@cluster/interface'
import type { Operation, Run } from './operation.ts'

interface Deps {
  readonly logger: Logger
  readonly clock: Clock
}

/** Logs what IPFS has pinned or unpinned. Nothing is logged for a pin that this peer never had and does not need. */
export function tellDone({ logger, clock }: Deps, operation: Operation, run: Run): void {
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
 * Logs why an operation has failed. It is tried again and again, so each cause is logged only once. `before` is the
 * last cause.
 */
export function tellFailure({ logger, clock }: Deps, operation: Operation, err: unknown, before: string): void {
  const { kind, cid, attempts, errorCode, nextTryAt } = operation
  if (errorCode === 'COPIES_PENDING') {
    logger.debug('a pin is kept until others have it', { cid, err })
    return
  }
  const text = kind === 'pin' ? 'IPFS: cannot pin, and tries again' : 'IPFS: cannot unpin, and tries again'
  const next = nextTryAt === undefined ? {} : { in: formatGoDuration(nextTryAt - clock.now()) }
  const fields = { cid, err, attempts, ...next }
  if (errorText(err) === before) logger.debug(text, fields)
  else logger.warn(text, fields)
}
