import type { PeerId } from '@cluster/interface'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { expect, test } from 'vitest'
import type { RaftSession } from '../../src/session/session.ts'
import type { StartDeps } from '../../src/start/deps.ts'
import { unnotifiedRemoval } from '../../src/start/unnotified-removal.ts'
import { infoOf } from './peer-info.ts'

test.for([
  { size: 3, seconds: [5, 10] },
  { size: 100, seconds: [50, 100] },
])('without a leader, one of $size members checks for its removal after $seconds s', async ({ size, seconds }) => {
  const members = Array.from({ length: size }, (_, i) => `peer ${i}`)
  const clock = new VirtualClock()
  const startedAt = clock.now()
  const askedAfter = new Set<number>()
  const id = async (peer: PeerId) => {
    askedAfter.add((clock.now() - startedAt) / 1_000)
    return infoOf(peer, members)
  }
  const stop = new AbortController()
  const network = { connections: { isConnected: () => true } }
  const deps = { self: 'peer 0', remote: { id }, network, clock, logger: new MemoryLogger(), signal: stop.signal }
  const membership = { leader: () => undefined, peers: () => members, until: async () => true }

  const removed = unnotifiedRemoval(deps as unknown as StartDeps, { membership } as unknown as RaftSession)
  await settle()
  await clock.advance(101_000)
  stop.abort(new Error('stopped'))

  await expect(removed).rejects.toThrow('stopped')
  expect([...askedAfter].slice(0, 2)).toEqual(seconds)
})
