import { isDeepStrictEqual } from 'node:util'
import { ClusterError, type Pin } from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import { isPart, needsOf } from '../part-needs.ts'

/** A pin of which one side has another version than the other, or none. */
export interface Difference {
  readonly stored: Pin | undefined
  readonly wanted: Pin | undefined
  /** The keys whose values differ, if both sides have the pin. */
  readonly keys: readonly string[]
}

/** Limits of a batch: differences, and characters of names and metadata. */
const BATCH_MAX = 64
const BATCH_TEXT_MAX = 1 << 20

const textLength = (pin: Pin | undefined): number =>
  pin === undefined
    ? 0
    : Object.entries(pin.metadata).reduce((sum, [key, value]) => sum + key.length + value.length, pin.name.length)

/**
 * What a user decides about a pin. Which peers hold it, and when it was pinned, is not compared: that would move content
 * without need.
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

/** The options in which `a` would change if `b` took its place. */
export const differingKeys = (a: Pin, b: Pin): readonly string[] => {
  // A part of sharded content is what its root needs. Its metadata changes with each upload that has it, too.
  if (isPart(a) && isPart(b)) return needsOf(b).isRooted && !needsOf(a).isRooted ? ['root'] : []
  return KEYS.filter(([, of]) => !isDeepStrictEqual(of(a), of(b))).map(([key]) => key)
}

/** Goes through pins in the order of the bytes of their CIDs. */
class Cursor {
  readonly #lists: AsyncIterator<readonly Pin[]>
  #list: readonly Pin[] = []
  #at = 0
  pin: Pin | undefined
  key: Uint8Array = new Uint8Array()

  constructor(lists: AsyncIterable<readonly Pin[]>) {
    this.#lists = lists[Symbol.asyncIterator]()
  }

  /** Throws BAD_REQUEST if the pins come in another order. */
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
    const why = `${this.pin?.cid} is not in the order of a backup. Exports are read by \`pin import\` and \`state import\``
    throw new ClusterError('BAD_REQUEST', { why })
  }

  async end(): Promise<void> {
    await this.#lists.return?.()
  }
}

/** Compares two pinsets of any size, each in the order of the bytes of its CIDs. */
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
