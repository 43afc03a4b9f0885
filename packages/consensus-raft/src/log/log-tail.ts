import type { CidText, Logger } from '@cluster/interface'
import { encodePinRecord, keyOfRecord } from '@cluster/pinset'
import { type Entry, EntryType, type Index } from '@cluster/raft'
import { decodeLogOp } from './log-op.ts'

/**
 * Merges the stored pins with the pins in the log entries after `applied`, in the byte order of the CIDs. Unpins in
 * those entries are ignored, because a peer without a leader cannot know whether they are committed. An export must
 * contain every acknowledged pin, whereas an extra pin is harmless.
 */
export async function* withLogTail(
  stored: AsyncIterable<readonly Uint8Array[]>,
  applied: Index,
  entries: readonly Entry[],
  logger: Logger,
): AsyncGenerator<readonly Uint8Array[]> {
  const pins = new Map<CidText, Uint8Array>()
  for (const { index, type, data } of entries) {
    if (index <= applied || type !== EntryType.command) continue
    try {
      const { type: operation, pin } = decodeLogOp(data)
      if (operation === 'pin') pins.set(pin.cid, encodePinRecord(pin))
    } catch (err) {
      // Skip an entry that cannot be decoded, as the pinset does when it applies the log.
      logger.warn('ignoring a log entry that is not a valid pin or unpin', { index, err })
    }
  }
  if (pins.size === 0) return yield* stored
  const tail = [...pins.values()].sort(byKey)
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
