import type { LogStatus } from '@cluster/raft'
import { expect, it } from 'vitest'
import { LogStatuses } from '../src/peer/log-statuses.ts'

const word: LogStatus = { log: 'none', group: undefined, members: [], isNew: false }

it('keeps what others say only as long as it is to be decided how this peer starts', () => {
  const standings = new LogStatuses({
    requestLogStatus: async () => word,
    remote: { id: () => Promise.reject(new Error('not asked')) },
  })
  expect(() => standings.tell('a', word)).toThrow('starting')
  standings.say(() => word)
  for (let n = 0; n < 2_000; n++) standings.tell(`peer ${n}`, word)
  expect(standings.heard.size).toBe(1_000)
  standings.decided()
  expect(standings.tell('a', word)).toBe(word)
  expect(standings.heard.size).toBe(0)
})
