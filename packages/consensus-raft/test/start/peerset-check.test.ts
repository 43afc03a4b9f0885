import type { PeerInfo } from '@cluster/interface'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { type Mismatch, PeersetCheck } from '../../src/start/peerset-check.ts'
import { infoOf } from './peer-info.ts'

test('the check waits for a slow member that connects between two polls', async () => {
  const connected = new Set<string>()
  const answer = Promise.withResolvers<PeerInfo>()
  const found: Mismatch[] = []
  const check = new PeersetCheck({
    self: 'a',
    remote: { id: () => answer.promise },
    members: () => ['a', 'b', 'c'],
    isConnected: (peer) => connected.has(peer),
    addressesOf: () => [],
    onMismatch: (mismatch) => found.push(mismatch),
    clock: new VirtualClock(),
    logger: new MemoryLogger(),
  })
  connected.add('b')
  let isSettled = false
  const settled = check.settled().then(() => {
    isSettled = true
  })
  await settle()
  expect(isSettled).toBe(false)
  answer.resolve(infoOf('b', ['a', 'b']))
  await settled
  check.end()
  expect(found).toEqual([{ peer: 'b', onlyHere: ['c'], onlyThere: [], isListed: true, address: '/p2p/b' }])
})

test('the check asks a few members of a large cluster at a time, and all of them in the end', async () => {
  const members = Array.from({ length: 100 }, (_, i) => `peer ${i}`)
  const asked: string[] = []
  const clock = new VirtualClock()
  const check = new PeersetCheck({
    self: 'peer 0',
    remote: {
      async id(peer) {
        asked.push(peer)
        return infoOf(peer, members)
      },
    },
    members: () => members,
    isConnected: () => true,
    addressesOf: () => [],
    onMismatch: () => {},
    clock,
    logger: new MemoryLogger(),
  })
  expect(asked).toHaveLength(8)
  await clock.advance(10_000)
  check.end()
  expect(asked.sort()).toEqual(members.slice(1).sort())
})
