import { expect, test } from 'vitest'
import { RecentRecords } from '../src/recent-records.ts'

const cid = (n: number): string => `cid ${n}`
const record = (n: number): Uint8Array => Uint8Array.of(n)

test('caches recent records, including the absence of a record', () => {
  const recent = new RecentRecords()
  recent.set(cid(1), record(7))
  recent.set(cid(2), undefined)
  expect([1, 2, 3].map((n) => recent.has(cid(n)))).toEqual([true, true, false])
  expect([1, 2, 3].map((n) => recent.get(cid(n)))).toEqual([record(7), undefined, undefined])
  recent.clear()
  expect(recent.has(cid(1))).toBe(false)
})

test('evicts the oldest records at capacity', () => {
  const recent = new RecentRecords()
  for (let n = 0; n < 10_000; n++) recent.set(cid(n), record(n))
  expect(recent.has(cid(9_999))).toBe(true)
  expect(recent.has(cid(9_999 - 2_047))).toBe(true)
  expect(recent.has(cid(9_999 - 4_096))).toBe(false)
})

test('keeps about 4 MiB of large records', () => {
  const recent = new RecentRecords()
  const large = new Uint8Array(64 << 10)
  const cids = Array.from({ length: 1_000 }, (_, n) => cid(n))
  for (const each of cids) recent.set(each, large)
  const kept = cids.filter((each) => recent.has(each))
  expect(kept).toEqual(cids.slice(-kept.length))
  expect(kept.length).toBeGreaterThanOrEqual(32)
  expect(kept.length).toBeLessThanOrEqual(64)
})

test('keeps no more memory than a record needs', () => {
  const recent = new RecentRecords()
  const view = Buffer.alloc(65_536, 'pool').subarray(100, 300)
  recent.set(cid(1), view)
  expect(recent.get(cid(1))).toEqual(view)
  expect(recent.get(cid(1))?.buffer.byteLength).toBe(200)
})
