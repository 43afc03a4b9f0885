import { fakeReadyStatus } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { oldMembers } from '../src/upgrade/old-members.ts'
import { restartFinding } from '../src/upgrade/run-check.ts'

const noGraph = new Map<string, string[]>()

it.each([
  { peers: 'abc', voters: 'abc', down: '', level: 'PASS' },
  { peers: 'abc', voters: 'abc', down: 'c', level: 'FAIL' },
  { peers: 'abc', voters: undefined, down: 'c', level: 'FAIL' },
  { peers: 'abc', voters: 'abc', down: 'a', level: 'PASS' },
  { peers: 'abcd', voters: 'bcd', down: 'd', level: 'PASS' },
  { peers: 'abcd', voters: 'abc', down: 'd', level: 'PASS' },
  { peers: 'a', voters: 'a', down: '', level: 'WARN' },
  { peers: 'ab', voters: 'ab', down: '', level: 'WARN' },
  { peers: 'abc', voters: 'ab', down: 'c', level: 'WARN' },
  { peers: 'ab', voters: 'ab', down: 'b', level: 'FAIL' },
])('restarting a, with the voters $voters of $peers and $down down: $level', ({ peers, voters, down, level }) => {
  const listed = [...peers].map((id) => ({ id, version: '1.0.0', error: down.includes(id) ? 'unreachable' : '' }))
  const quorum = voters === undefined ? {} : { quorum: { voters: [...voters], down: [], failureTolerance: 0 } }
  expect(restartFinding('a', listed, { ...fakeReadyStatus, ...quorum }, noGraph).level).toBe(level)
})

it('a voter that answers, but is down for raft, does not count', () => {
  const listed = [...'abc'].map((id) => ({ id, version: '1.0.0', error: '' }))
  const quorum = { voters: [...'abc'], down: ['c'], failureTolerance: 0 }
  expect(restartFinding('a', listed, { ...fakeReadyStatus, quorum }, noGraph).level).toBe('FAIL')
})

it('warns that writes stop while the only relay restarts', () => {
  const listed = [...'abc'].map((id) => ({ id, version: '1.0.0', error: '' }))
  const quorum = { voters: [...'abc'], down: [], failureTolerance: 0, neededRelays: ['a'] }
  const levelOf = (self: string) => restartFinding(self, listed, { ...fakeReadyStatus, quorum }, noGraph).level
  expect([levelOf('a'), levelOf('b')]).toEqual(['WARN', 'PASS'])
})

const allUp = (peers: string) => [...peers].map((id) => ({ id, version: '1.0.0', error: '' }))

it.each([
  ['knows no leader', { leader: undefined }],
  ['is not ready', { ready: false }],
])('fails if the peer %s, although all peers answer', (text, status) => {
  expect(restartFinding('a', allUp('abc'), { ...fakeReadyStatus, ...status }, noGraph)).toMatchObject({
    level: 'FAIL',
    text: expect.stringContaining(text),
  })
})

it.each([
  { peers: 'abc', cut: [], level: 'PASS' },
  { peers: 'abc', cut: ['bc', 'cb'], level: 'FAIL' },
  { peers: 'abc', cut: ['cb'], level: 'FAIL' },
  { peers: 'abcde', cut: ['bc', 'de'], level: 'PASS' },
  { peers: 'abcde', cut: ['bd', 'be', 'cd', 'ce'], level: 'FAIL' },
])('restarting a of $peers, with the links $cut broken: $level', ({ peers, cut, level }) => {
  const broken = new Set<string>(cut)
  const links = new Map(
    [...peers].map((from) => [from, [...peers].filter((to) => to !== from && !broken.has(from + to))]),
  )
  expect(restartFinding('a', allUp(peers), fakeReadyStatus, links).level).toBe(level)
})

it('names the other members that run a release before the last, but no Go peer and none that is down', () => {
  const listed = Object.entries({ self: '1.2.0', go: '1.1.6', last: '2.0.0', down: '' }).map(([id, version]) => ({
    id,
    version,
  }))
  expect(oldMembers('self', listed)).toBeUndefined()
  const finding = oldMembers('self', [...listed, { id: 'a', version: '1.3.0' }, { id: 'b', version: '1.0.0' }])
  expect(finding).toMatchObject({ level: 'FAIL', text: expect.stringMatching(/^a, b run a release before 2.0.0/) })
})
