import { type Batch, type Level, NOTHING, scan } from './level.ts'
import { type Element, type KeyDelta, mergeKey, type NodeId, winnerAmong } from './merge.ts'
import type { Pending } from './open-batch.ts'

const winnerKey = (key: string): string => `w${key}`
/** The length keeps the elements of a key apart from those of longer keys. */
const loserPrefix = (key: string): string => `e${key.length}:${key}:`
const tombstoneKey = (key: string, id: NodeId): string => `t${id}${key}`
const originKey = (key: string, id: NodeId): string => `o${id}${key}`
const overrideKey = (key: string): string => `v${key}`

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
 * The stored elements and tombstones. The winner of a key has its own record, so that only the removal of a winner and
 * a move have to read the key's other elements. That record follows the rule of Go and releases before 1.1.0. While it
 * holds a void move, another record overrides it.
 */
export class ElementSet {
  readonly #level: Level
  readonly #overridden = new Set<string>()

  private constructor(level: Level) {
    this.#level = level
  }

  static async open(level: Level): Promise<ElementSet> {
    const elements = new ElementSet(level)
    for await (const found of scan(level, 'v')) for (const [key] of found) elements.#overridden.add(key)
    return elements
  }

  /** The keys for which Go takes a void move for the winner. */
  get overridden(): ReadonlySet<string> {
    return this.#overridden
  }

  winnerOf(key: string): Element | undefined {
    return this.#read(this.#overridden.has(key) ? overrideKey(key) : winnerKey(key))
  }

  /** The origin for a move that replaces `element`. */
  originFor(key: string, { id }: Element): NodeId {
    return this.#originOf(key, id) ?? id
  }

  async living(key: string): Promise<readonly Element[]> {
    const winner = this.#read(winnerKey(key))
    return winner === undefined ? [] : [winner, ...(winner.hasLosers ? await this.#losers(key) : [])]
  }

  async *winners(): AsyncGenerator<readonly (readonly [string, Uint8Array])[]> {
    for await (const found of scan(this.#level, 'w'))
      yield found.flatMap(([key, bytes]) => {
        const winner = this.#overridden.has(key) ? this.winnerOf(key) : decode(bytes)
        return winner === undefined ? [] : [[key, winner.value] as const]
      })
  }

  /** The write after which Go gives an overridden key the same value. */
  async correctionOf(key: string): Promise<Pending> {
    const winner = this.winnerOf(key)
    // A tombstone would do, but Go then unpins the content from IPFS although the pin remains.
    if (winner) return { removed: [], value: winner.value, note: undefined, origin: this.originFor(key, winner) }
    // This may arrive before the deletion that it completes, so it repeats that one's tombstones and note.
    const moves = await this.living(key)
    const origins = moves.map((move) => this.originFor(key, move))
    const note = origins.map((id) => this.#level.getSync(tombstoneKey(key, id))).find((bytes) => bytes?.length)
    const removed = [...new Set([...moves.map(({ id }) => id), ...origins])]
    return { removed, value: undefined, note: note && Buffer.from(note).toString() }
  }

  /**
   * Adds the result of a merge to `batch`. Returns each key's winner before and after it, and a function to call once
   * the batch is written.
   */
  async merge(changes: ReadonlyMap<string, KeyDelta>, batch: Batch): Promise<[Map<string, Outcome>, () => void]> {
    const keys = [...changes.keys()]
    const added = [...changes].flatMap(([key, change]) => [...change.added.keys()].map((id) => tombstoneKey(key, id)))
    const found = await this.#level.getMany([...keys.map(winnerKey), ...added])
    const tombstones = new Set(added.filter((_, i) => found[keys.length + i] !== undefined))
    const outcomes = new Map<string, Outcome>()
    const overrides = new Map<string, boolean>()
    for (const [key, change] of changes) {
      const bytes = found[outcomes.size]
      const before = bytes && decode(bytes)
      const wasRemoved = (id: NodeId) => tombstones.size > 0 && tombstones.has(tombstoneKey(key, id))
      let living = mergeKey(before === undefined ? [] : [before], change, wasRemoved)
      const needsLosers =
        before?.hasLosers === true && (change.removed.has(before.id) || this.#isMove(key, living[0], change))
      if (needsLosers) living = mergeKey([before, ...(await this.#losers(key))], change, wasRemoved)
      store(batch, key, change, { before, living, hasUnread: before?.hasLosers === true && !needsLosers })
      const after = this.#winnerAmong(key, living, change)
      const [wasOverridden, isOverridden] = [this.#overridden.has(key), after?.id !== living[0]?.id]
      if (isOverridden) batch.put(overrideKey(key), after === undefined ? NOTHING : encode(after))
      else if (wasOverridden) batch.del(overrideKey(key))
      if (isOverridden !== wasOverridden) overrides.set(key, isOverridden)
      outcomes.set(key, { before: wasOverridden ? this.winnerOf(key) : before, after })
    }
    const update = () => {
      for (const [key, isOverridden] of overrides) this.#overridden[isOverridden ? 'add' : 'delete'](key)
    }
    return [outcomes, update]
  }

  #winnerAmong(key: string, living: readonly Element[], change: KeyDelta): Element | undefined {
    if (!this.#isMove(key, living[0], change)) return living[0]
    return winnerAmong(
      living.map((element) => ({ ...element, origin: element.origin ?? this.#originOf(key, element.id) })),
      (id) => change.removed.has(id) || this.#level.getSync(tombstoneKey(key, id)) !== undefined,
    )
  }

  #isMove(key: string, element: Element | undefined, { added }: KeyDelta): boolean {
    return (
      element !== undefined && (added.has(element.id) ? element.origin : this.#originOf(key, element.id)) !== undefined
    )
  }

  #originOf(key: string, id: NodeId): NodeId | undefined {
    const origin = this.#level.getSync(originKey(key, id))
    return origin?.toHex()
  }

  #read(record: string): Stored | undefined {
    const bytes = this.#level.getSync(record)
    return bytes?.length ? decode(bytes) : undefined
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

function store(
  batch: Batch,
  key: string,
  { added, removed, removalNote }: KeyDelta,
  { before, living, hasUnread }: Merged,
): void {
  const [winner, ...losers] = living
  for (const id of removed) batch.put(tombstoneKey(key, id), removalNote ? Buffer.from(removalNote) : NOTHING)
  for (const { id, origin } of added.values()) if (origin) batch.put(originKey(key, id), Buffer.from(origin, 'hex'))
  if (before?.hasLosers) for (const id of [...removed, ...(winner ? [winner.id] : [])]) batch.del(loserPrefix(key) + id)
  for (const loser of losers)
    if (loser === before || added.has(loser.id)) batch.put(loserPrefix(key) + loser.id, encode(loser))
  if (winner !== undefined) batch.put(winnerKey(key), encode(winner, hasUnread || losers.length > 0))
  else if (before !== undefined) batch.del(winnerKey(key))
}
