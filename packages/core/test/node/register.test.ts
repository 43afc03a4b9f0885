import { expect, it } from 'vitest'
import { register } from '../../src/node/register.ts'

class Counter {
  #count = 0
  add(step: number): number {
    this.#count += step
    return this.#count
  }
}

it('takes only the named methods, each from the feature that has it', () => {
  const handlers = register(['add', 'name'], [new Counter(), { name: () => 'two', other: () => {} }])
  expect([Object.keys(handlers), handlers.add(2), handlers.name()]).toEqual([['add', 'name'], 2, 'two'])
})

it('refuses an operation that has no handler, or two', () => {
  expect(() => register(['add'], [{}])).toThrow('add has 0 handlers')
  expect(() => register(['add'], [new Counter(), new Counter()])).toThrow('add has 2 handlers')
})
