import { casesOf } from '@cluster/testkit'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { World } from './world.ts'

const lists = [['a'], ['a', 'b'], ['a', 'b', 'c'], ['a', 'b', 'c', 'd', 'e']]
const step = fc.tuple(
  fc.constantFrom('start', 'start', 'stop', 'lose', 'talk', 'talk', 'talk', 'write'),
  fc.nat(4),
  fc.nat(4),
)

/** Runs the steps, then starts all servers and lets them communicate until they settle. */
function run(world: World, steps: readonly (readonly [string, number, number])[], canLose: boolean): void {
  const nameOf = (at: number) => world.list[at % world.list.length] ?? ''
  for (const [what, i, j] of steps) {
    if (what === 'start') world.start(nameOf(i))
    if (what === 'stop') world.stop(nameOf(i))
    if (what === 'lose' && canLose) world.loseDisk(nameOf(i))
    if (what === 'talk') world.talk(nameOf(i), nameOf(j))
    if (what === 'write') world.write((id) => (id.charCodeAt(0) + j) % 2 === 0)
  }
  for (const id of world.list) world.start(id)
  for (const from of world.list) for (const to of world.list) world.talk(from, to)
}

describe.each(lists.map((list) => [list.length, list] as const))('a list of %i', (_, list) => {
  test('forms one group, which keeps acknowledged entries while disk losses stay within its tolerance', async () => {
    const property = fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const world = new World(list, { waitsForAll: true })
      run(world, steps, true)
      expect(world.write(() => true)).toBe(true)
      expect(world.groups.size).toBe(1)
      expect(world.wiped.size).toBe(0)
    })
    await fc.assert(property, { numRuns: casesOf(2_000) })
  })

  test('forms one group when a quorum bootstraps without the others and no disk is lost', async () => {
    const property = fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const world = new World(list, { waitsForAll: false })
      run(world, steps, false)
      expect(world.write(() => true)).toBe(true)
      expect(world.groups.size).toBe(1)
    })
    await fc.assert(property, { numRuns: casesOf(2_000) })
  })
})
