import type { Dag } from './dag.ts'
import { NOTHING } from './level.ts'
import { type Element, mergeKey, type NodeId, winnerAmong } from './merge.ts'
import { decodeNode } from './wire.ts'

/** The DAG is read once for about this many keys, which bounds the memory. */
const KEYS_PER_PASS = 100_000

/** A value that a write has deleted or replaced. */
export interface Overwritten {
  readonly key: string
  /** Undefined if the node that had the value is lost. */
  readonly before: Uint8Array | undefined
  readonly after: Uint8Array | undefined
}

/** The writes of one key, and what the DAG has from before them. */
interface Target {
  priority: number
  after?: Uint8Array
  readonly removed: NodeId[]
  readonly elements: Element[]
  readonly removedBefore: NodeId[]
}

/**
 * Reads from the DAG what the writes whose note starts with `prefix` have deleted or replaced. A replica's changes can
 * lack that: it may merge a tombstone before its element. If a key is yielded twice, the older value comes last.
 */
export async function* overwrittenBy(dag: Dag, prefix: string, signal?: AbortSignal): AsyncGenerator<Overwritten> {
  const matches = ({ note }: { readonly note?: string | undefined }) => note?.startsWith(prefix) === true
  const nodes: { readonly id: NodeId; readonly priority: number }[] = []
  for await (const { id, delta } of dag.search(Buffer.from(prefix), signal))
    nodes.push({ id, priority: delta.priority })
  const targets = new Map<string, Target>()
  for (const { id, priority } of nodes.sort((a, b) => b.priority - a.priority)) {
    const targetOf = (key: string): Target => {
      const target = targets.getOrInsert(key, { priority, removed: [], elements: [], removedBefore: [] })
      return Object.assign(target, { priority })
    }
    const { delta } = decodeNode((await dag.get(id)) ?? NOTHING)
    for (const { key, id } of delta.tombstones.filter(matches)) targetOf(key).removed.push(id)
    for (const { key, value } of delta.elements.filter(matches)) targetOf(key).after ??= copyOf(value)
    if (targets.size < KEYS_PER_PASS) continue
    yield* resolve(dag, targets, signal)
    targets.clear()
  }
  if (targets.size > 0) yield* resolve(dag, targets, signal)
}

/** A decoded value would keep its whole node in memory. */
const copyOf = (value: Uint8Array): Uint8Array => new Uint8Array(value)

async function* resolve(
  dag: Dag,
  targets: ReadonlyMap<string, Target>,
  signal?: AbortSignal,
): AsyncGenerator<Overwritten> {
  for await (const { id, delta } of dag.search(NOTHING, signal)) {
    const { priority } = delta
    for (const { key, value, origin } of delta.elements) {
      const target = targets.get(key)
      // A deletion names its elements. For a new value, the priority has to tell which came before.
      if (target && (target.removed.length > 0 ? target.removed.includes(id) : priority < target.priority))
        target.elements.push({ id, priority, origin, value: copyOf(value) })
    }
    for (const tombstone of delta.tombstones) {
      const target = targets.get(tombstone.key)
      if (target?.removed.length === 0 && priority < target.priority) target.removedBefore.push(tombstone.id)
    }
  }
  for (const [key, { after, removed, elements, removedBefore }] of targets) {
    const living = mergeKey(elements, { added: new Map(), removed: new Set(removedBefore) }, () => false)
    // A deletion removes the origin of a move too, unless that was removed before.
    const winner =
      removed.length > 0
        ? (winnerAmong(living, () => true) ?? living[0])
        : winnerAmong(living, (id) => removedBefore.includes(id))
    if (winner !== undefined || removed.length > 0) yield { key, before: winner?.value, after }
  }
}
