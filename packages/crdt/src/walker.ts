import type { Clock, Logger, Timer } from '@cluster/interface'
import { Deadline, pause } from '@cluster/runtime'
import type { Dag } from './dag.ts'
import type { NodeId } from './merge.ts'
import type { CrdtTransport } from './transport.ts'
import { cidOfNode, type DagNode, decodeNode, idOfBytes } from './wire.ts'

/** Links and announced heads have separate limits, so that unreachable heads cannot hold up a sync. */
const LINK_FETCHES_MAX = 64
const HEAD_FETCHES_MAX = 64
const ANNOUNCED_MAX = 1_024
/** After this long, a link lets others have their turn, and a head is dropped until it is announced again. */
const FETCH_TIMEOUT_MS = 60_000
const RETRY_MS = 1_000
/** An announced head that nobody delivers within this time no longer counts as outstanding. */
const HEAD_GRACE_MS = 5_000
/**
 * Under steady writes, some head is always on its way. So of an unbroken series of heads, only those that are announced
 * within this time must be merged for the replica to be synced.
 */
const SERIES_MS = 1_000
/** While further links are being fetched, nodes are collected for this long, so that many share an fsync. */
const LINGER_MS = 50
/**
 * No further links are fetched while nodes of this size are on their way, or wait to be merged. Decoded, they take
 * several times as much.
 */
const UNMERGED_BYTES_MAX = 2 * 2 ** 20

export interface WalkerDeps {
  readonly dag: Pick<Dag, 'has' | 'missing'>
  readonly transport: Pick<CrdtTransport, 'fetch'>
  /** Called when a node has arrived, or a head has ceased to be outstanding. */
  readonly onProgress: () => void
  readonly clock: Clock
  readonly logger: Logger
}

/** Fetches announced heads and everything below them. Each node is fetched independently of all others. */
export class Walker {
  readonly #deps: WalkerDeps
  readonly #queued = new Set<NodeId>()
  readonly #links = new Map<NodeId, AbortController>()
  readonly #announced: { readonly id: NodeId; readonly isAwaited: boolean }[] = []
  /** The fetches of heads, oldest first. As many again as are outstanding may go on after their grace period. */
  readonly #heads = new Map<NodeId, AbortController>()
  readonly #outstanding = new Set<NodeId>()
  readonly #unmerged = new Map<NodeId, DagNode>()
  /** The outstanding or unmerged heads that keep the replica from being synced. */
  readonly #awaited = new Set<NodeId>()
  #lingering: Timer | undefined
  #seriesSince = 0
  #unmergedBytes = 0
  /** The size to expect of a node that is on its way: that of the largest recent one. */
  #expectedBytes = 0
  #isStopped = false

  constructor(deps: WalkerDeps) {
    this.#deps = deps
  }

  /** Whether there are recently announced heads to fetch or merge. The store lists the other missing nodes. */
  get isBusy(): boolean {
    return this.#awaited.size > 0 || this.#announced.some(({ isAwaited }) => isAwaited)
  }

  /** Fetches the nodes that the store lists as missing. */
  resume(): void {
    this.#follow(this.#deps.dag.missing)
  }

  fetchHeads(ids: readonly NodeId[]): void {
    const now = this.#deps.clock.monotonic()
    if (this.#outstanding.size === 0 && this.#unmerged.size === 0) this.#seriesSince = now
    const isAwaited = now - this.#seriesSince < SERIES_MS
    for (const id of ids) if (!this.#isKnown(id)) this.#announced.push({ id, isAwaited })
    this.#announced.splice(0, this.#announced.length - ANNOUNCED_MAX)
    this.#startHeads()
  }

  /** The oldest fetched nodes that are due: at least one if there is any, and otherwise up to `bytesMax`. */
  unmerged(bytesMax: number): readonly DagNode[] {
    const nodes: DagNode[] = []
    if (this.#lingering !== undefined && this.#links.size > 0) return nodes
    let bytes = 0
    for (const node of this.#unmerged.values()) {
      bytes += node.bytes.length
      if (bytes > bytesMax && nodes.length > 0) break
      nodes.push(node)
    }
    return nodes
  }

  merged(nodes: readonly DagNode[]): void {
    for (const { id, bytes, links } of nodes) {
      this.#unmerged.delete(id)
      this.#awaited.delete(id)
      this.#unmergedBytes -= bytes.length
      // A link was skipped if it was being fetched as a head, and that fetch may have been dropped since.
      this.#follow(links.filter((link) => this.#deps.dag.missing.has(link)))
    }
  }

  stop(): void {
    this.#isStopped = true
    this.#lingering?.cancel()
    for (const control of [...this.#links.values(), ...this.#heads.values()]) control.abort()
  }

  #isKnown(id: NodeId): boolean {
    return (
      this.#unmerged.has(id) ||
      this.#links.has(id) ||
      this.#heads.has(id) ||
      this.#queued.has(id) ||
      this.#deps.dag.has(id)
    )
  }

  /** Starts with the latest heads, which usually link the earlier ones. */
  #startHeads(): void {
    while (!this.#isStopped && this.#outstanding.size < HEAD_FETCHES_MAX) {
      const head = this.#announced.pop()
      if (head === undefined) return
      const { id, isAwaited } = head
      if (this.#isKnown(id)) continue
      if (this.#heads.size >= 2 * HEAD_FETCHES_MAX) this.#dropOldestHead()
      this.#outstanding.add(id)
      if (isAwaited) this.#awaited.add(id)
      const expire = () => {
        grace.cancel()
        if (!this.#outstanding.delete(id)) return
        if (!this.#unmerged.has(id)) this.#awaited.delete(id)
        this.#startHeads()
        this.#deps.onProgress()
      }
      const grace = this.#deps.clock.schedule(HEAD_GRACE_MS, expire)
      void this.#fetch(id, this.#heads).finally(expire)
    }
  }

  #dropOldestHead(): void {
    for (const [id, control] of this.#heads.entries().take(1)) {
      this.#heads.delete(id)
      control.abort()
    }
  }

  #follow(links: Iterable<NodeId>): void {
    if (this.#isStopped) return
    for (const id of links) if (!this.#isKnown(id)) this.#queued.add(id)
    for (const id of this.#queued) {
      const bytes = this.#unmergedBytes + this.#links.size * this.#expectedBytes
      if (this.#links.size >= LINK_FETCHES_MAX || bytes >= UNMERGED_BYTES_MAX) break
      this.#queued.delete(id)
      void this.#fetch(id, this.#links)
    }
  }

  async #fetch(id: NodeId, pool: Map<NodeId, AbortController>): Promise<void> {
    const { dag, onProgress } = this.#deps
    const control = new AbortController()
    pool.set(id, control)
    const node = await this.#download(id, control.signal)
    if (pool.get(id) === control) pool.delete(id)
    if (node === undefined) return this.#follow(dag.missing.has(id) ? [id] : [])
    if (this.#isStopped || this.#unmerged.has(id)) return
    this.#unmerged.set(id, node)
    this.#unmergedBytes += node.bytes.length
    this.#expectedBytes = Math.max(node.bytes.length, this.#expectedBytes / 2)
    this.#follow(node.links)
    if (this.#links.size === 0) return onProgress()
    const merge = () => {
      this.#lingering = undefined
      onProgress()
    }
    this.#lingering ??= this.#deps.clock.schedule(LINGER_MS, merge, { ref: true })
  }

  async #download(id: NodeId, signal: AbortSignal): Promise<DagNode | undefined> {
    const { transport, clock, logger } = this.#deps
    const cid = cidOfNode(id)
    using deadline = new Deadline(clock, FETCH_TIMEOUT_MS, { signal })
    let bytes: Uint8Array | undefined
    try {
      bytes = await transport.fetch(cid, deadline.signal)
      if (idOfBytes(bytes) !== id) throw new Error('the bytes do not match the CID')
      return decodeNode(bytes)
    } catch (err) {
      if (bytes === undefined) logger.debug('cannot fetch a crdt node', { cid: String(cid), err })
      else logger.error('a crdt node is invalid, and is not merged', { cid: String(cid), err })
    }
    // An abort only ends the pause early.
    await pause(clock, bytes === undefined ? RETRY_MS : FETCH_TIMEOUT_MS, signal).catch(() => undefined)
    return undefined
  }
}
