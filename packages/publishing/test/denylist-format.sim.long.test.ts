import { usedMemory } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { A, blocked, legacy, listOf, v1 } from './denylists.ts'

it('a list of 100,000 hashes takes little memory, and is read in many turns of the event loop', async () => {
  function* text() {
    for (let i = 0; i < 100; i++)
      yield Buffer.from(Array.from({ length: 1_000 }, (_, j) => `${legacy(`${v1}/${1_000 * i + j}`)}\n`).join(''))
  }
  let turns = 0
  const count = () => {
    turns++
    timer = setImmediate(count)
  }
  let timer = setImmediate(count)
  const before = await usedMemory()
  const list = await listOf(text())
  clearImmediate(timer)
  expect((await usedMemory()) - before).toBeLessThan(8_000_000)
  expect(turns).toBeGreaterThan(100)
  expect(blocked([list], [`${A}/0`, `${A}/99999`, `${A}/100000`])).toHaveLength(2)
})
