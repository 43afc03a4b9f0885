import { accountLines, applyCommand, linesOfWrites, Transaction, writeOwnPin } from '@cluster/accounts'
import type { AbortOptions, CidText, Logger } from '@cluster/interface'
import { encodePinRecord, exportPins, keyOfRecord } from '@cluster/pinset'
import { type Entry, EntryType } from '@cluster/raft'
import { decodeAccountCommand, isAccountCommand } from './account-command.ts'
import { decodeLogOp } from './log-op.ts'
import type { PinState } from './pin-state.ts'

/**
 * Yields the lines of an export: the state, together with what the log entries after it add. Removals in those entries
 * are ignored, because a peer without a leader cannot know whether they are committed. An export must contain every
 * acknowledged pin, whereas an extra pin is harmless. The state must not change meanwhile.
 */
export async function* linesWithLogTail(
  state: PinState,
  entries: readonly Entry[],
  logger: Logger,
  options: AbortOptions = {},
): AsyncGenerator<string> {
  const view = await state.view()
  try {
    const tx = new Transaction(state)
    for (const entry of entries)
      if (entry.index > view.index && entry.type === EntryType.command) add(tx, entry, logger)
    if (view.accounts !== undefined) yield* accountLines(view.accounts, options)
    yield linesOfWrites(tx)
    const pins = new Map<CidText, Uint8Array>()
    for (const { cid, pin } of tx.pinUpdates) if (pin !== undefined) pins.set(cid, encodePinRecord(pin))
    yield* exportPins(merge(view.records(options), [...pins.values()].sort(byKey)))
  } finally {
    await view.close()
  }
}

const ADDITIONS: ReadonlySet<string> = new Set([
  'account',
  'quota',
  'token',
  'revoke',
  'members',
  'put',
  // It adds no line, but decides whether the condition of a later `put` holds.
  'erase',
  'version',
  'recount',
  'suspend',
  'failed',
])

function add(tx: Transaction, { index, data }: Entry, logger: Logger): void {
  let decoded: ReturnType<typeof decodeAccountCommand | typeof decodeLogOp>
  try {
    decoded = isAccountCommand(data) ? decodeAccountCommand(data) : decodeLogOp(data)
  } catch (err) {
    // Skip an entry that cannot be decoded, as the pinset does when it applies the log.
    logger.warn('ignoring a log entry that is not a valid pin or unpin', { index, err })
    return
  }
  if (!('pin' in decoded)) {
    if (ADDITIONS.has(decoded.type)) applyCommand(tx, index, decoded)
  } else if (decoded.type === 'pin') {
    const { pin } = decoded
    if (tx.tables.isInUse) writeOwnPin(tx, { index, cid: pin.cid, pin, operation: undefined })
    else tx.setPin(pin.cid, pin)
  }
}

/** Merges two sorted lists of pin records. */
async function* merge(
  stored: AsyncIterable<readonly Uint8Array[]>,
  tail: readonly Uint8Array[],
): AsyncGenerator<readonly Uint8Array[]> {
  if (tail.length === 0) return yield* stored
  let at = 0
  for await (const records of stored) {
    const merged: Uint8Array[] = []
    for (const record of records) {
      let order = -1
      for (let next = tail[at]; next !== undefined; next = tail[++at]) {
        order = byKey(record, next)
        if (order < 0) break
        merged.push(next)
        // The pin from the log is newer, and replaces the stored pin.
        if (order === 0) break
      }
      if (order === 0) at++
      else merged.push(record)
    }
    yield merged
  }
  yield tail.slice(at)
}

/** Compares two pin records by the bytes of their CIDs. That is the order of the pinset, and backups require it. */
const byKey = (a: Uint8Array, b: Uint8Array): number => Buffer.compare(keyOfRecord(a), keyOfRecord(b))
