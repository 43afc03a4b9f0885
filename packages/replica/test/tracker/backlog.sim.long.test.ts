import { expect, it } from 'vitest'
import { Backlog } from '../../src/tracker/backlog.ts'
import { waiting } from './waiting.ts'

it('the backlog finds each operation and its position when they fill many pages', () => {
  const backlog = new Backlog()
  const all = Array.from({ length: 100_000 }, (_, i) => `cid ${i}`)
  for (const cid of all) backlog.push(waiting(cid))
  const [gone, left] = [all.slice(0, 40_000), all.slice(40_000)]
  expect(gone.filter((cid) => backlog.shift('')?.cid !== cid)).toEqual([])
  expect(gone.filter((cid) => backlog.get(cid) !== undefined)).toEqual([])
  expect(left.filter((cid, i) => backlog.positionOf(cid) !== i)).toEqual([])
})
