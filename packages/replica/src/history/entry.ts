import { type CidText, millisOf, type Pin, PinType, type PinWrite } from '@cluster/interface'
import {
  formatOperation,
  type Operation,
  type OwnChange,
  operationId,
  parseOperation,
  withoutOwnPin,
} from '@cluster/peer-kit'
import { decodePinRecord, differingKeys, encodePinRecord } from '@cluster/pinset'

/** The pin that one log entry unpinned or overwrote. */
export interface StoredEntry {
  readonly index: number
  readonly change: 'unpin' | 'overwrite'
  readonly operation: Operation
  /**
   * When this peer recorded the entry. The time comes from this peer's own clock, so that a wrong clock on another peer
   * cannot shorten the retention period.
   */
  readonly recordedAt: number
  /** The former pin, as the pinset stored it. */
  readonly record: Uint8Array
}

const PREFIX = 0x65
const NEWLINE = 0x0a

/** Keys sort by log index. */
export function entryKey(index: number): Uint8Array {
  const key = Buffer.alloc(9, PREFIX)
  key.writeBigUInt64BE(BigInt(index), 1)
  return key
}

export const encodeEntry = ({ change, recordedAt, operation, record }: StoredEntry): Uint8Array =>
  Buffer.concat([Buffer.from(`${change} ${recordedAt} ${formatOperation(operation)}\n`, 'latin1'), record])

export function decodeEntry(key: Uint8Array, value: Uint8Array): StoredEntry {
  const index = Number(bufferOf(key).readBigUInt64BE(1))
  const end = value.indexOf(NEWLINE)
  const [, change, recordedAt, text = ''] = /^(\w+) (\d+) (.*)$/.exec(bufferOf(value).toString('latin1', 0, end)) ?? []
  const operation = parseOperation(text)
  if (operation === undefined || (change !== 'unpin' && change !== 'overwrite'))
    throw new TypeError(`the history entry of log index ${index} is malformed`)
  return { index, change, operation, recordedAt: Number(recordedAt), record: value.subarray(end + 1) }
}

export const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)

export const formerPin = ({ record }: StoredEntry, cid?: CidText): Pin => decodePinRecord(record, cid)

/**
 * Builds the history entry for a write. Returns undefined if the write leaves the pin options unchanged, as a
 * reallocation does.
 */
export function entryOf(
  write: PinWrite,
  record: Uint8Array,
  { before, after }: OwnChange,
  now: number,
): StoredEntry | undefined {
  const { index, term, cid, pin } = write
  const tagged = parseOperation(write.operation ?? '')
  // Requests have their own history. The end of one is recorded here only to start a grace period, and without the
  // administrator's own pin, which `undo` would restore.
  const ended = write.endsRequest && tagged?.hasGrace ? decodePinRecord(record, cid) : undefined
  if (tagged !== undefined && ended?.type === PinType.data)
    return { index, change: 'unpin', operation: tagged, recordedAt: now, record: encodePinRecord(withoutOwnPin(ended)) }
  if (before === undefined || (after !== undefined && differingKeys(after, before).length === 0)) return undefined
  // Go peers and releases before 1.0.0 (format 3) do not attach operation details to their writes. Derive the details
  // from the log entry, so that every peer gets the same operation ID. Without a log, indexes are local, so use the
  // change itself.
  const operation = tagged ?? {
    id:
      term === 0
        ? operationId(bufferOf(record).toString('base64'), `${pin?.timestamp}`)
        : operationId(term, index, cid),
    command: after === undefined ? 'unpin' : 'pin',
    user: '',
    time: pin?.timestamp === undefined ? now : Math.max(Math.round(millisOf(pin.timestamp)), 0),
    hasGrace: false,
  }
  return { index, change: after === undefined ? 'unpin' : 'overwrite', operation, recordedAt: now, record }
}
