/** The checks with which benchmarks compare what they read back with what they wrote. */

import { createHash } from 'node:crypto'
import { inspect, isDeepStrictEqual } from 'node:util'

type Source<T> = Iterable<T> | AsyncIterable<T>

/** Records are numbered and made again on demand, so that ten million of them need no memory. */
export interface Written {
  readonly count: number
  /** Undefined if the record was removed. */
  at(n: number): unknown
}

const shown = (value: unknown): string => inspect(value, { breakLength: Number.POSITIVE_INFINITY, maxArrayLength: 16 })

/** Throws unless `read` has each written record once, in any order, and no other. `where` names the store. */
export async function checkRecords(
  where: string,
  written: Written,
  read: Source<readonly [n: number, record: unknown]>,
): Promise<void> {
  const seen = new Uint8Array(written.count)
  for await (const [n, record] of read) {
    if (seen[n] === 1) throw new Error(`${where} has ${shown(record)} twice`)
    const expected = seen[n] === 0 ? written.at(n) : undefined
    if (expected === undefined) throw new Error(`${where} has ${shown(record)}, which it should not have`)
    if (!isDeepStrictEqual(record, expected))
      throw new Error(`${where} has ${shown(record)} instead of ${shown(expected)}`)
    seen[n] = 1
  }
  for (let n = seen.indexOf(0); n >= 0; n = seen.indexOf(0, n + 1))
    if (written.at(n) !== undefined) throw new Error(`${where} lacks ${shown(written.at(n))}`)
}

/** Throws unless both streams have the same bytes. `where` names the copy. */
export async function checkBytes(where: string, written: Source<Uint8Array>, read: Source<Uint8Array>): Promise<void> {
  const [expected, actual] = await Promise.all([summaryOf(written), summaryOf(read)])
  if (actual !== expected) throw new Error(`${where} has ${actual} instead of ${expected}`)
}

async function summaryOf(chunks: Source<Uint8Array>): Promise<string> {
  const hash = createHash('sha256')
  let bytes = 0
  for await (const chunk of chunks) {
    hash.update(chunk)
    bytes += chunk.length
  }
  return `${bytes} bytes with the SHA-256 ${hash.digest('hex')}`
}
