import { Group } from '@cluster/consensus-raft/harness'
import { isClusterError, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/pinset/harness'
import { expect, test } from 'vitest'
import { GatedState } from '../../src/node/gated-state.ts'
import { ReadGate } from '../../src/node/read-gate.ts'

test('reads on a restarted peer wait for it to catch up, and are rejected after a timeout', async () => {
  const group = await Group.start(['a', 'b', 'c'])
  const leader = await group.untilLeader()
  const follower = await group.untilFollower()
  const write = (n: number) => group.outcome(leader.consensus.logPin(pinOf(cidOf(n), { name: `pin ${n}` })))
  await write(1)
  await group.stop(follower.id)
  group.isolate(follower.id)
  await write(2)
  const back = await group.add(follower.id)
  group.isolate(follower.id)
  const gate = new ReadGate({ membership: back.membership, clock: group.clock, waitMs: 1_000 })
  const gated = new GatedState(back.state, gate)
  const refused = group.outcome(gated.get(cidOf(2)))
  await expect(refused).rejects.toSatisfy((err) => isClusterError(err, 'CATCHING_UP'))
  const read = gated.get(cidOf(2))
  group.heal()
  expect(await group.outcome(read)).toMatchObject({ name: 'pin 2' })
  group.isolate(follower.id)
  await group.until(() => back.raft.leader === undefined)
  expect(await gated.get(cidOf(2))).toMatchObject({ name: 'pin 2' })
})
