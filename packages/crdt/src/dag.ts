import { type Batch, fromJson, type Level, NOTHING, scan, toJson } from './level.ts'
import type { NodeId } from './merge.ts'
import { STRIDE_MIN } from './skip-links.ts'
import { type DagNode, decodeNode, idOfBytes } from './wire.ts'

const META = 'dag'

export interface DagState {
  /** The stored nodes that no stored node links. */
  readonly heads: readonly NodeId[]
  /** The heads of a part of the DAG that lacks no node. Only these are linked and announced. */
  readonly completeHeads: readonly NodeId[]
  /** The greatest priority. */
  readonly height: number
  /** The priority of the latest node that this replica wrote while it lacked no node. */
  readonly lastIndexed: number
}

/** The stored state of the DAG. Releases before 1.1.0 drop `hasOrigins` whenever they add a node. */
type Meta = DagState & { readonly hasOrigins?: boolean }

/**
 * The stored nodes, and the links that lead to missing ones. Both are written in the same batch, so an interrupted sync
 * resumes where it stopped.
 */
export class Dag {
  /** Whether the last nodes before this run were added by a release before 1.1.0, which does not know moves. */
  readonly lacksOrigins: boolean
  readonly #level: Level
  readonly #missing: Set<NodeId>
  #state: DagState

  private constructor(level: Level, { hasOrigins, ...state }: Meta, missing: Set<NodeId>) {
    this.lacksOrigins = hasOrigins !== true
    this.#level = level
    this.#state = state
    this.#missing = missing
  }

  static async open(level: Level): Promise<Dag> {
    const meta = await level.get(META)
    const missing = new Set<NodeId>()
    for await (const found of scan(level, 'm')) for (const [id] of found) missing.add(id)
    return new Dag(level, meta ? fromJson(meta) : { heads: [], completeHeads: [], height: 0, lastIndexed: 0 }, missing)
  }

  get state(): DagState {
    return this.#state
  }

  get missing(): ReadonlySet<NodeId> {
    return this.#missing
  }

  has(id: NodeId): boolean {
    if (this.#state.heads.includes(id)) return true
    return !this.#missing.has(id) && this.#level.getSync(`n${id}`) !== undefined
  }

  get(id: NodeId): Promise<Uint8Array | undefined> {
    return this.#level.get(`n${id}`)
  }

  nodes(): AsyncIterable<readonly (readonly [NodeId, Uint8Array])[]> {
    return scan(this.#level, 'n')
  }

  /** Yields the intact nodes that contain `part`. That is far quicker than decoding all. */
  async *search(part: Uint8Array, signal?: AbortSignal): AsyncGenerator<DagNode> {
    for await (const found of this.nodes())
      for (const [id, bytes] of found) {
        signal?.throwIfAborted()
        const isFound = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).indexOf(part) >= 0
        if (isFound && idOfBytes(bytes) === id) yield decodeNode(bytes)
      }
  }

  /** One of the nodes with this priority, which must be a multiple of `STRIDE_MIN`. */
  at(priority: number): NodeId | undefined {
    const id = this.#level.getSync(`p${priority}`)
    return id?.toHex()
  }

  /** Adds new nodes to `batch`. Call the returned function once the batch is written. */
  add(nodes: readonly DagNode[], { isOwn }: { isOwn: boolean }, batch: Batch): () => void {
    const added = new Set(nodes.map(({ id }) => id))
    const linked = new Set(nodes.flatMap(({ links }) => links))
    const found = [...added].filter((id) => this.#missing.has(id))
    const lacking = isOwn ? [] : [...linked].filter((id) => !added.has(id) && !this.has(id) && !this.#missing.has(id))
    const tipsOf = (old: readonly NodeId[]) =>
      [...old, ...added].filter((id) => !linked.has(id) && !this.#missing.has(id))
    const before = this.#state
    const heads = tipsOf(before.heads)
    const height = nodes.reduce((max, { delta }) => Math.max(max, delta.priority), before.height)
    const isComplete = this.#missing.size - found.length + lacking.length === 0
    const completeHeads = isComplete ? heads : isOwn ? tipsOf(before.completeHeads) : before.completeHeads
    for (const { id, bytes, delta } of nodes) {
      batch.put(`n${id}`, bytes)
      if (delta.priority % STRIDE_MIN === 0) batch.put(`p${delta.priority}`, Buffer.from(id, 'hex'))
    }
    const lastIndexed = isOwn && isComplete && nodes.length > 0 ? height : before.lastIndexed
    return this.#change({ heads, completeHeads, height, lastIndexed }, { found, lacking }, batch)
  }

  /** Marks nodes as missing, and deletes any copies of them. */
  lose(ids: readonly NodeId[], batch: Batch): () => void {
    for (const id of ids) batch.del(`n${id}`)
    const kept = (old: readonly NodeId[]) => old.filter((id) => !ids.includes(id))
    const { heads, completeHeads } = this.#state
    const state = { ...this.#state, heads: kept(heads), completeHeads: kept(completeHeads) }
    return this.#change(state, { found: [], lacking: ids }, batch)
  }

  /** Stops waiting for the missing nodes. */
  giveUp(batch: Batch): () => void {
    const state = { ...this.#state, completeHeads: this.#state.heads }
    return this.#change(state, { found: [...this.#missing], lacking: [] }, batch)
  }

  #change(state: DagState, { found, lacking }: Record<'found' | 'lacking', readonly NodeId[]>, batch: Batch) {
    for (const id of found) batch.del(`m${id}`)
    for (const id of lacking) batch.put(`m${id}`, NOTHING)
    batch.put(META, toJson({ ...state, hasOrigins: true } satisfies Meta))
    return () => {
      for (const id of found) this.#missing.delete(id)
      for (const id of lacking) this.#missing.add(id)
      this.#state = state
    }
  }
}
