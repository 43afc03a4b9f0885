import { SeededRandom } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { Ranked } from '../../src/tracker/ranked.ts'

it('a ranked queue has the same ends as a sorted list under any sequence of operations', () => {
  const random = new SeededRandom(1)
  const queue = new Ranked<number, number>()
  const ranks = new Map<number, number>()
  for (let step = 0; step < 20_000; step++) {
    const [key, roll] = [random.int(0, 60), random.next()]
    if (roll < 0.6) {
      const rank = random.next()
      queue.push(key, key, rank)
      ranks.set(key, rank)
    } else if (roll < 0.7) expect(queue.delete(key)).toBe(ranks.delete(key))
    else {
      const sorted = [...ranks].sort(([, a], [, b]) => a - b).map(([each]) => each)
      expect(queue.positionOf(key) ?? -1).toBe(sorted.indexOf(key))
      // Take the newest entry only rarely. The queue has one heap for each end, and this lets removed entries pile up
      // in the heap for the newest end.
      const [end, wanted] = roll < 0.999 ? (['oldest', sorted[0]] as const) : (['newest', sorted.at(-1)] as const)
      expect(queue.take(end)).toBe(wanted)
      ranks.delete(wanted ?? -1)
    }
  }
  expect(queue.size).toBe(ranks.size)
})
