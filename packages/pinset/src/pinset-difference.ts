import { isDeepStrictEqual } from 'node:util'
import { ClusterError, type Pin } from '@cluster/interface'
import { cidToBytes } from '@cluster/runtime/forms'
import { isPart, needsOf } from './part-needs.ts'

/** A pin that differs between two pinsets, or is missing from one of them. */
export interface Difference {
  readonly stored: Pin | undefined
  readonly wanted: Pin | undefined
  /** The names of the pin fields that differ, if both pinsets have the pin. */
  readonly keys: readonly string[]
}

/** Limits per batch: the number of differences, and the total characters of names and metadata. */
const BATCH_MAX = 64
const BATCH_TEXT_MAX = 1 << 20

const textLength = (pin: Pin | undefined): number =>
  pin === undefined
    ? 0
    : Object.entries(pin.metadata).reduce((sum, [key, value]) => sum + key.length + value.length, pin.name.length)

/**
 * The pin fields to compare: those that a user controls. Allocations and timestamps are left out, since restoring them
 * would move content needlessly.
 */
const KEYS: readonly (readonly [string, (pin: Pin) => unknown])[] = [
  ['name', ({ name }) => name],
  ['type', ({ type }) => type],
  ['mode', ({ maxDepth }) => maxDepth],
  ['replication', ({ replicationFactorMin: min, replicationFactorMax: max }) => [min, max]],
  ['expiry', ({ expireAt }) => expireAt],
  ['metadata', ({ metadata }) => metadata],
  ['origins', ({ origins }) => origins],
  ['reference', ({ reference }) => reference],
]

/** The names of the pin fields that would change if `b` replaced `a`. */
export const differingKeys = (a: Pin, b: Pin): readonly string[] => {
  // For shards and cluster DAG nodes, compare only whether they belong to a pinned root. The rest of their metadata
  // changes whenever an upload uses them.
  if (isPart(a) && isPart(b)) return needsOf(b).isRooted && !needsOf(a).isRooted ? ['root'] : []
  return KEYS.filter(([, of]) => !isDeepStrictEqual(of(a), of(b))).map(([key]) => key)
}

/** Iterates over pins in the byte order of their CIDs. */
class Cursor {
  readonly #lists: AsyncIterator<readonly Pin[]>
  #list: readonly Pin[] = []
  #at = 0
  pin: Pin | undefined
  key: Uint8Array = new Uint8Array()

  constructor(lists: AsyncIterable<readonly Pin[]>) {
    this.#lists = lists[Symbol.asyncIterator]()
  }

  /** Advances to the next pin. Throws BAD_REQUEST if the pins are out of order. */
  async next(): Promise<void> {
    while (this.#at === this.#list.length) {
      const { done, value } = await this.#lists.next()
      if (done) {
        this.pin = undefined
        return
      }
      this.#list = value
      this.#at = 0
    }
    const before = this.key
    this.pin = this.#list[this.#at++]
    this.key = cidToBytes(this.pin?.cid ?? '')
    if (Buffer.compare(before, this.key) < 0) return
    const why = `${this.pin?.cid} is out of order: the pins of a backup are sorted by CID, so this is not a backup. To load an export, use \`pin import\` or \`state import\``
    throw new ClusterError('BAD_REQUEST', { why })
  }

  async end(): Promise<void> {
    await this.#lists.return?.()
  }
}

/** Compares two pinsets of any size. Both must be in the byte order of their CIDs. */
export async function* differencesOf(
  storedPins: AsyncIterable<readonly Pin[]>,
  wantedPins: AsyncIterable<readonly Pin[]>,
): AsyncGenerator<readonly Difference[]> {
  const stored = new Cursor(storedPins)
  const wanted = new Cursor(wantedPins)
  let text = 0
  let found: Difference[] = []
  try {
    await stored.next()
    await wanted.next()
    while (stored.pin !== undefined || wanted.pin !== undefined) {
      const order =
        stored.pin === undefined ? 1 : wanted.pin === undefined ? -1 : Buffer.compare(stored.key, wanted.key)
      const pair = { stored: order <= 0 ? stored.pin : undefined, wanted: order >= 0 ? wanted.pin : undefined }
      const keys = pair.stored && pair.wanted ? differingKeys(pair.stored, pair.wanted) : []
      if (order !== 0 || keys.length > 0) {
        found.push({ ...pair, keys })
        text += textLength(pair.stored) + textLength(pair.wanted)
      }
      if (found.length === BATCH_MAX || text >= BATCH_TEXT_MAX) {
        yield found
        found = []
        text = 0
      }
      if (order <= 0) await stored.next()
      if (order >= 0) await wanted.next()
    }
    if (found.length > 0) yield found
  } finally {
    await stored.end()
    await wanted.end()
  }
}
