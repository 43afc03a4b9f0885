import { expect, it, onTestFinished, vi } from 'vitest'
import { FingerprintSet } from '../src/fingerprints.ts'

const texts = (prefix: string, length: number) => Array.from({ length }, (_, i) => `${prefix} ${i}`)

it('keeps its strings while it grows, and claims no other', () => {
  const set = new FingerprintSet()
  const added = ['', ...texts('added', 20_000)]
  expect(added.filter((text) => !set.add(text))).toEqual([])
  expect(added.filter((text) => !set.has(text) || set.add(text, 1))).toEqual([])
  expect(texts('other', 5_000).filter((text) => set.has(text))).toEqual([])
  expect(set.size).toBe(added.length)
})

it('forgets only the deleted strings, also while others are added', () => {
  const set = new FingerprintSet()
  const added = texts('added', 10_000)
  for (const [i, text] of added.entries()) {
    set.add(text)
    if (i % 2 === 0) set.delete(`added ${i / 2}`)
  }
  set.delete('never added')
  expect(added.filter((text) => set.has(text))).toEqual(added.slice(5_000))
  expect(set.size).toBe(5_000)
  expect(set.add('added 0')).toBe(true)
})

it('does not add a string twice when a deletion makes room among the first ones', () => {
  const set = new FingerprintSet()
  for (const text of texts('added', 5_000)) set.add(text)
  set.delete('added 0')
  expect([set.add('added 4999'), set.size]).toEqual([false, 4_999])
})

it('denies no string with short fingerprints', () => {
  const set = new FingerprintSet({ bytes: 4 })
  const added = texts('added', 20_000)
  for (const text of added) set.add(text)
  expect(added.filter((text) => !set.has(text))).toEqual([])
})

it('accepts a ranked string again only with a higher rank', () => {
  const set = new FingerprintSet({ isRanked: true })
  const added = texts('added', 5_000)
  const accepted = (rank: number) => added.filter((text) => set.add(text, rank)).length / added.length
  expect([0, 0, 65_536, 65_535, 65_537, 2 ** 32 - 1, 2 ** 31].map(accepted)).toEqual([1, 0, 1, 0, 1, 1, 0])
})

it('leaves little garbage while it grows', () => {
  let bytes = 0
  class Counted extends Uint16Array {
    constructor(length: number) {
      super(length)
      bytes += this.byteLength
    }
  }
  vi.stubGlobal('Uint16Array', Counted)
  onTestFinished(() => void vi.unstubAllGlobals())
  const set = new FingerprintSet()
  for (const text of texts('added', 100_000)) set.add(text)
  expect(bytes / set.size).toBeGreaterThan(14)
  expect(bytes / set.size).toBeLessThan(60)
})
