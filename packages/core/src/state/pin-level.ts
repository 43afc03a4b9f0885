import { ClusterError, errorText } from '@cluster/interface'
import { cidFromBytes } from '@cluster/interface/forms'
import type { Index } from '@cluster/raft'
import type { AbstractIteratorOptions } from 'abstract-level'
import * as z from 'zod'
import { CidSet } from '../cid-set.ts'
import { PinSum } from './digest.ts'
import { keyOfRecord } from './pin-record.ts'
import type { Level } from './stores.ts'

/** The pinset in one store: a record for each pin, and one with their number and the last entry that was applied. */

/** No CID starts with a zero byte, so this sorts before all of them. */
export const META_KEY = Uint8Array.of(0)
/** Is written with each batch, so that it always fits the pins in the store. */
const Meta = z.strictObject({
  format: z.literal(1),
  applied: z.int().nonnegative(),
  count: z.int().nonnegative(),
  digest: z
    .string()
    .regex(/^[0-9a-f]{16}$/)
    .optional(),
  trail: z.string().optional(),
})
export type StoreMeta = Omit<z.infer<typeof Meta>, 'format'>

/**
 * Pins of one step of a list. Right after a start they take fifty times as long to decode as later, and several lists
 * may run at a time: with 200 pins each turn of the event loop took 10 ms, and the lists were not faster.
 */
const LIST_CHUNK = 50
/** To read a key takes some microseconds. */
const SKIPPED_AT_ONCE = 2_000
/** Bytes that an iterator reads ahead. */
const READ_AHEAD = 512 * 1024
/** A restore writes at least so many pins at once. */
const LOAD_BATCH = 500

const emptyStore: StoreMeta = { applied: 0, count: 0 }

export const metaPut = (meta: StoreMeta) => ({
  type: 'put' as const,
  key: META_KEY,
  value: Buffer.from(JSON.stringify({ format: 1, ...meta } satisfies z.infer<typeof Meta>)),
})

export const readMeta = async (level: Level, view: Pick<Range, 'snapshot'> = {}): Promise<StoreMeta> => {
  const bytes = await level.get(META_KEY, view)
  if (bytes === undefined) return emptyStore
  try {
    return Meta.parse(JSON.parse(Buffer.from(bytes).toString()))
  } catch (err) {
    const why = `its record of the applied index cannot be read: ${errorText(err)}`
    throw new ClusterError('DATA_DAMAGED', { file: 'the pin state', offset: 0, why }, { cause: err })
  }
}

type Range = AbstractIteratorOptions<Uint8Array, Uint8Array>

/** Records in key order from one view. */
export async function* readRecords(level: Level, range: Range): AsyncGenerator<readonly Uint8Array[]> {
  const options = { ...range, highWaterMarkBytes: READ_AHEAD }
  const iterator = level.values(options)
  const read = () => {
    const reading = iterator.nextv(LIST_CHUNK)
    // The loop below awaits it, and gets its error. Until then Node must not take the error for unhandled.
    reading.catch(() => undefined)
    return reading
  }
  try {
    let reading = read()
    for (;;) {
      const records = await reading
      if (records.length === 0) return
      // LevelDB reads the next ones while the caller works on these.
      reading = read()
      yield records
    }
  } finally {
    await iterator.close()
  }
}

interface SkipOptions {
  readonly signal?: AbortSignal | undefined
  /** Told of the next keys, and how many came before them. */
  readonly onKeys?: (done: number, keys: readonly Uint8Array[]) => void
}

/** The key so many pins behind another one. If there are not so many, it is the last one. */
export async function keyBehind(
  level: Level,
  key: Uint8Array,
  skip: number,
  { signal, onKeys }: SkipOptions,
): Promise<Uint8Array> {
  if (skip === 0) return key
  const options = { gt: key, limit: skip, highWaterMarkBytes: READ_AHEAD }
  const iterator = level.keys(options)
  try {
    let done = 0
    for (let last = key; ; ) {
      const keys = await iterator.nextv(SKIPPED_AT_ONCE)
      signal?.throwIfAborted()
      if (keys.length === 0) return last
      onKeys?.(done, keys)
      done += keys.length
      last = keys.at(-1) ?? last
    }
  } finally {
    await iterator.close()
  }
}

/** Fills an empty store. Gives its `StoreMeta`. */
export const fillStore = async (
  level: Level,
  applied: Index,
  pins: AsyncIterable<readonly Uint8Array[]>,
): Promise<StoreMeta> => {
  // A batch that is filled step by step takes half the time of an array of operations.
  let batch = level.batch()
  let writing: Promise<void> = Promise.resolve()
  const written = { count: 0, sum: new PinSum() }
  const seen = new CidSet()
  try {
    for await (const chunk of pins) {
      for (const record of chunk) {
        const key = keyOfRecord(record)
        seen.add(cidFromBytes(key))
        written.sum.add(record)
        batch.put(key, record)
      }
      written.count += chunk.length
      if (batch.length < LOAD_BATCH) continue
      // One batch is written while the next one is read.
      await writing
      writing = batch.write()
      // It is awaited before the next batch, and in `finally`. Until then Node must not take its error for unhandled.
      writing.catch(() => undefined)
      batch = level.batch()
    }
  } finally {
    // Also if the input has failed: the caller closes the store then.
    await writing
  }
  await batch.write()
  // If a CID came twice, count and digest are wrong, and all pins are read again. That takes as long as to write them.
  const { count, sum } = seen.size === written.count ? written : await sumUp(level, {})
  const meta = { applied, count, digest: sum.text }
  await level.batch([metaPut(meta)])
  return meta
}

/** Counts all pins, and computes their digest. */
export const sumUp = async (level: Level, view: Pick<Range, 'snapshot'>): Promise<{ count: number; sum: PinSum }> => {
  const sum = new PinSum()
  let count = 0
  for await (const records of readRecords(level, { gt: META_KEY, ...view })) {
    for (const record of records) sum.add(record)
    count += records.length
  }
  return { count, sum }
}
