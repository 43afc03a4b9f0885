import { nanosOf, pinOf } from '@cluster/interface'
import { expect, test } from 'vitest'
import { editIn, NO_VALUES, optionsIn, type PinValues, valuesOf } from '../src/page/pin-values.ts'
import { DEFAULT_UPLOAD, uploadQuery } from '../src/page/upload-options.ts'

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
  [{ min: '3' }, { replicationFactorMin: 3, replicationFactorMax: 2 }],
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
  expect(String(uploadQuery(DEFAULT_UPLOAD, 'a', 1))).toBe('name=a&cid-version=1')
  const query = uploadQuery({ ...DEFAULT_UPLOAD, cidVersion: '0', trickle: true, metadata: [['k', '']] }, 'a', 2)
  expect(String(query)).toBe('name=a&cid-version=0&layout=trickle&wrap-with-directory=true&meta-k=')
})
