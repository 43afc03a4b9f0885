import type { Block, CidText } from '@cluster/interface'
import { isLeaseNode } from './catalog.ts'
import { DAG_BYTES_MAX, type Dag } from './dag.ts'

/**
 * The simulation assumes that content fits on a disk if this fraction of the disk stays free afterwards. The fraction
 * is larger than the allocator's own safety margin.
 */
const MARGIN = 0.15

export interface IpfsSpec {
  readonly capacity: number
  readonly msPerBlock: number
  /**
   * Whether IPFS reports the disk's free space to the cluster peer. If not, the peer knows only the configured storage
   * limit, which is larger than the disk.
   */
  readonly isDiskVisible: boolean
  readonly pinsHoldUpGc: boolean
  /** The peer relies on such a node never to collect garbage unasked. */
  readonly isEmbedded?: boolean
  /** The node collects garbage by itself at the worst moment, which random collections rarely hit. */
  readonly collectsAfterUnpin?: boolean
}

/** A lease node is as large as a simulated chunk, but negligible beside a real one. */
const sizeOf = (data: Uint8Array | undefined): number => (data === undefined || isLeaseNode(data) ? 0 : data.length)

/** The repository of an IPFS daemon. It outlives the processes of the cluster peer. */
export class IpfsNode {
  readonly spec: IpfsSpec
  readonly blocks = new Map<CidText, Uint8Array>()
  readonly corrupt = new Set<CidText>()
  /** The pins, each with its creation time. */
  readonly pins = new Map<CidText, number>()
  /** The depths of the pins. */
  readonly depths = new Map<CidText, number>()
  /** The pinned lease nodes. They are not among `pins`, which are replicas. */
  readonly leases = new Set<CidText>()
  /** For each damaged pin, the time at which the cluster peer first read one of its bad blocks. */
  readonly detectedAt = new Map<CidText, number>()
  /** For each pin that was lost when the disk was wiped, the time of the loss. */
  readonly lostAt = new Map<CidText, number>()
  /** For each CID that was unpinned, the last time that this happened. */
  readonly unpinnedAt = new Map<CidText, number>()
  /** Bytes that other programs use on the same disk. */
  #foreignBytes = 0
  usedBytes = 0
  isUp = true
  /** Blocks can be neither written nor deleted. The pin list is on another disk, and stays writable. */
  isReadOnly = false
  /** When the latest outage began. */
  downSince = Number.NEGATIVE_INFINITY
  /** The least free space that there has ever been. */
  #leastFreeBytes = Number.POSITIVE_INFINITY
  /**
   * The number of IPFS outages so far. A request compares this counter before and after waiting, to detect an outage
   * that started and ended in between.
   */
  outages = 0

  constructor(spec: IpfsSpec) {
    this.spec = spec
  }

  get freeBytes(): number {
    return Math.max(0, this.spec.capacity - this.usedBytes - this.#foreignBytes)
  }

  hasRoomFor(bytes: number): boolean {
    return !this.isReadOnly && this.freeBytes >= bytes + MARGIN * this.spec.capacity
  }

  /** Whether some content may ever have failed to fit, so that the peer may collect garbage by itself. */
  get hasBeenFull(): boolean {
    return this.#leastFreeBytes < DAG_BYTES_MAX + MARGIN * this.spec.capacity
  }

  /** Lets another program take space, or release it if `bytes` is negative. */
  occupy(bytes: number): void {
    this.#foreignBytes += bytes
    this.#leastFreeBytes = Math.min(this.#leastFreeBytes, this.freeBytes)
  }

  isIntact(cid: CidText): boolean {
    return this.blocks.has(cid) && !this.corrupt.has(cid)
  }

  /** Whether the node has a complete, intact and pinned replica. */
  holds({ cid, blocks }: Pick<Dag, 'cid' | 'blocks'>): boolean {
    return this.pins.has(cid) && blocks.every((block) => this.isIntact(block.cid))
  }

  /** Whether the node has the root of a DAG, but not all of its other blocks, and has not pinned it. */
  hasPartOf({ cid, blocks }: Dag): boolean {
    return !this.pins.has(cid) && this.isIntact(cid) && !blocks.every((block) => this.isIntact(block.cid))
  }

  /** Whether no path from the root to a leaf can be read, so that any sample of the DAG would show the loss. */
  hasLost({ cid, blocks }: Dag): boolean {
    return !this.isIntact(cid) || (blocks.length > 1 && !blocks.slice(1).some((block) => this.isIntact(block.cid)))
  }

  hasPinnedSince(cid: CidText, time: number): boolean {
    return this.pins.has(cid) || [this.unpinnedAt, this.lostAt].some((ends) => (ends.get(cid) ?? -Infinity) >= time)
  }

  /**
   * Stores a block, and returns false if the disk is full. Like Kubo, it never overwrites a block, even a corrupt one.
   */
  store({ cid, data }: Block): boolean {
    if (this.blocks.has(cid)) return true
    if (sizeOf(data) > this.freeBytes) return false
    this.blocks.set(cid, data)
    this.usedBytes += sizeOf(data)
    this.occupy(0)
    return true
  }

  remove(cid: CidText): void {
    this.usedBytes -= sizeOf(this.blocks.get(cid))
    this.blocks.delete(cid)
    this.corrupt.delete(cid)
  }

  wipe(now: number): void {
    for (const cid of this.pins.keys()) this.lostAt.set(cid, now)
    for (const map of [this.blocks, this.corrupt, this.pins, this.leases, this.detectedAt]) map.clear()
    this.usedBytes = 0
  }
}
