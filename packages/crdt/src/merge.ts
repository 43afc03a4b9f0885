/** The conflict rule of go-ds-crdt's observed-remove set (docs/internals/crdt.md#the-conflict-rule). Pure functions. */

/** The SHA-256 digest of a DAG node, in hex. */
export type NodeId = string

/** One version of a key's value. */
export interface Element {
  /** The node that has added the element. */
  readonly id: NodeId
  readonly priority: number
  readonly value: Uint8Array
  /** Set on a move: the element that it derives from, which is not a move itself. */
  readonly origin?: NodeId | undefined
}

/** What one node changes. A `note` travels with a change, but is not part of the value. */
export interface Delta {
  readonly priority: number
  readonly elements: readonly (Pick<Element, 'value' | 'origin'> & {
    readonly key: string
    readonly note?: string | undefined
  })[]
  readonly tombstones: readonly { readonly key: string; readonly id: NodeId; readonly note?: string | undefined }[]
}

/** What a set of deltas does to one key. */
export interface KeyDelta {
  readonly added: Map<NodeId, Element>
  readonly removed: Set<NodeId>
  /** The notes of the added elements, by their IDs. */
  readonly notes: Map<NodeId, string>
  removalNote?: string | undefined
}

export const emptyKeyDelta = (): KeyDelta => ({ added: new Map(), removed: new Set(), notes: new Map() })

/** Groups deltas by key. If a node has a key twice, the last value counts. */
export function deltasByKey(nodes: Iterable<{ readonly id: NodeId; readonly delta: Delta }>): Map<string, KeyDelta> {
  const keys = new Map<string, KeyDelta>()
  const of = (key: string): KeyDelta => keys.getOrInsertComputed(key, emptyKeyDelta)
  for (const { id, delta } of nodes) {
    for (const tombstone of delta.tombstones) {
      const change = of(tombstone.key)
      change.removed.add(tombstone.id)
      change.removalNote = tombstone.note ?? change.removalNote
    }
    for (const { key, value, note, origin } of delta.elements) {
      const change = of(key)
      change.added.set(id, { id, priority: delta.priority, value, origin })
      if (note !== undefined) change.notes.set(id, note)
    }
  }
  return keys
}

/** Sorts the winner first: by priority, then by the bytes of the value. The ID only makes the order total. */
const byRank = (a: Element, b: Element): number =>
  b.priority - a.priority || Buffer.compare(b.value, a.value) || (a.id < b.id ? -1 : 1)

/**
 * Returns the elements of a key that live after `change`, the winner first. `wasRemoved` tells whether an earlier delta
 * had a tombstone for an added element. The result does not depend on the order or repetition of the changes.
 */
export function mergeKey(
  living: readonly Element[],
  { added, removed }: Pick<KeyDelta, 'added' | 'removed'>,
  wasRemoved: (id: NodeId) => boolean,
): readonly Element[] {
  const merged = living.filter(({ id }) => !removed.has(id) && !added.has(id))
  for (const element of added.values()) if (!removed.has(element.id) && !wasRemoved(element.id)) merged.push(element)
  return merged.sort(byRank)
}

/**
 * Picks the winner so that moves have no say in a conflict (docs/internals/crdt.md#moves): a move has the rank of its origin, and
 * is void once that has a tombstone. A move whose origin has not arrived keeps its own rank, since the node may be lost.
 * `living` is a result of `mergeKey`.
 */
export function winnerAmong(living: readonly Element[], wasRemoved: (id: NodeId) => boolean): Element | undefined {
  const ranks = new Map(living.map(({ id }, rank) => [id, rank]))
  let best: { readonly element: Element; readonly rank: number } | undefined
  for (const [own, element] of living.entries()) {
    const { id, origin = id } = element
    if (!ranks.has(origin) && wasRemoved(origin)) continue
    const rank = ranks.get(origin) ?? own
    if (best === undefined || rank < best.rank) best = { element, rank }
  }
  return best?.element
}

export const isSameValue = (a: Uint8Array | undefined, b: Uint8Array | undefined): boolean =>
  a === undefined || b === undefined ? a === b : Buffer.compare(a, b) === 0
