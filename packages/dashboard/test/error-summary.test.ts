import { ClusterError } from '@cluster/interface'
import { expect, test } from 'vitest'
import { summarize } from '../src/page/error-summary.ts'

const PEER = '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'

test('a short error has no details', () => {
  expect(summarize(new Error('no leader'))).toEqual({ summary: 'No leader.', details: '' })
})

test('a short error keeps its fix in sight', () => {
  const summary = '"lots" is not valid. Enter a size.'
  expect(summarize(summary)).toEqual({ summary, details: '' })
})

test.each([
  [`${PEER} sent nothing for 120000 ms; pass --origins`, '12D3KooW…AJU5SA sent nothing for 2 minutes.'],
  ['parameter for invalid: "soon" is not a duration', '"soon" is not a duration.'],
  [
    new ClusterError('QUOTA_EXCEEDED', { quota: 'bytes', limit: 10_000_000, needed: 10_002_000 }).message,
    'Quota exceeded: the account may store 10 MB, and would need at least 2 kB more.',
  ],
  ['timeout after 1500 ms\n  at dial', 'Timeout after 1.5 s.'],
  [`cannot dial: all addresses failed: ${'/ip4/192.0.2.1 '.repeat(20)}x`, 'Cannot dial: all addresses failed.'],
  ['x'.repeat(500), `X${'x'.repeat(239)}…`],
])('error %# is summarized, and kept as the details', (raw, summary) => {
  expect(summarize(raw)).toEqual({ summary, details: raw })
})

test('a peer is called by its name, and the details keep its ID', () => {
  const raw = `${PEER} is unreachable`
  expect(summarize(raw, new Map([[PEER, 'garage']]))).toEqual({ summary: 'garage is unreachable.', details: raw })
})
