import type { DagNode } from '../src/index.ts'
import { text } from './world.ts'

type Content = Record<string, string | undefined>

/** The elements without a tombstone, the winner of go-ds-crdt last. */
function livingOf(nodes: readonly DagNode[]) {
  const dead = new Set(nodes.flatMap(({ delta }) => delta.tombstones.map(({ key, id }) => `${id}${key}`)))
  const living = nodes.flatMap(({ id, delta }) =>
    [...new Map(delta.elements.map((element) => [element.key, element])).values()]
      .filter(({ key }) => !dead.has(`${id}${key}`))
      .map((element) => ({ ...element, id, priority: delta.priority })),
  )
  living.sort((a, b) => a.priority - b.priority || Buffer.compare(a.value, b.value) || (a.id < b.id ? 1 : -1))
  return { dead, living }
}

/** What go-ds-crdt, which knows no moves, makes of these nodes. */
export const contentInGo = (nodes: readonly DagNode[]): Content =>
  Object.fromEntries(livingOf(nodes).living.map(({ key, value }) => [key, text(value)]))

/** The conflict rule as docs/internals/crdt.md states it, applied to all nodes at once. */
export function expectedContent(nodes: readonly DagNode[]): Content {
  const { dead, living } = livingOf(nodes)
  const ranks = new Map(living.map(({ id, key }, rank) => [`${id}${key}`, rank]))
  const ranked = living
    .map((element, rank) => ({ ...element, rank: ranks.get(`${element.origin}${element.key}`) ?? rank }))
    .filter(({ origin, key }) => !dead.has(`${origin}${key}`))
  return Object.fromEntries(ranked.sort((a, b) => a.rank - b.rank).map(({ key, value }) => [key, text(value)]))
}
