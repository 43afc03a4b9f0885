import type { LogStatus } from '@cluster/raft'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { adviceOf, ImpasseWatch } from '../src/peer/impasse.ts'
import { LogStatuses } from '../src/peer/log-statuses.ts'

const members = ['a', 'b', 'c'].map((id) => ({ id, suffrage: 'voter' }) as const)
const word = (log: LogStatus['log'], group: string | undefined = 'one'): LogStatus => ({
  ...{ log, group, members, isNew: false },
})
const advice = (self: string, words: Record<string, LogStatus>) => adviceOf(self, new Map(Object.entries(words)))

describe('without a leader', () => {
  test('nothing is to be decided while those that are silent may have the log', () => {
    expect(advice('a', { a: word('member'), b: word('lost') })).toBeUndefined()
    expect(advice('b', { b: word('lost') })).toBeUndefined()
  })

  test('the one that is left is to go on, once too many have lost their logs: all say the same', () => {
    const words = { a: word('member'), b: word('lost'), c: word('lost') }
    const text = advice('a', words)
    expect(text).toContain('b, c lost their logs')
    expect(text).toContain('on a `ipfs-cluster-service state recover --readmit b,c`')
    expect(advice('b', words)).toBe(text)
  })

  test('several that are left go on together', () => {
    const five = ['a', 'b', 'c', 'd', 'e'].map((id) => ({ id, suffrage: 'voter' }) as const)
    const of = (log: LogStatus['log']) => ({ ...word(log), members: five })
    const text = advice('a', { a: of('member'), b: of('member'), c: of('lost'), d: of('lost'), e: of('lost') })
    expect(text).toContain('on a `ipfs-cluster-service state recover --peers b --readmit c,d,e`')
    expect(text).toContain('on b `ipfs-cluster-service state recover --peers a --readmit c,d,e`')
    expect(text).toContain('stop them all')
    expect(text).not.toContain('cannot be asked')
  })

  test('who may have newer pins is to be started first', () => {
    const five = ['a', 'b', 'c', 'd', 'e'].map((id) => ({ id, suffrage: 'voter' }) as const)
    const of = (log: LogStatus['log']) => ({ ...word(log), members: five })
    const text = advice('a', { a: of('member'), c: of('lost'), d: of('lost'), e: of('lost') })
    expect(text).toContain('b cannot be asked, and may have pins that the others lack: start them first')
    expect(text).toContain('on a `ipfs-cluster-service state recover --readmit c,d,e`')
  })

  test('when nobody that answers has a log, the others are to be started', () => {
    expect(advice('b', { b: word('lost'), c: word('lost') })).toMatch(/^b, c lost their logs.*Start the others/)
  })

  test('a peer whose cluster was recovered without it is not told to recover itself', () => {
    const text = advice('a', { a: word('member'), b: word('member', 'two'), c: word('lost') })
    expect(text).toContain('b is of cluster two now, the log here is of cluster one')
    expect(text).toContain('start it with --bootstrap')
  })
})

test('the advice comes when the others have answered, again after a minute, and not once somebody leads', async () => {
  const clock = new VirtualClock()
  const logger = new MemoryLogger()
  const remote = { id: () => Promise.reject(new Error('not asked')) }
  const standings = new LogStatuses({ requestLogStatus: async () => word('lost'), remote })
  const own = () => word('member')
  standings.say(own)
  let leader: string | undefined
  const watch = new ImpasseWatch({
    ...{ self: 'a', standings, own, leader: () => leader, isConnected: () => true, clock, logger },
  })
  const said = () => logger.lines.filter(({ level }) => level === 'error').length
  const pass = async (ms: number) => {
    for (let left = ms; left > 0; left -= 1_000) {
      await clock.advance(1_000)
      await settle()
    }
  }
  await pass(6_000)
  expect(said()).toBe(1)
  await pass(30_000)
  expect(said()).toBe(1)
  await pass(40_000)
  expect(said()).toBe(2)
  leader = 'b'
  await pass(120_000)
  expect(said()).toBe(2)
  watch.end()
})
