import { nanosOf, PinKey, pinOf } from '@cluster/interface'
import { expect, test } from 'vitest'
import { editIn, NO_VALUES, optionsIn, type PinValues, valuesOf } from '../src/page/pin-values.ts'
import { DEFAULT_UPLOAD, searchableNames, uploadQuery } from '../src/page/upload-options.ts'

const OPTIONS = {
  name: ' padded\n',
  mode: 'direct' as const,
  shardSize: 7n,
  replicationFactorMin: 1,
  replicationFactorMax: 2,
  expireAt: 4_000_000_012_345_678_901n,
  metadata: { 'a=b': 'one\r\ntwo ', ' k': '' },
  origins: ['/unix/a b/p2p/c'],
  userAllocations: ['b', 'a'],
} as const
const PIN = { ...pinOf('cid', OPTIONS), allocations: ['b', 'a'] }

test.each<[Partial<PinValues>, object]>([
  [{}, {}],
  [{ name: ' new ' }, { name: 'new' }],
  [{ min: '2' }, { replicationFactorMin: 2, replicationFactorMax: 2 }],
  [{ fileName: 'a.txt ' }, { metadata: { [PinKey.fileName]: 'a.txt' } }],
  [{ replication: 'all' }, { replicationFactorMin: -1, replicationFactorMax: -1 }],
  [{ expires: '' }, { expireAt: null }],
  [{ expires: '2099-01-02T03:04' }, { expireAt: nanosOf(new Date(2099, 0, 2, 3, 4).getTime()) }],
  [{ expires: '2099-01-02' }, { expireAt: nanosOf(new Date(2099, 0, 2).getTime()) }],
  [{ expires: 'T03:04' }, { expireAt: null }],
  [{ origins: '' }, { origins: [] }],
  [{ metadata: [['', '']] }, { metadata: { 'a=b': null, ' k': null } }],
  [{ metadata: [...Object.entries(OPTIONS.metadata), ['new', '']] }, { metadata: { new: '' } }],
])('the edit %j changes nothing else', (edit, changed) => {
  expect(editIn({ ...valuesOf(PIN), ...edit }, valuesOf(PIN))).toStrictEqual(changed)
})

test('factors that were typed and then set back to "Unchanged" are not sent', () => {
  const shown: PinValues = { ...NO_VALUES, replication: 'keep' }
  expect(editIn({ ...shown, min: '1' }, shown)).toStrictEqual({})
})

test('ambiguous metadata is refused rather than dropped', () => {
  const withRows = (...metadata: [string, string][]) => optionsIn({ ...NO_VALUES, metadata })
  expect(() => withRows(['', 'v'])).toThrow('has no key')
  expect(() => withRows(['a', '1'], ['a', '2'])).toThrow('"a" is repeated')
})

test('an upload sends only the options that are set', () => {
  expect(String(uploadQuery(DEFAULT_UPLOAD, 'a', ['b']))).toBe('name=a&cid-version=1&meta-pin-file-name=b')
  const query = uploadQuery({ ...DEFAULT_UPLOAD, cidVersion: '0', trickle: true, metadata: [['k', '']] }, 'a', [
    'b',
    'c',
  ])
  expect(String(query)).toBe(
    'name=a&cid-version=0&layout=trickle&wrap-with-directory=true&meta-pin-file-list=b%2Fc&meta-k=',
  )
})

test('the names of many files stay within the URL that a proxy accepts, and a CAR file names nothing', () => {
  const names = Array.from({ length: 1_000 }, (_, n) => `Grüße (${n}).jpg`)
  expect(String(uploadQuery(DEFAULT_UPLOAD, 'a', names)).length).toBeLessThan(4_200)
  expect(searchableNames(names).length).toBeGreaterThan(100)
  expect(String(uploadQuery({ ...DEFAULT_UPLOAD, car: true }, 'a', ['b.car']))).not.toContain('meta')
})

test('a form refuses factors in the wrong order and a past expiry in its own words, unless that is untouched', () => {
  const expired = { ...valuesOf(PIN), expires: '2020-01-02' }
  expect(() => editIn({ ...expired, min: '3' }, expired)).toThrow('minimum of 3 replicas is above the maximum of 2')
  expect(() => editIn(expired, valuesOf(PIN))).toThrow('2 Jan 2020, 00:00, is in the past')
  expect(editIn({ ...expired, name: 'new' }, expired)).toEqual({ name: 'new' })
})

test("a form neither shows nor changes the cluster's own metadata", () => {
  const metadata = { [PinKey.published]: 'cid 1799186636408', [PinKey.savedAt]: '1', team: 'web' }
  const shown = valuesOf({ ...PIN, metadata })
  expect(shown.metadata).toEqual([['team', 'web']])
  expect(editIn({ ...shown, metadata: [] }, shown)).toEqual({ metadata: { team: null } })
})
