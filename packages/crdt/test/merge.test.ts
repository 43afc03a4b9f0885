import { casesOf } from '@cluster/testkit'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { CrdtStore, type DagNode, encodeNode } from '../src/index.ts'
import { expectedContent } from './model.ts'
import { bytes, contentOf, newLevel } from './world.ts'

const key = fc.constantFrom('/a', '/ab', '/a:')
const plan = fc.record({
  priority: fc.integer({ min: 1, max: 4 }),
  elements: fc.array(
    fc.record({ key, value: fc.constantFrom('x', 'y', 'yy').map(bytes), from: fc.option(fc.nat(), { freq: 2 }) }),
    { maxLength: 3 },
  ),
  removes: fc.array(fc.record({ key, at: fc.nat() }), { maxLength: 4 }),
  link: fc.nat(),
})

const dag = fc.array(plan, { minLength: 1, maxLength: 12 }).map((plans) => {
  const nodes: DagNode[] = []
  const earlier = (at: number) => nodes[at % nodes.length]?.id ?? []
  for (const { removes, link, ...delta } of plans) {
    const tombstones = removes.flatMap(({ key, at }) => [earlier(at)].flat().map((id) => ({ key, id })))
    const elements = delta.elements.map(({ from, ...rest }) => ({
      ...rest,
      origin: from === null ? undefined : [earlier(from)].flat()[0],
    }))
    nodes.push(encodeNode([earlier(link)].flat(), { ...delta, elements, tombstones }))
  }
  return nodes
})

test('any order, grouping and repetition of the same nodes gives the same content and heads', async () => {
  const delivery = dag.chain((nodes) =>
    fc.tuple(
      fc.constant(nodes),
      fc.shuffledSubarray([...nodes, ...nodes], { minLength: 2 * nodes.length }),
      fc.integer({ min: 1, max: 5 }),
    ),
  )
  const property = fc.property(delivery, async ([nodes, order, size]) => {
    const store = await CrdtStore.open(newLevel())
    for (let at = 0; at < order.length; at += size) await store.merge(order.slice(at, at + size))
    expect(await contentOf(store)).toEqual(expectedContent(nodes))
    const linked = new Set(nodes.flatMap(({ links }) => links))
    expect(new Set(store.dag.state.heads)).toEqual(new Set(nodes.map(({ id }) => id).filter((id) => !linked.has(id))))
    expect(store.dag.missing.size).toBe(0)

    await store.write(['/a', '/ab', '/a:'].map((key) => ({ key, value: undefined })))
    expect(await contentOf(store)).toEqual({})
  })
  await fc.assert(property, { numRuns: casesOf(300) })
})
