import { type Batch, type Level, NOTHING, scan } from './level.ts'
import { type Element, type KeyDelta, mergeKey, type NodeId } from './merge.ts'

const winnerKey = (key: string): string => `w${key}`
/** The length keeps the elements of a key apart from those of longer keys. */
const loserPrefix = (key: string): string => `e${key.length}:${key}:`
const tombstoneKey = (key: string, id: NodeId): string => `t${id}${key}`

/** A flag, the priority and the ID. */
const HEADER = 1 + 8 + 32

interface Stored extends Element {
  /** Set on a winner if its key may have other living elements. */
  readonly hasLosers: boolean
}

function encode({ id, priority, value }: Element, hasLosers = false): Uint8Array {
  const bytes = Buffer.allocUnsafe(HEADER + value.length)
  bytes[0] = Number(hasLosers)
  bytes.writeDoubleBE(priority, 1)
  bytes.write(id, 9, 'hex')
  bytes.set(value, HEADER)
  return bytes
}

function decode({ buffer, byteOffset, length }: Uint8Array): Stored {
  const bytes = Buffer.from(buffer, byteOffset, length)
  const value = new Uint8Array(buffer, byteOffset + HEADER, length - HEADER)
  return { hasLosers: bytes[0] === 1, priority: bytes.readDoubleBE(1), id: bytes.toString('hex', 9, HEADER), value }
}

export interface Outcome {
  readonly before: Element | undefined
  readonly after: Element | undefined
}

/**
 * The stored elements and tombstones. The winner of a key has its own record, so that only the removal of a winner has
 * to read the key's other elements.
 */
export class ElementSet {
  readonly #level: Level

  constructor(level: Level) {
    this.#level = level
  }

  winnerOf(key: string): Stored | undefined {
    const bytes = this.#level.getSync(winnerKey(key))
    return bytes && decode(bytes)
  }

  async living(key: string): Promise<readonly Element[]> {
    const winner = this.winnerOf(key)
    return winner === undefined ? [] : [winner, ...(winner.hasLosers ? await this.#losers(key) : [])]
  }

  async *winners(): AsyncGenerator<readonly (readonly [string, Uint8Array])[]> {
    for await (const found of scan(this.#level, 'w')) yield found.map(([key, bytes]) => [key, decode(bytes).value])
  }

  /** Adds the result of a merge to `batch`. Returns each key's winner before and after it. */
  async merge(changes: ReadonlyMap<string, KeyDelta>, batch: Batch): Promise<Map<string, Outcome>> {
    const keys = [...changes.keys()]
    const added = [...changes].flatMap(([key, change]) => [...change.added.keys()].map((id) => tombstoneKey(key, id)))
    const found = await this.#level.getMany([...keys.map(winnerKey), ...added])
    const tombstones = new Set(added.filter((_, i) => found[keys.length + i] !== undefined))
    const outcomes = new Map<string, Outcome>()
    for (const [key, change] of changes) {
      const bytes = found[outcomes.size]
      const before = bytes && decode(bytes)
      const losers = before?.hasLosers && change.removed.has(before.id) ? await this.#losers(key) : undefined
      const wasRemoved = (id: NodeId) => tombstones.size > 0 && tombstones.has(tombstoneKey(key, id))
      const living = mergeKey(before === undefined ? [] : [before, ...(losers ?? [])], change, wasRemoved)
      store(batch, key, change, { before, living, hasUnread: before?.hasLosers === true && losers === undefined })
      outcomes.set(key, { before, after: living[0] })
    }
    return outcomes
  }

  async #losers(key: string): Promise<readonly Element[]> {
    const chunks = await Array.fromAsync(scan(this.#level, loserPrefix(key)))
    return chunks.flat().map(([, bytes]) => decode(bytes))
  }
}

interface Merged {
  readonly before: Stored | undefined
  readonly living: readonly Element[]
  /** Whether the key may have stored losers that are not in `living`. */
  readonly hasUnread: boolean
}

function store(batch: Batch, key: string, { added, removed }: KeyDelta, { before, living, hasUnread }: Merged): void {
  const [winner, ...losers] = living
  for (const id of removed) batch.put(tombstoneKey(key, id), NOTHING)
  if (before?.hasLosers) for (const id of [...removed, ...(winner ? [winner.id] : [])]) batch.del(loserPrefix(key) + id)
  for (const loser of losers)
    if (loser === before || added.has(loser.id)) batch.put(loserPrefix(key) + loser.id, encode(loser))
  if (winner !== undefined) batch.put(winnerKey(key), encode(winner, hasUnread || losers.length > 0))
  else if (before !== undefined) batch.del(winnerKey(key))
}
