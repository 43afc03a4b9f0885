import type { RaftChange } from '@cluster/raft'
import { MemoryLogger, settle } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { Promotion } from '../../src/session/promotion.ts'

test('a peer that is removed and re-added during its promotion is still promoted', async () => {
  let notify: (change: RaftChange) => void = () => undefined
  const attempts: { readonly signal: AbortSignal | undefined; readonly end: PromiseWithResolvers<void> }[] = []
  const promotion = new Promotion(
    {
      id: 'a',
      addMember: (_, { signal } = {}) => {
        const end = Promise.withResolvers<void>()
        attempts.push({ signal, end })
        return end.promise
      },
      onChange(listener) {
        notify = listener
        return () => undefined
      },
    },
    new MemoryLogger(),
  )
  const isLed = { role: 'leader', leader: 'a', term: 1, group: undefined, applied: 1 } as const
  const without = { servers: [{ id: 'a', suffrage: 'voter' }] } as const
  const joining = { servers: [...without.servers, { id: 'b', suffrage: 'non-voter' }] } as const
  for (const configuration of [joining, without, joining]) notify({ ...isLed, configuration })
  expect(attempts[0]?.signal?.aborted).toBe(true)
  // Reject the aborted attempt only now, because real raft checks the abort signal only on its next tick.
  attempts[0]?.end.reject(attempts[0].signal?.reason)
  await settle()
  expect(attempts).toHaveLength(2)
  promotion.stop()
})
