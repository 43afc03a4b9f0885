import type { LogStatus } from '@cluster/raft'
import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { LogStatuses } from '../../src/membership/log-statuses.ts'

const status: LogStatus = { log: 'none', group: undefined, members: [], isNew: false }

it('stores the statuses of other peers only until it is decided how this peer starts', () => {
  const logStatuses = new LogStatuses({
    self: 'x',
    clock: new VirtualClock(),
    requestLogStatus: async () => status,
    remote: { id: () => Promise.reject(new Error('not asked')) },
  })
  expect(() => logStatuses.handleRequest('a', status)).toThrow('starting')
  logStatuses.setOwn(() => status)
  for (let n = 0; n < 2_000; n++) logStatuses.handleRequest(`peer ${n}`, status)
  expect(logStatuses.received.size).toBe(1_000)
  logStatuses.decided()
  expect(logStatuses.handleRequest('a', status)).toBe(status)
  expect(logStatuses.received.size).toBe(0)
})
