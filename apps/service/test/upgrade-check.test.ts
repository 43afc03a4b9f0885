import { fakeReadyStatus } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { restartFinding } from '../src/upgrade/run-check.ts'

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
  expect(restartFinding('a', listed, { ...fakeReadyStatus, ...quorum }).level).toBe(level)
})

it('a voter that answers, but is down for raft, does not count', () => {
  const listed = [...'abc'].map((id) => ({ id, version: '1.0.0', error: '' }))
  const quorum = { voters: [...'abc'], down: ['c'], failureTolerance: 0 }
  expect(restartFinding('a', listed, { ...fakeReadyStatus, quorum }).level).toBe('FAIL')
})
