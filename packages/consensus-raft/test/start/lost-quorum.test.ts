import type { LogStatus } from '@cluster/raft'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { LogStatuses } from '../../src/start/log-statuses.ts'
import { adviceOf, LostQuorumWatch } from '../../src/start/lost-quorum.ts'

const members = ['a', 'b', 'c'].map((id) => ({ id, suffrage: 'voter' }) as const)
const status = (log: LogStatus['log'], group: string | undefined = 'one'): LogStatus => ({
  ...{ log, group, members, isNew: false },
})
const advice = (self: string, statuses: Record<string, LogStatus>) => adviceOf(self, new Map(Object.entries(statuses)))

describe('without a leader', () => {
  test('gives no advice while unreachable peers may still have the log', () => {
    expect(advice('a', { a: status('member'), b: status('lost') })).toBeUndefined()
    expect(advice('b', { b: status('lost') })).toBeUndefined()
  })

  test('all peers advise recovering from the sole survivor once too many have lost their logs', () => {
    const statuses = { a: status('member'), b: status('lost'), c: status('lost') }
    const text = advice('a', statuses)
    expect(text).toContain('b, c lost their logs')
    expect(text).toContain('on a `ipfs-cluster-service state recover --readmit b,c`')
    expect(advice('b', statuses)).toBe(text)
  })

  test('advises several survivors to recover together', () => {
    const five = ['a', 'b', 'c', 'd', 'e'].map((id) => ({ id, suffrage: 'voter' }) as const)
    const of = (log: LogStatus['log']) => ({ ...status(log), members: five })
    const text = advice('a', { a: of('member'), b: of('member'), c: of('lost'), d: of('lost'), e: of('lost') })
    expect(text).toContain('on a `ipfs-cluster-service state recover --peers b --readmit c,d,e`')
    expect(text).toContain('on b `ipfs-cluster-service state recover --peers a --readmit c,d,e`')
    expect(text).toContain('stop them all')
    expect(text).not.toContain('cannot be reached')
  })

  test('advises first starting peers that may have newer pins', () => {
    const five = ['a', 'b', 'c', 'd', 'e'].map((id) => ({ id, suffrage: 'voter' }) as const)
    const of = (log: LogStatus['log']) => ({ ...status(log), members: five })
    const text = advice('a', { a: of('member'), c: of('lost'), d: of('lost'), e: of('lost') })
    expect(text).toContain('b cannot be reached and may have pins that the others lack: start them first')
    // b may see the same with the roles reversed, and the two commands would make two clusters.
    expect(text).not.toContain('state recover')
  })

  test('advises recovering from a non-voter that has the only log', () => {
    const of = (log: LogStatus['log']): LogStatus => ({
      ...status(log),
      members: [...members, { id: 'd', suffrage: 'non-voter' }],
    })
    const text = advice('a', { a: of('lost'), b: of('lost'), c: of('lost'), d: of('member') })
    expect(text).toContain('on d `ipfs-cluster-service state recover --readmit a,b,c`')
  })

  test('advises starting the other peers if no reachable peer has a log', () => {
    expect(advice('b', { b: status('lost'), c: status('lost') })).toMatch(
      /^b, c lost their logs.*Start the other peers/,
    )
  })

  test('does not advise a peer to recover itself if its cluster was recovered without it', () => {
    const text = advice('a', { a: status('member'), b: status('member', 'two'), c: status('lost') })
    expect(text).toContain('b now belongs to cluster two, but the local log belongs to cluster one')
    expect(text).toContain('start it with --bootstrap')
    expect(text).not.toContain('state recover')
  })
})

test('logs the advice once the other peers have replied, repeats it after a minute, and stops when there is a leader', async () => {
  const clock = new VirtualClock()
  const logger = new MemoryLogger()
  const remote = { id: () => Promise.reject(new Error('not asked')) }
  const logStatuses = new LogStatuses({
    clock: new VirtualClock(),
    requestLogStatus: async () => status('lost'),
    remote,
  })
  const own = () => status('member')
  logStatuses.setOwn(own)
  let leader: string | undefined
  const watch = new LostQuorumWatch({
    ...{ self: 'a', logStatuses, own, leader: () => leader, isConnected: () => true, clock, logger },
  })
  const logged = () => logger.lines.filter(({ level }) => level === 'error').length
  const pass = async (ms: number) => {
    for (let left = ms; left > 0; left -= 1_000) {
      await clock.advance(1_000)
      await settle()
    }
  }
  await pass(6_000)
  expect(logged()).toBe(1)
  await pass(30_000)
  expect(logged()).toBe(1)
  await pass(40_000)
  expect(logged()).toBe(2)
  leader = 'b'
  await pass(120_000)
  expect(logged()).toBe(2)
  watch.end()
})
