import { expect, it } from 'vitest'
import released from './released-usage.json' with { type: 'json' }
import { currentUsage } from './usage.ts'

const current = currentUsage()

it.each([
  ['commands', 'flags'],
  ['routes', 'parameters'],
  ['schemas', 'fields'],
  ['settings', 'keys and types'],
] as const)('the %s of the last release still exist, with their %s', (part, _) => {
  const missing = Object.entries(released[part]).flatMap(([name, words]) => {
    const present = current[part][name]?.split(' ')
    if (present === undefined) return [name]
    return words.split(' ').flatMap((word) => (word === '' || present.includes(word) ? [] : [`${name}: ${word}`]))
  })
  expect(missing).toEqual([])
})
