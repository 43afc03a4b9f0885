import type { CidText } from '@cluster/interface'
import { fingerprintOf, releasePages, withOwnPages } from '@cluster/pinset'
import {
  isSameShape,
  NO_ACCOUNT,
  newOperation,
  type Operation,
  PLAIN_SHAPE,
  type Shape,
  type Target,
} from './operation.ts'

const KINDS: readonly Target['kind'][] = ['pin', 'protect', 'unpin', 'remote']
/**
 * Field offsets within a record. `before` is the position of the previous record in the same hash bucket, `next` that
 * of the account's next record, and `number` is a sequence number within the account, modulo 2^32. A record ends with
 * the CID, the `shape` of a pin and the account.
 */
const AT = {
  before: 0,
  next: 6,
  number: 12,
  createdAt: 16,
  since: 24,
  queuedAt: 32,
  cidBytes: 40,
  shapeBytes: 42,
  accountBytes: 44,
  kind: 45,
  flags: 46,
  isDeleted: 47,
  cid: 48,
} as const
const FLAG = { priority: 1, isBulk: 2 } as const
const POSITION_BYTES = 6
const ACCOUNT_BYTES_MAX = 255
/** Maximum size of a record in bytes. A new page is started when the current one has less room than this. */
const RECORD_MAX = 4096
const PAGE_BYTES = 1024 * 1024
/** The number of hash buckets for lookups by CID. With a million records, a lookup reads four records on average. */
const BUCKETS = 2 ** 18
/**
 * A deleted record takes up space until it reaches the head of the queue. `push` refuses new records once the deleted
 * records outnumber the live ones by more than this.
 */
const DELETED_MAX = 10_000

/** The linked list of one account's records. The record at `first` is never a deleted one. */
interface Chain {
  first: number
  last: number
  size: number
  pushed: number
}

/**
 * Pin and unpin operations that have never been attempted, packed into buffers as binary records, with a FIFO order for
 * each account. A record takes 110 bytes, whereas an operation object takes 500, and a million objects make every V8
 * garbage collection slow.
 *
 * A record's position is a byte offset across all pages. Positions only grow, so any position before the head is stale.
 */
export class Backlog {
  readonly #pages = new Map<number, Buffer<ArrayBuffer>>()
  /** The position of the newest record in each bucket. */
  #buckets: Float64Array<ArrayBuffer> | undefined
  /**
   * The position of the oldest record. Positions start above 0, so that an empty hash bucket, which contains 0, looks
   * like a bucket whose records have all left the queue.
   */
  #head = PAGE_BYTES
  #tail = PAGE_BYTES
  readonly #chains = new Map<string, Chain>()
  #size = 0
  #deleted = 0

  get size(): number {
    return this.#size
  }

  /** The accounts that have operations in the backlog. */
  get accounts(): Iterable<string> {
    return this.#chains.keys()
  }

  sizeOf(account: string): number {
    return this.#chains.get(account)?.size ?? 0
  }

  /**
   * Appends an operation, whose CID must not be in the backlog yet. Returns false if the operation is too large for a
   * record, or if the backlog has too many deleted records.
   */
  push({ cid, target, priority, state }: Operation): boolean {
    if (state.phase !== 'queued') return false
    const { kind, account, createdAt } = target
    const shape = kind === 'pin' ? packShape(target.shape) : ''
    const [cidBytes, shapeBytes, accountBytes] = [
      Buffer.byteLength(cid),
      Buffer.byteLength(shape),
      Buffer.byteLength(account),
    ]
    if (AT.cid + cidBytes + shapeBytes + accountBytes > RECORD_MAX || accountBytes > ACCOUNT_BYTES_MAX) return false
    if (this.#deleted > this.#size + DELETED_MAX) return false
    const position = this.#tail
    const at = position % PAGE_BYTES
    if (at === 0) this.#pages.set(position / PAGE_BYTES, Buffer.from(withOwnPages(PAGE_BYTES), 0, PAGE_BYTES))
    this.#buckets ??= new Float64Array(withOwnPages(BUCKETS * Float64Array.BYTES_PER_ELEMENT), 0, BUCKETS)
    const page = this.#pageOf(position)
    const bucket = bucketOf(cid)
    page.writeUIntLE(this.#buckets[bucket] ?? 0, at + AT.before, POSITION_BYTES)
    page.writeDoubleLE(createdAt, at + AT.createdAt)
    page.writeDoubleLE(state.since, at + AT.since)
    page.writeDoubleLE(state.queuedAt, at + AT.queuedAt)
    page.writeUInt32LE(this.#link(account, position) >>> 0, at + AT.number)
    page.writeUInt16LE(cidBytes, at + AT.cidBytes)
    page.writeUInt16LE(shapeBytes, at + AT.shapeBytes)
    page[at + AT.accountBytes] = accountBytes
    page[at + AT.kind] = KINDS.indexOf(kind)
    page[at + AT.flags] = (priority ? FLAG.priority : 0) | (target.isBulk ? FLAG.isBulk : 0)
    page.write(cid + shape + account, at + AT.cid)
    this.#buckets[bucket] = position
    this.#tail = this.#after(position)
    this.#size++
    return true
  }

  /** Returns a copy of the CID's operation, decoded from its record. */
  get(cid: CidText): Operation | undefined {
    const position = this.#find(cid)
    return position === undefined ? undefined : this.#read(position)
  }

  /** Updates `createdAt` of the CID's operation, which keeps its position in the queue. */
  setCreatedAt(cid: CidText, createdAt: number): void {
    const position = this.#find(cid)
    if (position !== undefined) this.#pageOf(position).writeDoubleLE(createdAt, (position % PAGE_BYTES) + AT.createdAt)
  }

  delete(cid: CidText): boolean {
    const position = this.#find(cid)
    if (position === undefined) return false
    this.#remove(position, this.#accountAt(position))
    return true
  }

  /** Removes and returns the account's oldest operation. */
  shift(account: string): Operation | undefined {
    const chain = this.#chains.get(account)
    if (chain === undefined) return undefined
    const operation = this.#read(chain.first)
    this.#remove(chain.first, account)
    return operation
  }

  /**
   * How many operations of the same account are ahead of the CID's operation. This is an upper bound, since deleted
   * operations may be counted.
   */
  positionOf(cid: CidText): number | undefined {
    const position = this.#find(cid)
    if (position === undefined) return undefined
    const { first, size } = this.#chainOf(this.#accountAt(position))
    const numberAt = (at: number) => this.#pageOf(at).readUInt32LE((at % PAGE_BYTES) + AT.number)
    return Math.min((numberAt(position) - numberAt(first)) >>> 0, size - 1)
  }

  /** Yields a copy of each operation, oldest first. The backlog may change during the iteration. */
  *[Symbol.iterator](): Generator<Operation> {
    let position = this.#head
    while (position < this.#tail) {
      const next = this.#after(position)
      if (!this.#isDeleted(position)) yield this.#read(position)
      position = Math.max(next, this.#head)
    }
  }

  /** Appends a record to its account's list, and returns its sequence number. */
  #link(account: string, position: number): number {
    const chain = this.#chains.get(account)
    if (chain === undefined) {
      this.#chains.set(account, { first: position, last: position, size: 1, pushed: 1 })
      return 0
    }
    this.#pageOf(chain.last).writeUIntLE(position, (chain.last % PAGE_BYTES) + AT.next, POSITION_BYTES)
    chain.last = position
    chain.size++
    return chain.pushed++
  }

  #remove(position: number, account: string): void {
    const chain = this.#chainOf(account)
    this.#pageOf(position)[(position % PAGE_BYTES) + AT.isDeleted] = 1
    this.#deleted++
    if (--chain.size === 0) this.#chains.delete(account)
    else while (this.#isDeleted(chain.first)) chain.first = this.#follow(chain.first, AT.next)
    if (--this.#size === 0) this.#clear()
    else for (; this.#isDeleted(this.#head); this.#deleted--) this.#dropHead()
  }

  #chainOf(account: string): Chain {
    const chain = this.#chains.get(account)
    if (chain === undefined) throw new RangeError(`the backlog has no operation of account "${account}"`)
    return chain
  }

  #follow(position: number, link: typeof AT.before | typeof AT.next): number {
    return this.#pageOf(position).readUIntLE((position % PAGE_BYTES) + link, POSITION_BYTES)
  }

  #find(cid: CidText): number | undefined {
    let position = this.#buckets?.[bucketOf(cid)] ?? 0
    while (position >= this.#head) {
      // A bucket's records are chained from newest to oldest. Stop at the first match, since all older records of this
      // CID are deleted.
      if (this.#cidAt(position) === cid) return this.#isDeleted(position) ? undefined : position
      position = this.#follow(position, AT.before)
    }
    return undefined
  }

  #read(position: number): Operation {
    const [page, at] = [this.#pageOf(position), position % PAGE_BYTES]
    const shapeAt = at + AT.cid + page.readUInt16LE(at + AT.cidBytes)
    const shape = page.toString('utf8', shapeAt, shapeAt + page.readUInt16LE(at + AT.shapeBytes))
    const time = (field: number) => page.readDoubleLE(at + field)
    const kind = KINDS[page.readUInt8(at + AT.kind)] ?? 'pin'
    const [account, createdAt] = [this.#accountAt(position), time(AT.createdAt)]
    const flags = page.readUInt8(at + AT.flags)
    const isBulk = (flags & FLAG.isBulk) !== 0
    const target: Target =
      kind === 'pin'
        ? { kind, account, createdAt, isBulk, shape: unpackShape(shape), allocations: [] }
        : { kind, account, createdAt, isBulk }
    const operation = newOperation(this.#cidAt(position), target, time(AT.since), time(AT.queuedAt))
    return { ...operation, priority: (flags & FLAG.priority) !== 0 }
  }

  #cidAt(position: number): CidText {
    const [page, at] = [this.#pageOf(position), position % PAGE_BYTES]
    return page.toString('utf8', at + AT.cid, at + AT.cid + page.readUInt16LE(at + AT.cidBytes))
  }

  #accountAt(position: number): string {
    const [page, at] = [this.#pageOf(position), position % PAGE_BYTES]
    const [bytes, end] = [page.readUInt8(at + AT.accountBytes), endOf(page, at)]
    return bytes === 0 ? NO_ACCOUNT : page.toString('utf8', end - bytes, end)
  }

  #isDeleted(position: number): boolean {
    return this.#pageOf(position)[(position % PAGE_BYTES) + AT.isDeleted] === 1
  }

  /** The position of the next record. */
  #after(position: number): number {
    const [page, at] = [this.#pageOf(position), position % PAGE_BYTES]
    const end = endOf(page, at)
    return position - at + (end + RECORD_MAX > PAGE_BYTES ? PAGE_BYTES : end)
  }

  #pageOf(position: number): Buffer<ArrayBuffer> {
    const page = this.#pages.get(Math.floor(position / PAGE_BYTES))
    if (page === undefined) throw new RangeError(`the backlog has no position ${position}`)
    return page
  }

  #dropHead(): void {
    const page = this.#pageOf(this.#head)
    this.#head = this.#after(this.#head)
    if (this.#head % PAGE_BYTES !== 0) return
    this.#pages.delete(this.#head / PAGE_BYTES - 1)
    releasePages(page.buffer)
  }

  #clear(): void {
    for (const { buffer } of this.#pages.values()) releasePages(buffer)
    if (this.#buckets !== undefined) releasePages(this.#buckets.buffer)
    this.#pages.clear()
    this.#buckets = undefined
    this.#tail = Math.ceil(this.#tail / PAGE_BYTES) * PAGE_BYTES
    this.#head = this.#tail
    this.#deleted = 0
  }
}

type PackedShape = [maxDepth: number, needsRoot: boolean, pinUpdate: CidText | null, ...origins: Shape['origins']]

/** Encodes a shape for a record. The plain one takes no space. */
function packShape(shape: Shape): string {
  if (isSameShape(shape, PLAIN_SHAPE)) return ''
  const packed: PackedShape = [shape.maxDepth, shape.needsRoot, shape.pinUpdate ?? null, ...shape.origins]
  return JSON.stringify(packed)
}

function unpackShape(text: string): Shape {
  if (text === '') return PLAIN_SHAPE
  const [maxDepth, needsRoot, pinUpdate, ...origins] = JSON.parse(text) as PackedShape
  return { maxDepth, needsRoot, pinUpdate: pinUpdate ?? undefined, origins }
}

const endOf = (page: Buffer, at: number): number =>
  at +
  AT.cid +
  page.readUInt16LE(at + AT.cidBytes) +
  page.readUInt16LE(at + AT.shapeBytes) +
  page.readUInt8(at + AT.accountBytes)

const bucketOf = (cid: CidText): number => (fingerprintOf(cid)[0] ?? 0) % BUCKETS
