import { TrackerStatus } from '@cluster/interface'
import { describe, expect, test } from 'vitest'
import { ago, bytes, short, span } from '../src/format.ts'
import { dashboardsOf } from '../src/page/dashboards.ts'
import { drainText, planText, removalText, stallText } from '../src/page/drain-text.ts'
import { linksOf } from '../src/page/links.ts'
import { replicaStatusOf } from '../src/page/replica-status.ts'

const { pinned, remote, pinning, pinError, unpinned, clusterError, sharded, unexpectedlyUnpinned } = TrackerStatus
const peerMapOf = (statuses: readonly TrackerStatus[]) => new Map(statuses.map((status, i) => [String(i), { status }]))

test.each([
  [[pinned, pinned, remote], [2, 2], 'ok', '2 replicas', true],
  [[pinned, pinning], [1, 1], 'busy', '1 of 2 pinned, 1 in progress', true],
  [[pinned, pinning], [1, 2], 'warn', '1 of 2 pinned, 1 in progress', true],
  [[pinned, pinned, clusterError], [2, 3], 'warn', '2 of 3 pinned, 1 peer unreachable', true],
  [[pinned, pinned, clusterError], [2, 2], 'ok', '2 of 3 pinned, 1 peer unreachable', true],
  [[pinned, unexpectedlyUnpinned], [1, 2], 'warn', '1 of 2 pinned, 1 missing', true],
  [[pinned, remote], [1, 2], 'warn', '1 of 2 pinned', true],
  [[pinned, pinError, pinning], [1, 1], 'bad', '1 of 3 pinned, 1 failed, 1 in progress', true],
  [[clusterError, remote], [0, 1], 'bad', '0 of 1 pinned, 1 peer unreachable', false],
  // While a failed pin is being retried, its peers report `pinning` rather than an error.
  [[pinning, pinning], [0, 2], 'bad', '0 of 2 pinned, 2 in progress', false],
  [[sharded, clusterError], undefined, 'none', 'sharded', true],
  [[unpinned], undefined, 'none', 'no replicas', false],
] as const)('a pin with statuses %j and replicas %j has level %s: %s', (statuses, counts, level, text, isAvailable) => {
  const replicas = counts && { replicas: { confirmed: counts[0], required: counts[1] } }
  const summary = replicaStatusOf({ allocations: [], peerMap: peerMapOf(statuses), ...replicas })
  expect(summary).toMatchObject({ level, isAvailable })
  expect([summary.text, summary.detail].filter(Boolean).join(', ')).toBe(text)
})

test('an unreachable peer does not count for a pin that is not allocated to it', () => {
  const status = { allocations: ['0'], peerMap: peerMapOf([pinned, clusterError]) }
  const summary = replicaStatusOf({ ...status, replicas: { confirmed: 1, required: 1 } })
  expect(summary).toMatchObject({ level: 'ok', text: '1 replica', detail: '', isSettled: true })
})

describe('drain and removal messages', () => {
  const nothing = { moved: 0, pending: 0, short: 0, why: '', everywhere: 0 }
  const short = { short: 509, why: 'only 2 peers are left' }

  test('report the same counts before and after, with the reason', () => {
    const stay = 'No other peer can take 509 pins. Only 2 peers are left.'
    expect(planText({ ...nothing, ...short, pending: 664 })).toBe(`664 pins will move to other peers. ${stay}`)
    expect(drainText('b', { ...nothing, ...short, moved: 664 }, true)).toBe(
      `The drain has ended, but b still holds 509 pins. 664 pins were reallocated to other peers. ${stay}`,
    )
  })

  test('are complete sentences even without a reason', () => {
    expect(planText(nothing)).toBe('No pins need to move.')
    expect(planText({ ...nothing, short: 1 })).toBe('No other peer can take 1 pin.')
  })

  test('give the cause of a stall once, with its fix', () => {
    const stall = { cause: 'moves are paused', fix: 'Resume them.' }
    expect(stallText(stall)).toBe('Stalled: moves are paused. Resume them.')
    expect(removalText('b', { ...nothing, isRemoved: false, waitingFor: stall.cause, stall })).not.toContain('paused')
  })
})

test('tracks both directions of a link', () => {
  const clusterLinks = new Map([
    ['a', ['b', 'c']],
    ['b', ['a']],
    ['c', []],
  ])
  expect(linksOf({ clusterLinks }).map(({ from, to, isSeen, isSeenBack }) => [from + to, isSeen, isSeenBack])).toEqual([
    ['ab', true, true],
    ['ac', true, false],
    ['bc', false, false],
  ])
})

describe('other dashboards', () => {
  const peer = (name: string, ...dashboards: string[]) => ({ peer: name, peername: name, dashboards })
  const overview = {
    peers: [
      peer('a', 'http://127.0.0.1:1/ui/'),
      peer('b', 'http://localhost:2/ui/', 'http://10.0.0.2:2/ui/'),
      peer('c'),
    ],
  }
  test.each([
    ['http://127.0.0.1:1/ui/', ['http://localhost:2/ui/']],
    ['http://10.0.0.1/ui/', ['http://10.0.0.2:2/ui/']],
  ])('reachable from a page at %s are %j', (own, urls) => {
    expect(dashboardsOf(overview, 'a', new URL(own)).map(({ url }) => url)).toEqual(urls)
  })
})

test('formats sizes, durations and IDs compactly', () => {
  expect([0, 999, 1000, 1_550_000n, 99_960, 2n ** 63n].map(bytes)).toEqual([
    '0 B',
    '999 B',
    '1 kB',
    '1.6 MB',
    '100 kB',
    '9.2 EB',
  ])
  expect([0, 61_000, 7_300_000, 90_000_000].map(span)).toEqual(['a moment', '1 minute', '2 hours', '1 day'])
  expect([ago(0, 30_000), ago(0, 300_000), ago(300_000, 0)]).toEqual(['just now', '5 minutes ago', 'in 5 minutes'])
  expect([short('abcdef'), short('a'.repeat(50))]).toEqual(['abcdef', 'aaaaaaaa…aaaaaa'])
})
