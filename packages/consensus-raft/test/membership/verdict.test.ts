import { describe, expect, test } from 'vitest'
import { type Answer, type Facts, type RemovalReport, verdictOf } from '../../src/membership/verdict.ts'
import { idsOf, statusOf } from './peersets.ts'

type Given = Record<string, Answer>
const has = (peerset: string): Answer => ({ peerset: idsOf(peerset) })
const log = (peerset: string, group?: string): Answer => ({ status: statusOf(peerset, 'member', group) })
const lost = (peerset: string): Answer => ({ status: statusOf(peerset, 'lost') })
const go = (peerset: string): Answer => ({ ...log(peerset.toUpperCase()), supportsLogStatus: false })

/** What the peer `x` concludes. */
const verdict = (given: Given, facts: Partial<Facts> = {}) =>
  verdictOf({ self: 'x', members: idsOf('abx'), clusterId: 'one', answers: new Map(Object.entries(given)), ...facts })

test.each<[string, Given, object]>([
  ['an equal peerset confirms the membership', { a: has('xba') }, { type: 'member' }],
  ['silence proves nothing', {}, { type: 'unknown' }],
  ['another peerset is a mismatch', { a: has('acx') }, { difference: { onlyHere: ['b'], onlyThere: ['c'] } }],
  ['a peerset without this peer comes first', { a: has('ax'), b: has('ab') }, { difference: { peer: 'b' } }],
])('%s', (_, given, expected) => {
  expect(verdict(given)).toMatchObject(expected)
})

test('an equal peerset is a mismatch if this peer is in neither', () => {
  expect(verdict({ a: has('ab') }, { members: idsOf('ab') })).toMatchObject({ difference: { isListed: false } })
})

test.each<[string, string, string, Given]>([
  ['removed', 'a majority of the remaining voters omit it', 'abc', { a: has('abc'), b: has('abc') }],
  ['removed', 'the only voter omits it', 'a', { a: has('a') }],
  ['unknown', 'half of them list it', 'ab', { a: has('ab'), b: has('abx') }],
  ['unknown', 'half of them are silent', 'ab', { a: has('ab') }],
  ['unknown', 'there is no voter to ask', '', {}],
])('a removal in the own log: %s if %s', (type, _, successors, given) => {
  expect(verdict(given, { successors: idsOf(successors) })).toEqual({ type })
})

describe('a report that this peer was removed', () => {
  const pinset = { index: 7, digest: 'ours' }
  const few = idsOf('ac')

  test.each<[string, string, Partial<RemovalReport>, Partial<Facts>?]>([
    ['foreign', 'from another cluster', { clusterId: 'two' }],
    ['ask-pinset', 'from a peer without a cluster ID', {}],
    ['ask-peers', 'with the same digest, even if most voters are new', { clusterId: 'one', pinset, peerset: few }],
    ['foreign', 'with a lower index', { pinset: { ...pinset, index: 6 } }],
    ['foreign', 'with another digest', { pinset: { ...pinset, digest: 'theirs' } }],
    ['foreign', 'with a shorter log', { pinset: { index: 0, digest: '', entry: { index: 6, term: 1 } } }],
    ['ask-peers', 'without a digest, but with most voters', { pinset: { index: 0, digest: '' } }],
    ['foreign', 'from a Go peer without most voters', { pinset: 'unsupported', peerset: few }],
    ['foreign', 'without most voters, if a write is unapplied', { pinset, peerset: few }, { lastWrite: 8 }],
  ])('leads to %s %s', (type, _, report, own) => {
    expect(verdict({}, { pinset, ...own, report: { peer: 'a', peerset: idsOf('ab'), ...report } }).type).toBe(type)
  })

  test.each<[string, string, string, Given]>([
    ['removed', 'most non-voters are off', 'abcdefg', { a: log('ABCdefg'), b: log('ABCdefg') }],
    ['removed', 'a stale member still lists it', 'abcd', { a: log('AbCD'), b: has('abxcd'), c: log('AbCD') }],
    ['removed', 'all peers run Go', 'abc', { a: go('ABC'), b: go('ABC') }],
    ['removed', 'one voter runs Go', 'abcde', { a: log('ABCde'), b: go('ABCde') }],
    ['ask-peers', 'former voters went off one after another', 'abc', { a: log('ABC'), b: log('aBCD') }],
    ['ask-peers', 'former voters differ only in who votes', 'abcde', { a: log('ABCde'), b: log('aBcDE') }],
    ['ask-peers', 'only one voter answers', 'abc', { a: log('ABC') }],
    ['ask-peers', 'only non-voters answer', 'abc', { b: log('Abc'), c: log('Abc') }],
    ['ask-peers', 'a voter has lost its log', 'abc', { a: log('ABC'), b: lost('ABC') }],
    ['ask-peers', 'a former member has started its own cluster', 'abc', { a: log('ABC'), b: log('B') }],
    ['ask-peers', 'the others were recovered', 'abc', { a: log('ABC'), b: log('BC', 'two'), c: log('BC', 'two') }],
    ['member', 'a peer lists it, and nothing proves a removal', 'ab', { a: log('AB'), b: has('abx') }],
  ])('leads to %s if %s', (type, _, peerset, given) => {
    expect(verdict(given, { report: { peer: 'a', peerset: idsOf(peerset) }, polls: 2 }).type).toBe(type)
  })
})

describe('without a leader', () => {
  const [three, five] = ['ABX', 'ABCDX']
  const recover = (peer: string, flags: string) => `on ${peer} \`ipfs-cluster-service state recover ${flags}\``

  test.each<[Given]>([[{ x: log(three), b: lost(three) }], [{ x: lost(three) }]])(
    'there is no advice while unreachable peers may still have the log',
    (given) => expect(verdict(given)).toEqual({ type: 'unknown' }),
  )

  test.each<[string, Given, string]>([
    ['recover from itself', { x: log(three), a: lost(three), b: lost(three) }, recover('x', '--readmit a,b')],
    [
      'recover from the sole survivor',
      { x: lost(three), a: log(three), b: lost(three) },
      recover('a', '--readmit b,x'),
    ],
    [
      'recover several survivors together',
      { x: log(five), a: log(five), b: lost(five), c: lost(five), d: lost(five) },
      `stop them all, run ${recover('a', '--peers x --readmit b,c,d')}, ${recover('x', '--peers a --readmit b,c,d')}`,
    ],
    ['recover from a non-voter', { x: lost('AXb'), a: lost('AXb'), b: log('AXb') }, recover('b', '--readmit a,x')],
    ['start the others if none has a log', { x: lost(three), b: lost(three) }, 'readmit them. Start the other peers'],
  ])('the advice is to %s', (_, given, advice) => {
    expect(verdict(given)).toEqual({ type: 'quorum-lost', advice: expect.stringContaining(advice) })
  })

  // The peers on the other side may see the same with the roles reversed, and two recoveries would make two clusters.
  test.each<[string, Given, string, RegExp]>([
    [
      'an unreachable peer may have newer pins',
      { x: log(five), b: lost(five), c: lost(five), d: lost(five) },
      'quorum-lost',
      /^b, c, d lost their logs.* a cannot be reached and may have pins that the others lack: start them first/,
    ],
    [
      'the cluster was recovered without this peer',
      { x: log(three), b: log(three, 'two'), a: lost(three) },
      'foreign',
      /^b now belongs to cluster two, but the local log belongs to cluster one.*start it with --bootstrap/,
    ],
  ])('the advice is not to recover if %s', (_, given, type, advice) => {
    expect(verdict(given)).toEqual({ type, advice: expect.stringMatching(advice) })
    expect(verdict(given)).toMatchObject({ advice: expect.not.stringContaining('state recover') })
  })
})
