import type { DagNode } from '../src/index.ts'
import { text } from './world.ts'

/** The conflict rule as docs/crdt.md states it, applied to all nodes at once. */
export function expectedContent(nodes: readonly DagNode[]): Record<string, string | undefined> {
  const dead = new Set(nodes.flatMap(({ delta }) => delta.tombstones.map(({ key, id }) => `${id}${key}`)))
  const living = nodes.flatMap(({ id, delta }) =>
    [...new Map(delta.elements.map(({ key, value }) => [key, value]))]
      .filter(([key]) => !dead.has(`${id}${key}`))
      .map(([key, value]) => ({ key, value, priority: delta.priority })),
  )
  living.sort((a, b) => a.priority - b.priority || Buffer.compare(a.value, b.value))
  return Object.fromEntries(living.map(({ key, value }) => [key, text(value)]))
}
