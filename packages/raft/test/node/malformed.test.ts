import { expect, test } from 'vitest'
import { Recorder } from '../../src/testing/transport-recorder.ts'
import { Group } from './group.ts'

test('drops a malformed request, even while the node is sending requests of its own', async () => {
  const group = await Group.start({ ids: ['a', 'b', 'c'] })
  const leader = await group.untilLeader()
  const stranger = new Recorder({ id: 'x', transport: group.network.transport('x') })
  await stranger.transport.start()
  const header = { from: 'x', to: leader.id, term: 2 ** 50 }
  for (let id = 1; id <= 2_000; id++) {
    stranger.transport.send({ ...header, id, type: 'heartbeat' })
    if (id % 50 === 0) await group.clock.advance(10)
  }
  await group.clock.advance(100)
  expect(stranger.unreachable.length).toBe(2_000)
  await stranger.transport.stop()
})
