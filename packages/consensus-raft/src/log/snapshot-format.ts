import { ClusterError, errorText, type PinsetView } from '@cluster/interface'
import { MsgpackError, Reader, Writer } from '@cluster/msgpack'
import { ALL_ROWS, decodePinRecord, encodePinRecord, keyOfRecord, rowRecord, splitRowRecord } from '@cluster/pinset'
import { cidFromBytes, fromSnapshotKey, snapshotKey } from '@cluster/runtime/forms'

/** Approximate chunk size in bytes. */
const CHUNK = 256 * 1024
/** Entries decoded per batch, which takes a few milliseconds. */
const ENTRIES_PER_BATCH = 250
/** The REST API keeps pins below this size, so a larger entry is corrupt. */
const ENTRY_MAX = 16 * 1024 * 1024
/**
 * Maximum number of keys in the msgpack map of one snapshot entry. Go writes two keys. Without a limit, a corrupt entry
 * with millions of keys would be slow to decode, since an incomplete entry is parsed again whenever a chunk arrives.
 */
const KEYS_MAX = 16

/** The pins of a view, followed by its rows. */
export async function* snapshotRecords(view: PinsetView): AsyncGenerator<readonly Uint8Array[]> {
  yield* view.records()
  for await (const rows of view.accounts?.rows.scan(ALL_ROWS) ?? []) yield rows.map(rowRecord)
}

/** Encodes a pinset snapshot in Go's format (docs/internals/go/raft.md#snapshots): a plain sequence of msgpack maps. */
export async function* encodeSnapshot(records: AsyncIterable<readonly Uint8Array[]>): AsyncGenerator<Uint8Array> {
  const out = new Writer(CHUNK * 2)
  for await (const chunk of records) {
    for (const record of chunk) {
      writeEntry(out, record)
      if (out.length >= CHUNK) yield out.take()
    }
  }
  if (out.length > 0) yield out.take()
}

/** Passes the records through, and also writes them as a snapshot. */
export async function* teeToSnapshot(
  records: AsyncIterable<readonly Uint8Array[]>,
  write: (bytes: Uint8Array) => Promise<void>,
): AsyncGenerator<readonly Uint8Array[]> {
  const out = new Writer(CHUNK * 2)
  for await (const chunk of records) {
    for (const record of chunk) writeEntry(out, record)
    yield chunk
    if (out.length >= CHUNK) await write(out.take())
  }
  if (out.length > 0) await write(out.take())
}

const writeEntry = (out: Writer, record: Uint8Array): void => {
  // Only a cluster with accounts has rows. Releases before 1.0.0 (format 3) reject such an entry, since it lacks `k`
  // and `v`.
  if (splitRowRecord(record) !== undefined) {
    out.mapHeader(1)
    out.text('r')
    out.bytes(record)
    return
  }
  out.mapHeader(2)
  out.text('k')
  out.bytes(snapshotKey(keyOfRecord(record)))
  out.text('v')
  out.bytes(record)
}

/** Decodes a snapshot into pin records. Throws DATA_DAMAGED with the offset if the data is invalid or truncated. */
export async function* decodeSnapshot(data: AsyncIterable<Uint8Array>): AsyncGenerator<readonly Uint8Array[]> {
  let rest: Uint8Array = new Uint8Array()
  let offset = 0
  for await (const chunk of data) {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
    for (;;) {
      const { records, used } = readEntries(rest, offset)
      offset += used
      rest = rest.subarray(used)
      if (records.length === 0) break
      yield records
    }
    if (rest.length > ENTRY_MAX) throw damaged(offset, `an entry is larger than ${ENTRY_MAX} bytes`)
  }
  if (rest.length > 0) throw damaged(offset, 'the snapshot ends in the middle of an entry')
}

/** Decodes the complete entries at the start of `bytes`. Returns their records and the number of bytes consumed. */
const readEntries = (bytes: Uint8Array, offset: number): { records: readonly Uint8Array[]; used: number } => {
  const reader = new Reader(bytes)
  const records: Uint8Array[] = []
  let used = 0
  try {
    while (reader.remaining > 0 && records.length < ENTRIES_PER_BATCH) {
      records.push(readEntry(reader))
      used = reader.offset
    }
  } catch (err) {
    if (!(err instanceof MsgpackError && err.code === 'truncated')) {
      throw damaged(offset + used, errorText(err), err)
    }
  }
  return { records, used }
}

const readEntry = (reader: Reader): Uint8Array => {
  let key: Uint8Array | undefined
  let value: Uint8Array | undefined
  const keys = reader.mapHeader()
  if (keys > KEYS_MAX) throw new RangeError(`an entry has too many keys: ${keys}`)
  for (let left = keys; left > 0; left--) {
    const name = reader.text()
    if (name === 'r' && keys === 1) return checkedRow(reader.bytes())
    if (name === 'k') key = fromSnapshotKey(reader.text())
    else if (name === 'v') value = reader.bytes()
    else reader.skip()
  }
  if (key === undefined || value === undefined) throw new TypeError('an entry lacks its key or its value')
  // Decode the record, to reject it now if it is unreadable. Then encode it again, so that every peer stores identical
  // bytes.
  return encodePinRecord(decodePinRecord(value, cidFromBytes(key)))
}

const checkedRow = (record: Uint8Array): Uint8Array => {
  if (splitRowRecord(record) === undefined) throw new TypeError('an entry is not a row')
  return record
}

const damaged = (offset: number, why: string, cause?: unknown): ClusterError =>
  new ClusterError('DATA_DAMAGED', { file: 'snapshot', offset, why }, { cause })
