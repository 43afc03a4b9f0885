/** The conflict rule of go-ds-crdt's observed-remove set (docs/crdt.md#the-conflict-rule). Pure functions. */

/** The SHA-256 digest of a DAG node, in hex. */
export type NodeId = string

/** One version of a key's value. */
export interface Element {
  /** The node that has added the element. */
  readonly id: NodeId
  readonly priority: number
  readonly value: Uint8Array
}

/** What one node changes. A `note` travels with a change, but is not part of the value. */
export interface Delta {
  readonly priority: number
  readonly elements: readonly { readonly key: string; readonly value: Uint8Array; readonly note?: string | undefined }[]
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
  const of = (key: string): KeyDelta => {
    const found = keys.get(key) ?? emptyKeyDelta()
    keys.set(key, found)
    return found
  }
  for (const { id, delta } of nodes) {
    for (const tombstone of delta.tombstones) {
      const change = of(tombstone.key)
      change.removed.add(tombstone.id)
      change.removalNote = tombstone.note
    }
    for (const { key, value, note } of delta.elements) {
      const change = of(key)
      change.added.set(id, { id, priority: delta.priority, value })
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
