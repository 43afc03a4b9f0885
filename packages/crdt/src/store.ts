import { ClusterError, errorText } from '@cluster/interface'
import { flushDriveCache } from '@cluster/runtime/files'
import { Dag } from './dag.ts'
import { ElementSet, type Outcome } from './element-set.ts'
import { Journal } from './journal.ts'
import { type Batch, type Level, NOTHING } from './level.ts'
import { deltasByKey, emptyKeyDelta, isSameValue, type KeyDelta, type NodeId } from './merge.ts'
import {
  bytesOfPending,
  DELTA_BYTES,
  deltasOf,
  encodePending,
  type Pending,
  pendingKey,
  readPending,
} from './open-batch.ts'
import { skipTargets } from './skip-links.ts'
import { BROADCAST_HEADS_MAX, type DagNode, decodeNode, encodeNode, idOfBytes, ORIGIN_MARK } from './wire.ts'

const DIRTY = 'dirty'
const CORRECTIONS_MAX = 4_096
/** LevelDB does not sync its older log files, so a single unsynced write could leave a gap after a power failure. */
const SYNC: object = { sync: true }

/** Sets a key, or deletes it if `value` is undefined. */
export interface Write {
  readonly key: string
  readonly value: Uint8Array | undefined
  /** Up to 255 bytes that travel with the write, and appear in its `Change` on every replica. */
  readonly note?: string | undefined
  /**
   * Makes the write a move (docs/internals/crdt.md#moves), which needs a `value`. It is skipped unless the key has this value, and
   * loses against any other write that it has not seen.
   */
  readonly replaces?: Uint8Array | undefined
}

/** A key has a new value, or none. Changes are numbered without gaps, and differently on each replica. */
export interface Change extends Omit<Write, 'replaces'> {
  readonly sequence: number
}

export interface Committed {
  readonly nodes: readonly DagNode[]
  readonly changes: readonly Change[]
}

/**
 * The durable state of one replica (docs/internals/crdt.md#on-disk). Each method that changes it does so atomically, with a synced
 * write. Call those one at a time. After DISK_FAILED the store must be reopened.
 */
export class CrdtStore {
  readonly dag: Dag
  readonly #level: Level
  readonly #elements: ElementSet
  readonly #journal: Journal
  /** The open batch: acknowledged writes that are on disk, but in no node yet. */
  readonly #pending: Map<string, Pending>
  #pendingBytes = 0

  private constructor(level: Level, dag: Dag, elements: ElementSet, journal: Journal, pending: Map<string, Pending>) {
    this.dag = dag
    this.#level = level
    this.#elements = elements
    this.#journal = journal
    this.#pending = pending
    for (const [key, one] of pending) this.#pendingBytes += bytesOfPending(key, one)
  }

  /** The caller closes `level`. */
  static async open(level: Level): Promise<CrdtStore> {
    await level.open()
    const [dag, elements] = [await Dag.open(level), await ElementSet.open(level)]
    const store = new CrdtStore(level, dag, elements, await Journal.open(level), await readPending(level))
    if (dag.lacksOrigins) for await (const node of dag.search(ORIGIN_MARK)) await store.#mergeAgain(node)
    return store
  }

  /** The number of the latest change. */
  get sequence(): number {
    return this.#journal.sequence
  }

  get hasOpenBatch(): boolean {
    return this.#pending.size > 0
  }

  /** The keys that the open batch sets. */
  get batchedKeys(): readonly string[] {
    return [...this.#pending].flatMap(([key, { value }]) => (value === undefined ? [] : [key]))
  }

  /** Whether a repair has been requested. */
  get isMarkedDirty(): boolean {
    return this.#level.getSync(DIRTY) !== undefined
  }

  /**
   * Whether this replica should call `correct`. It waits for missing nodes, which may have the correction. One that has
   * never written may not be trusted, and leaves it to the others.
   */
  get isCorrectionDue(): boolean {
    return this.#elements.overridden.size > 0 && this.dag.missing.size === 0 && this.dag.state.lastIndexed > 0
  }

  get(key: string): Uint8Array | undefined {
    return this.#pending.get(key)?.value ?? this.#elements.winnerOf(key)?.value
  }

  /** Yields all keys with their values, in chunks. */
  async *entries(): AsyncGenerator<readonly (readonly [string, Uint8Array])[]> {
    const pending = new Map([...this.#pending].flatMap(([key, { value }]) => (value ? [[key, value] as const] : [])))
    for await (const found of this.#elements.winners()) yield found.filter(([key]) => !pending.has(key))
    yield [...pending]
  }

  /** Repeats the changes after `sequence`, each with the key's current value. Undefined if they are no longer kept. */
  async changesAfter(sequence: number): Promise<readonly Change[] | undefined> {
    const entries = await this.#journal.after(sequence)
    return entries?.map((entry, i) => ({ ...entry, value: this.get(entry.key), sequence: sequence + 1 + i }))
  }

  /** Merges the nodes of other replicas, in any order. */
  merge(fetched: readonly DagNode[]): Promise<Committed> {
    const nodes = [...new Map(fetched.map((node) => [node.id, node])).values()].filter(({ id }) => !this.dag.has(id))
    return this.#commit(nodes, { isOwn: false, staged: new Map(), sealed: new Map() })
  }

  /**
   * Adds local writes to the open batch. If that then has `batchSize` keys, 1 MiB or a move, it becomes one or more nodes.
   */
  async write(writes: readonly Write[], batchSize = 0): Promise<Committed> {
    // A move needs the ID of its origin, and `overwrittenBy` needs a node for the writes of either note.
    const needsNode = ({ key, note, replaces }: Write) =>
      this.#pending.has(key) && (replaces !== undefined || this.#pending.get(key)?.note !== note)
    if (writes.some(needsNode)) return joined(await this.write([]), await this.write(writes, batchSize))
    const staged = new Map<string, Pending>()
    for (const { key, value, note, replaces } of writes) {
      if (replaces !== undefined) {
        const winner = staged.has(key) ? undefined : this.#elements.winnerOf(key)
        if (winner !== undefined && isSameValue(winner.value, replaces))
          staged.set(key, { removed: [], value, note, origin: this.#elements.originFor(key, winner) })
        continue
      }
      const { removed = [] } = staged.get(key) ?? this.#pending.get(key) ?? {}
      const living = value === undefined ? await this.#elements.living(key) : []
      staged.set(key, { removed: [...new Set([...removed, ...living.map(({ id }) => id)])], value, note })
    }
    return this.#stage(staged, staged.values().some(({ origin }) => origin !== undefined) ? 0 : batchSize)
  }

  /**
   * Seals the open batch, and writes what Go and releases before 1.1.0 need to disregard some of the void moves too.
   */
  async correct(): Promise<Committed> {
    const sealed = await this.write([])
    const staged = new Map<string, Pending>()
    for (const key of this.#elements.overridden.values().take(CORRECTIONS_MAX))
      staged.set(key, await this.#elements.correctionOf(key))
    return joined(sealed, await this.#stage(staged, 0))
  }

  async #stage(staged: ReadonlyMap<string, Pending>, batchSize: number): Promise<Committed> {
    let [size, bytes] = [this.#pending.size, this.#pendingBytes]
    for (const [key, one] of staged) {
      size += Number(!this.#pending.has(key))
      bytes += bytesOfPending(key, one)
    }
    const isFull = size >= batchSize || bytes >= DELTA_BYTES
    const sealed = new Map(isFull ? [...this.#pending, ...staged] : [])
    const committed = await this.#commit(this.#nodesOf(sealed), {
      isOwn: true,
      staged: isFull ? new Map() : staged,
      sealed,
    })
    this.#pendingBytes = isFull ? 0 : bytes
    return committed
  }

  /** Requests a repair. */
  markDirty(): Promise<void> {
    return this.#write((batch) => void batch.put(DIRTY, NOTHING))
  }

  /** Withdraws the request for a repair, and stops waiting for missing nodes. */
  markClean(): Promise<void> {
    return this.#write((batch) => [this.dag.giveUp(batch.del(DIRTY))])
  }

  /** Checks the hash and the links of every node, and marks the corrupt and absent ones as missing. */
  async repair(): Promise<void> {
    const lost = new Set<NodeId>()
    for await (const found of this.dag.nodes())
      for (const [id, bytes] of found) {
        if (idOfBytes(bytes) !== id) lost.add(id)
        else for (const link of decodeNode(bytes).links) if (!this.dag.has(link)) lost.add(link)
      }
    await this.#write((batch) => [this.dag.lose([...lost], batch.del(DIRTY))])
  }

  #nodesOf(batch: ReadonlyMap<string, Pending>): readonly DagNode[] {
    const { dag } = this
    let { completeHeads: heads, height: priority, lastIndexed } = dag.state
    return [...deltasOf(batch)].map((delta) => {
      priority++
      const older = dag.missing.size > 0 ? [] : skipTargets(lastIndexed, priority).flatMap((at) => dag.at(at) ?? [])
      const node = encodeNode([...heads.slice(0, BROADCAST_HEADS_MAX), ...older], { ...delta, priority })
      heads = [node.id]
      lastIndexed = priority
      return node
    })
  }

  async #commit(nodes: readonly DagNode[], { isOwn, staged, sealed }: Local): Promise<Committed> {
    const deltas = deltasByKey(nodes)
    // A staged deletion takes effect at once. A staged value hides the winner until its batch is sealed.
    for (const [key, { removed, note }] of staged)
      deltas.set(key, { ...emptyKeyDelta(), removed: new Set(removed), removalNote: note })
    for (const key of sealed.keys()) if (!deltas.has(key)) deltas.set(key, emptyKeyDelta())
    const changes: Change[] = []
    await this.#write(async (batch) => {
      const [outcomes, updateElements] = await this.#elements.merge(deltas, batch)
      for (const [key, { before, after }] of outcomes) {
        const old = this.#pending.get(key)
        const value = (staged.get(key) ?? (sealed.has(key) ? undefined : old))?.value ?? after?.value
        if (isSameValue(old?.value ?? before?.value, value)) continue
        const note = (staged.get(key) ?? sealed.get(key))?.note ?? noteOf(deltas.get(key), after)
        changes.push({ sequence: this.sequence + changes.length + 1, key, value, note })
      }
      for (const [key, one] of staged) batch.put(pendingKey(key), encodePending(one))
      if (sealed.size > 0) for (const key of this.#pending.keys()) batch.del(pendingKey(key))
      const updatePending = () => {
        if (sealed.size > 0) this.#pending.clear()
        for (const [key, one] of staged) this.#pending.set(key, one)
      }
      return [
        this.dag.add(nodes, { isOwn }, batch),
        this.#journal.append(changes, batch),
        updateElements,
        updatePending,
      ]
    })
    return { nodes, changes }
  }

  /** Applies the rule for moves to a node that a release before 1.1.0 may have merged without it. */
  async #mergeAgain({ id, delta }: DagNode): Promise<void> {
    const elements = delta.elements.filter(({ origin }) => origin !== undefined)
    if (elements.length === 0) return
    await this.#write(async (batch) => {
      const deltas = deltasByKey([{ id, delta: { ...delta, elements, tombstones: [] } }])
      const [outcomes, updateElements] = await this.#elements.merge(deltas, batch)
      // That release has ignored the overrides, so its consumer may have either value of such a key.
      const changed = [...outcomes].filter(
        ([key, { before, after }]) => this.#elements.overridden.has(key) || !isSameValue(before?.value, after?.value),
      )
      const entries = changed.map(([key]) => ({ key }))
      return [this.#journal.append(entries, batch), updateElements]
    })
  }

  /** `fill` returns the functions that update the state in memory, which happens only once the disk has the change. */
  async #write(fill: (batch: Batch) => Updates | Promise<Updates>): Promise<void> {
    const batch = this.#level.batch()
    try {
      const updates = await fill(batch)
      await batch.write(SYNC)
      await flushDriveCache(this.#level)
      for (const update of updates ?? []) update()
    } catch (err) {
      await batch.close()
      throw new ClusterError('DISK_FAILED', { file: 'the crdt store', why: errorText(err) }, { cause: err })
    }
  }
}

type Updates = readonly (() => void)[] | undefined

interface Local {
  readonly isOwn: boolean
  /** Writes that join the open batch. */
  readonly staged: ReadonlyMap<string, Pending>
  /** The whole open batch, if `nodes` are made of it. */
  readonly sealed: ReadonlyMap<string, Pending>
}

const joined = (a: Committed, b: Committed): Committed => ({
  nodes: [...a.nodes, ...b.nodes],
  changes: [...a.changes, ...b.changes],
})

const noteOf = (delta: KeyDelta | undefined, winner: Outcome['after']): string | undefined =>
  winner !== undefined && delta?.added.has(winner.id)
    ? (delta.notes.get(winner.id) ?? delta.notes.get(winner.origin ?? winner.id))
    : delta?.removalNote
