import type { CidText } from '@cluster/interface'
import { printOf } from '../cid-print.ts'
import { giveBack, withOwnPages } from '../own-pages.ts'
import { newOperation, type Operation, type OperationKind } from './operation.ts'

const KINDS: readonly OperationKind[] = ['pin', 'unpin', 'remote']
/**
 * Where the fields of a record begin. `before` is the place of the last record of the same bucket, and `number` counts all
 * records so far. The shape follows the CID.
 */
const AT = {
  before: 0,
  createdAt: 8,
  changedAt: 16,
  queuedAt: 24,
  number: 32,
  cidBytes: 40,
  shapeBytes: 42,
  kind: 44,
  priority: 45,
  isDeleted: 46,
  cid: 47,
} as const
/** A record begins only where the longest one still fits into the page. */
const RECORD_MAX = 4096
const PAGE_BYTES = 1024 * 1024
/** With a million records a lookup reads four of them. */
const BUCKETS = 2 ** 18
/** Deleted records keep their room until their turn comes. There may be so many more of them than of the others. */
const DELETED_MAX = 10_000

/**
 * Operations that were never tried, first in, first out, as records in buffers. A record has 110 bytes. As an object an
 * operation takes 500, and a million of them make each of V8's searches for garbage long.
 *
 * The place of a record counts bytes through all pages. Places only grow, so one before the head is known to be gone.
 */
export class Backlog {
  readonly #pages = new Map<number, Buffer<ArrayBuffer>>()
  /** The place of the newest record of each bucket. */
  #buckets: Float64Array<ArrayBuffer> | undefined
  /** An empty bucket has the place 0, which is before the first head. */
  #head = PAGE_BYTES
  #tail = PAGE_BYTES
  #pushed = 0
  #size = 0
  #deleted = 0

  get size(): number {
    return this.#size
  }

  /** Adds a new operation whose CID is not here. False if it is too long for a record, or too many records are deleted. */
  push({ cid, shape, kind, priority, createdAt, changedAt, queuedAt }: Operation): boolean {
    const [cidBytes, shapeBytes] = [Buffer.byteLength(cid), Buffer.byteLength(shape)]
    if (AT.cid + cidBytes + shapeBytes > RECORD_MAX || this.#deleted > this.#size + DELETED_MAX) return false
    const place = this.#tail
    const at = place % PAGE_BYTES
    if (at === 0) this.#pages.set(place / PAGE_BYTES, Buffer.from(withOwnPages(PAGE_BYTES), 0, PAGE_BYTES))
    this.#buckets ??= new Float64Array(withOwnPages(BUCKETS * Float64Array.BYTES_PER_ELEMENT), 0, BUCKETS)
    const page = this.#pageOf(place)
    const bucket = bucketOf(cid)
    page.writeDoubleLE(this.#buckets[bucket] ?? 0, at + AT.before)
    page.writeDoubleLE(createdAt, at + AT.createdAt)
    page.writeDoubleLE(changedAt, at + AT.changedAt)
    page.writeDoubleLE(queuedAt, at + AT.queuedAt)
    page.writeDoubleLE(this.#pushed++, at + AT.number)
    page.writeUInt16LE(cidBytes, at + AT.cidBytes)
    page.writeUInt16LE(shapeBytes, at + AT.shapeBytes)
    page[at + AT.kind] = KINDS.indexOf(kind)
    page[at + AT.priority] = Number(priority)
    page.write(cid + shape, at + AT.cid)
    this.#buckets[bucket] = place
    this.#tail = this.#after(place)
    this.#size++
    return true
  }

  /** Gives a copy. */
  get(cid: CidText): Operation | undefined {
    const place = this.#find(cid)
    return place === undefined ? undefined : this.#read(place)
  }

  /** The operation keeps its place. */
  setCreatedAt(cid: CidText, createdAt: number): void {
    const place = this.#find(cid)
    if (place !== undefined) this.#pageOf(place).writeDoubleLE(createdAt, (place % PAGE_BYTES) + AT.createdAt)
  }

  delete(cid: CidText): boolean {
    const place = this.#find(cid)
    if (place === undefined) return false
    this.#pageOf(place)[(place % PAGE_BYTES) + AT.isDeleted] = 1
    this.#deleted++
    if (--this.#size === 0) this.#clear()
    return true
  }

  shift(): Operation | undefined {
    if (this.#size === 0) return undefined
    for (; this.#isDeleted(this.#head); this.#deleted--) this.#dropHead()
    const operation = this.#read(this.#head)
    this.#dropHead()
    if (--this.#size === 0) this.#clear()
    return operation
  }

  /** How many operations are before this one at most: deleted ones among them still count. */
  positionOf(cid: CidText): number | undefined {
    const place = this.#find(cid)
    if (place === undefined) return undefined
    const first = this.#pushed - this.#size - this.#deleted
    return Math.min(this.#pageOf(place).readDoubleLE((place % PAGE_BYTES) + AT.number) - first, this.#size - 1)
  }

  /** Gives copies. The backlog may change between two of them. */
  *[Symbol.iterator](): Generator<Operation> {
    let place = this.#head
    while (place < this.#tail) {
      const next = this.#after(place)
      if (!this.#isDeleted(place)) yield this.#read(place)
      place = Math.max(next, this.#head)
    }
  }

  #find(cid: CidText): number | undefined {
    let place = this.#buckets?.[bucketOf(cid)] ?? 0
    while (place >= this.#head) {
      // The search goes from new to old records. All older records of this CID are deleted, so it ends at the first match.
      if (this.#cidAt(place) === cid) return this.#isDeleted(place) ? undefined : place
      place = this.#pageOf(place).readDoubleLE((place % PAGE_BYTES) + AT.before)
    }
    return undefined
  }

  #read(place: number): Operation {
    const [page, at] = [this.#pageOf(place), place % PAGE_BYTES]
    const shapeAt = at + AT.cid + page.readUInt16LE(at + AT.cidBytes)
    const operation = newOperation(
      KINDS[page.readUInt8(at + AT.kind)] ?? 'pin',
      this.#cidAt(place),
      page.toString('utf8', shapeAt, shapeAt + page.readUInt16LE(at + AT.shapeBytes)),
      page.readDoubleLE(at + AT.createdAt),
      page.readDoubleLE(at + AT.changedAt),
    )
    return { ...operation, queuedAt: page.readDoubleLE(at + AT.queuedAt), priority: page[at + AT.priority] === 1 }
  }

  #cidAt(place: number): CidText {
    const [page, at] = [this.#pageOf(place), place % PAGE_BYTES]
    return page.toString('utf8', at + AT.cid, at + AT.cid + page.readUInt16LE(at + AT.cidBytes))
  }

  #isDeleted(place: number): boolean {
    return this.#pageOf(place)[(place % PAGE_BYTES) + AT.isDeleted] === 1
  }

  /** The place of the next record. */
  #after(place: number): number {
    const [page, at] = [this.#pageOf(place), place % PAGE_BYTES]
    const end = at + AT.cid + page.readUInt16LE(at + AT.cidBytes) + page.readUInt16LE(at + AT.shapeBytes)
    return place - at + (end + RECORD_MAX > PAGE_BYTES ? PAGE_BYTES : end)
  }

  #pageOf(place: number): Buffer<ArrayBuffer> {
    const page = this.#pages.get(Math.floor(place / PAGE_BYTES))
    if (page === undefined) throw new RangeError(`the backlog has no place ${place}`)
    return page
  }

  #dropHead(): void {
    const page = this.#pageOf(this.#head)
    this.#head = this.#after(this.#head)
    if (this.#head % PAGE_BYTES !== 0) return
    this.#pages.delete(this.#head / PAGE_BYTES - 1)
    giveBack(page.buffer)
  }

  #clear(): void {
    for (const { buffer } of this.#pages.values()) giveBack(buffer)
    if (this.#buckets !== undefined) giveBack(this.#buckets.buffer)
    this.#pages.clear()
    this.#buckets = undefined
    this.#tail = Math.ceil(this.#tail / PAGE_BYTES) * PAGE_BYTES
    this.#head = this.#tail
    this.#deleted = 0
  }
}

const bucketOf = (cid: CidText): number => (printOf(cid)[0] ?? 0) % BUCKETS
