import { ClusterError, errorText } from '@cluster/interface'
import { cidFromBytes } from '@cluster/runtime/forms'
import type { AbstractIteratorOptions } from 'abstract-level'
import type * as z from 'zod'
import { CidSet } from './cid-set.ts'
import { PinSum } from './digest.ts'
import { LevelBatch } from './level-batch.ts'
import { keyOfRecord } from './pin-record.ts'
import { splitRowRecord } from './rows.ts'
import { Meta, type StoreMeta } from './store-meta.ts'
import type { Level } from './stores.ts'

/**
 * The layout of a store: a metadata record with the pin count and the applied index, one record per pin, the secondary
 * index, and rows.
 */

/** The key of the metadata record. No CID starts with a zero byte, so this key sorts before all pins. */
export const META_KEY = Uint8Array.of(0)
/** All pins sort before this key, since no CID starts with such a byte. */
export const PINS_END = Uint8Array.of(0xfe)

/**
 * Pins in the first chunk of a listing. It is small because decoding is fifty times slower right after startup, when
 * 200 pins would stall the event loop for 10 ms.
 */
const FIRST_CHUNK = 50
/** Chunks grow to this size. Each read takes an event-loop iteration, and a busy peer has few of those per second. */
const FULL_CHUNK = 500
/**
 * When a listing starts at an offset, the keys before it are read and skipped in batches of this size. Reading a key
 * takes a few microseconds.
 */
const SKIP_BATCH = 2_000
/** Bytes that an iterator reads ahead. */
const READ_AHEAD = 512 * 1024
/** During a restore, a batch is written once it has this many pins or bytes. */
const LOAD_BATCH = 500
const LOAD_BATCH_BYTES = 1 << 20

const emptyStore: StoreMeta = { applied: 0, count: 0 }

export const metaPut = (meta: StoreMeta) => ({
  type: 'put' as const,
  key: META_KEY,
  value: Buffer.from(
    JSON.stringify({ ...meta, format: meta.indexed === undefined ? 1 : 2 } satisfies z.infer<typeof Meta>),
  ),
})

export const readMeta = async (level: Level, view: Pick<Range, 'snapshot'> = {}): Promise<StoreMeta> => {
  const bytes = await level.get(META_KEY, view)
  if (bytes === undefined) return emptyStore
  try {
    return Meta.parse(JSON.parse(Buffer.from(bytes).toString()))
  } catch (err) {
    const why = `cannot read the metadata record, which contains the applied index: ${errorText(err)}`
    throw new ClusterError('DATA_DAMAGED', { file: 'the pin state', offset: 0, why }, { cause: err })
  }
}

type Range = AbstractIteratorOptions<Uint8Array, Uint8Array>

/** Returns a function that gives the size of each next chunk of one listing. */
export function chunkSizes(): () => number {
  let size = 0
  return () => {
    size = Math.min(size + FIRST_CHUNK, FULL_CHUNK)
    return size
  }
}

/** Yields records in key order, from one consistent view. */
export async function* readRecords(level: Level, range: Range): AsyncGenerator<readonly Uint8Array[]> {
  const options = { ...range, lt: PINS_END, highWaterMarkBytes: READ_AHEAD }
  const iterator = level.values(options)
  const nextSize = chunkSizes()
  const read = () => {
    const reading = iterator.nextv(nextSize())
    // Avoid an unhandled rejection. The error is not lost, because the loop below awaits this promise later.
    reading.catch(() => undefined)
    return reading
  }
  try {
    let reading = read()
    for (;;) {
      const records = await reading
      if (records.length === 0) return
      // Prefetch the next chunk while the caller processes this one.
      reading = read()
      yield records
    }
  } finally {
    await iterator.close()
  }
}

interface SkipOptions {
  readonly signal?: AbortSignal | undefined
  /** Called with each batch of skipped keys, and the number of keys before that batch. */
  readonly onKeys?: (done: number, keys: readonly Uint8Array[]) => void
}

/** Returns the key of the pin that is `skip` pins after `key`, or the last key if fewer pins follow. */
export async function keyAfter(
  level: Level,
  key: Uint8Array,
  skip: number,
  { signal, onKeys }: SkipOptions,
): Promise<Uint8Array> {
  if (skip === 0) return key
  const options = { gt: key, lt: PINS_END, limit: skip, highWaterMarkBytes: READ_AHEAD }
  const iterator = level.keys(options)
  try {
    let done = 0
    for (let last = key; ;) {
      const keys = await iterator.nextv(SKIP_BATCH)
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

/**
 * Fills an empty store with pin records and row records, and returns its `StoreMeta`. The secondary index is left to a
 * background build, since writing it here would double the time for which a snapshot blocks the peer.
 */
export const fillStore = async (
  level: Level,
  applied: number,
  pins: AsyncIterable<readonly Uint8Array[]>,
): Promise<StoreMeta> => {
  let batch = new LevelBatch(level)
  let writing: Promise<void> = Promise.resolve()
  const written = { count: 0, sum: new PinSum() }
  const seen = new CidSet()
  try {
    for await (const chunk of pins) {
      for (const record of chunk) {
        const row = splitRowRecord(record)
        if (row !== undefined) {
          batch.put(row[0], row[1])
          continue
        }
        const key = keyOfRecord(record)
        written.count++
        seen.add(cidFromBytes(key))
        written.sum.add(record)
        batch.put(key, record)
      }
      if (batch.length < LOAD_BATCH && batch.bytes < LOAD_BATCH_BYTES) continue
      // One batch is written while the next one is read.
      await writing
      writing = batch.write()
      // Avoid an unhandled rejection. The error is not lost: `writing` is awaited before the next batch and in
      // `finally`.
      writing.catch(() => undefined)
      batch = new LevelBatch(level)
    }
  } finally {
    // Wait for the pending write even if reading the input has failed, because the caller closes the store next.
    await writing
  }
  await batch.write()
  // If the input had a duplicate CID, the running count and digest are wrong, so recompute them from the store.
  // Recomputing takes as long as writing the store, so skip it otherwise.
  const { count, sum } = seen.size === written.count ? written : await computeDigest(level, {})
  const meta = { applied, count, digest: sum.text }
  await level.batch([metaPut(meta)])
  return meta
}

/** Counts all pins, and computes their digest. */
export const computeDigest = async (
  level: Level,
  view: Pick<Range, 'snapshot'>,
): Promise<{ count: number; sum: PinSum }> => {
  const sum = new PinSum()
  let count = 0
  for await (const records of readRecords(level, { gt: META_KEY, ...view })) {
    for (const record of records) sum.add(record)
    count += records.length
  }
  return { count, sum }
}
