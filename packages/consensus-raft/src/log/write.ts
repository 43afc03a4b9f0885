import { type BatchedWrite, ClusterError, errorText, type ForwardedWrite, type PeerId } from '@cluster/interface'
import { hasNeeds } from '@cluster/pinset'
import { checkLogOp, encodeLogOp, type LogOp } from './log-op.ts'
import type { ApplyOutcome } from './pin-state.ts'

const TYPES = ['pin', 'batch', 'commands', 'add-peer', 'remove-peer'] as const

/**
 * What a peer asks the leader to commit. The items are the data of log entries: one pin or unpin, a batch of them, or
 * account commands. The only item of a membership change is the peer's ID.
 */
export interface Write extends Omit<ForwardedWrite, 'term'> {
  readonly type: (typeof TYPES)[number]
}

export const isKnownWrite = (write: ForwardedWrite): write is ForwardedWrite & Write =>
  TYPES.some((type) => type === write.type)

/** Maximum size of a batch. It is below the limits of the RPC and of a single raft entry. */
const BATCH_BYTES_MAX = 4 << 20

/** Throws PIN_INVALID. */
export const pinWriteOf = (op: LogOp, decidedAt?: number): Write => ({
  type: 'pin',
  items: [validated(() => encodeLogOp(op))],
  decidedAt,
})

/** Returns undefined if the writes cannot be sent as one batch. */
export function batchOf(writes: readonly BatchedWrite[], operation: string | undefined): Write | undefined {
  if (writes.some(({ pin }) => hasNeeds(pin))) return undefined
  try {
    const items = writes.map(({ type, pin }) => encodeLogOp({ type, pin, operation }))
    return items.reduce((sum, { length }) => sum + length, 0) <= BATCH_BYTES_MAX ? { type: 'batch', items } : undefined
  } catch {
    // Single writes report the error for the pin that causes it.
    return undefined
  }
}

export const memberWriteOf = (type: 'add-peer' | 'remove-peer', peer: PeerId): Write => ({
  type,
  items: [Buffer.from(peer)],
})

export const itemOf = ({ items }: Write): Uint8Array => items[0] ?? new Uint8Array()

export const peerOf = (write: Write): PeerId => Buffer.from(itemOf(write)).toString()

/** Throws PIN_INVALID, because a Go peer that cannot read an entry stops applying the log. */
export const checkedOp = (item: Uint8Array): LogOp => validated(() => checkLogOp(item))

export const opOf = (write: Write): LogOp => checkedOp(itemOf(write))

/** The outcome of an account command, as `AccountLog` returns it. */
export const outcomeOf = (result: ApplyOutcome): string =>
  JSON.stringify(
    result.type === 'account'
      ? result.outcome
      : { refusal: { code: 'BAD_REQUEST', data: { why: result.type === 'ignored' ? result.why : 'not a command' } } },
  )

function validated<T>(run: () => T): T {
  try {
    return run()
  } catch (err) {
    throw new ClusterError('PIN_INVALID', { why: errorText(err) }, { cause: err })
  }
}
