import type { Row, RowRange } from '@cluster/interface'
import type { AbstractIteratorOptions } from 'abstract-level'
import type { Level } from './stores.ts'

/** Rows share the pins' LevelDB, so that one atomic batch writes both. No CID starts with this byte. */
const PREFIX = 0xff
const NEWLINE = 0x0a
const CHUNK = 200

type View = Pick<AbstractIteratorOptions<Uint8Array, Uint8Array>, 'snapshot'>

export const ALL_ROWS: RowRange = { gt: '', lt: '\x7f' }

/** A row's key in the caches of the store. It cannot be mistaken for a CID. */
export const rowId = (key: string): string => `\xff${key}`
export const rowKey = (key: string): Uint8Array => Buffer.from(rowId(key), 'latin1')

const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
export const rowValue = (bytes: Uint8Array | undefined): string | undefined => bytes && bufferOf(bytes).toString()

/** Encodes a row so that it can travel in a stream of pin records, as in `PinStore.replaceWith`. */
export const rowRecord = ([key, value]: Row): Uint8Array => Buffer.concat([rowKey(key), Buffer.from(`\n${value}`)])

/** The key and value under which a record from `rowRecord` is stored. Undefined for a pin record. */
export function splitRowRecord(record: Uint8Array): readonly [Uint8Array, Uint8Array] | undefined {
  const end = record[0] === PREFIX ? record.indexOf(NEWLINE) : -1
  return end < 0 ? undefined : [record.subarray(0, end), record.subarray(end + 1)]
}

export async function* scanRows(level: Level, range: RowRange, view: View = {}): AsyncGenerator<readonly Row[]> {
  const { gt, lt, isReversed = false, chunk = CHUNK, signal } = range
  await using iterator = level.iterator({ gt: rowKey(gt), lt: rowKey(lt), reverse: isReversed, ...view })
  for (let rows = await iterator.nextv(chunk); rows.length > 0; rows = await iterator.nextv(CHUNK)) {
    signal?.throwIfAborted()
    yield rows.map(([key, value]) => [bufferOf(key).toString('latin1', 1), bufferOf(value).toString()])
  }
}
