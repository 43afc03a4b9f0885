import { expect, test } from 'vitest'
import { CrdtStore } from '../src/index.ts'
import { hasCaughtUp, nodesOf, withHistory } from './history.ts'
import { bytes, newLevel } from './world.ts'

test('a first sync of 2,000 nodes takes fewer than 100 round trips', async () => {
  const { world, a } = await withHistory(2_000)
  const b = await world.start('b')
  a.replica.announce()
  expect((await world.until(hasCaughtUp(b, a))) / world.delayMs[0]).toBeLessThan(100)
  expect(b.store.sequence).toBe(2_000)
  expect((await nodesOf(a)).flatMap(({ links }) => links).length).toBeLessThan(2_000 * 1.4)
})

test('only the latest changes can be replayed', async () => {
  const store = await CrdtStore.open(newLevel())
  for (let n = 0; n < 5; n++)
    await store.write(Array.from({ length: 7_000 }, (_, i) => ({ key: '/k'.concat(`${i}`), value: bytes(`${n}`) })))
  expect(await store.changesAfter(0)).toBeUndefined()
  expect(await store.changesAfter(15_000)).toHaveLength(20_000)
})
