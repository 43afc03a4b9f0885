import { type AbortOptions, type CidText, type Pin, PinType } from '@cluster/interface'
import type { Level } from '@cluster/pinset'
import { CidSet, isPart } from '@cluster/pinset'
import { bufferOf, type StoredEntry } from './entry.ts'

/**
 * A hold keeps an unpinned CID pinned in IPFS for its grace period, so that the unpin can be undone. Others may have the
 * CID in the pinset meanwhile, directly or on other peers.
 */
export interface Hold {
  /** The log index of the latest unpin. */
  readonly index: number
  /** The IDs of the operations that can be undone. There are several if several parties had pinned the CID. */
  readonly operations: readonly string[]
  /** One of them has removed an account's request, so the administrator may have the CID pinned all along. */
  readonly isForRequest: boolean
  /**
   * When the grace period ends, in Unix milliseconds. 0 for a shard that has no grace period of its own. Such a shard
   * is kept only because it may belong to a root that is still in its grace period.
   */
  readonly until: number
  readonly type: Pin['type']
  readonly maxDepth: number
}

export const isHoldOf = ({ operations }: Hold, { change, operation }: StoredEntry): boolean =>
  change === 'unpin' && operations.includes(operation.id)

const RANGE = { gt: Buffer.from('h'), lt: Buffer.from('i') }
const CHUNK = 500

const keyOf = (cid: CidText): Uint8Array => Buffer.from(`h${cid}`, 'latin1')

const encode = ({ index, operations, until, maxDepth, type, isForRequest }: Hold): Uint8Array =>
  Buffer.from(`${index} ${operations.join()} ${until} ${maxDepth} ${type} ${Number(isForRequest)}`)

function decode(value: Uint8Array): Hold {
  const [index, operations = '', until, maxDepth, code, isForRequest] = bufferOf(value).toString('latin1').split(' ')
  const type = Object.values(PinType).find((known) => known === Number(code)) ?? PinType.data
  return {
    index: Number(index),
    operations: operations.split(','),
    isForRequest: isForRequest === '1',
    until: Number(until),
    maxDepth: Number(maxDepth),
    type,
  }
}

/**
 * The unpinned CIDs that IPFS keeps for a grace period, so that the unpin can be undone. `History` writes changes to
 * this set in the same batch as its entries.
 */
export class Holds {
  readonly #level: Level
  /**
   * A superset of the CIDs that are in their grace period. Checking this set first avoids a database lookup for most
   * pins.
   */
  readonly #known = new CidSet()
  /** The roots of sharded content that are in their grace period, with the log index of their unpin. */
  readonly #roots = new Map<CidText, number>()
  /** Changes that are not on disk yet. An undefined value deletes the CID's entry. */
  readonly #unwritten = new Map<CidText, Hold | undefined>()

  private constructor(level: Level) {
    this.#level = level
  }

  static async open(level: Level): Promise<Holds> {
    const holds = new Holds(level)
    for await (const chunk of holds.list()) for (const [cid, hold] of chunk) holds.#track(cid, hold)
    return holds
  }

  get hasUnwritten(): boolean {
    return this.#unwritten.size > 0
  }

  get(cid: CidText): Hold | undefined {
    if (this.#known.size === 0 || !this.#known.has(cid)) return undefined
    if (this.#unwritten.has(cid)) return this.#unwritten.get(cid)
    const value = this.#level.getSync(keyOf(cid))
    return value && decode(value)
  }

  set(cid: CidText, hold: Hold): void {
    this.#track(cid, hold)
    this.#unwritten.set(cid, hold)
  }

  /** Starts a grace period. If the CID has one, the result keeps as much as either does, and for as long. */
  add(cid: CidText, hold: Hold): void {
    const other = this.get(cid) ?? hold
    this.set(cid, {
      ...(hold.index >= other.index ? hold : other),
      operations: [...new Set([...other.operations, ...hold.operations])],
      isForRequest: hold.isForRequest || other.isForRequest,
      until: Math.max(hold.until, other.until),
      maxDepth: hold.maxDepth === 0 ? other.maxDepth : hold.maxDepth,
    })
  }

  /**
   * Whether this shard may belong to a root that is still in its grace period. Any root that was unpinned before the
   * shard may own it, because a shared shard stays pinned until the last root that needs it is unpinned.
   */
  mayBeShared(hold: Pick<Hold, 'type' | 'index'>): boolean {
    return isPart(hold) && this.#roots.values().some((index) => index < hold.index)
  }

  #track(cid: CidText, { type, index }: Hold): void {
    this.#known.add(cid)
    if (type === PinType.meta) this.#roots.set(cid, index)
  }

  /**
   * Ends a CID's grace period, unless the period was started by a log entry after `index`. Returns whether it ended the
   * period.
   */
  end(cid: CidText, index: number): boolean {
    const hold = this.get(cid)
    if (hold === undefined || hold.index > index) return false
    this.#roots.delete(cid)
    this.#unwritten.set(cid, undefined)
    return true
  }

  /** Adds the buffered changes to a batch. Call the returned function once the batch is written. */
  writeTo(batch: ReturnType<Level['batch']>): () => void {
    const changes = [...this.#unwritten]
    for (const [cid, hold] of changes) {
      if (hold === undefined) batch.del(keyOf(cid))
      else batch.put(keyOf(cid), encode(hold))
    }
    return () => {
      for (const [cid, hold] of changes) if (this.#unwritten.get(cid) === hold) this.#unwritten.delete(cid)
    }
  }

  /** Lists the CIDs in their grace period as stored on disk, excluding buffered changes. */
  async *list({ signal }: AbortOptions = {}): AsyncGenerator<readonly (readonly [CidText, Hold])[]> {
    await using iterator = this.#level.iterator(RANGE)
    for (let chunk = await iterator.nextv(CHUNK); chunk.length > 0; chunk = await iterator.nextv(CHUNK)) {
      signal?.throwIfAborted()
      yield chunk.map(([key, value]) => [bufferOf(key).toString('latin1', 1), decode(value)] as const)
    }
  }
}
