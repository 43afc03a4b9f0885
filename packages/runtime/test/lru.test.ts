import { expect, it, vi } from 'vitest'
import { lru } from '../src/lru.ts'

it('a bounded map reports only the entries that it drops to make room', () => {
  const onEvict = vi.fn()
  const map = lru<number>(2, { onEvict })
  map.set('a', 1).set('b', 2).set('a', 3).set('c', 4).delete('a')
  expect(onEvict.mock.calls).toEqual([[2, 'b']])
  expect([...map.keys()]).toEqual(['c'])
})

it('a bounded map allocates nothing for its capacity', () => {
  expect(lru<number>(2 ** 50).set('a', 1).size).toBe(1)
})
