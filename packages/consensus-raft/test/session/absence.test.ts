import { pinOf } from '@cluster/interface'
import { expect, test } from 'vitest'
import { cidOf } from '../commands.ts'
import { Group, type Peer } from './group.ts'

const pin = pinOf(cidOf(1))

async function started(ids = ['a', 'b', 'c']) {
  const group = await Group.start(ids)
  const leader = await group.untilLeader()
  for (const { membership } of group.peers.values()) await group.outcome(membership.whenCaughtUp())
  await group.outcome(leader.consensus.logPin(pin))
  await group.advance(500)
  /** What a gateway would say about the pin. */
  const answerOf = ({ absence, state }: Peer) =>
    group.outcome(
      absence.applyMissed().then(
        async () => ((await state.get(pin.cid)) ? 'served' : 'gone'),
        (err) => err.code,
      ),
    )
  const unpin = async () => group.outcome((await group.untilLeader()).consensus.logUnpin(pin))
  return { group, leader, follower: await group.untilFollower(), answerOf, unpin }
}

test('a peer that is in step with its leader asks nobody', async () => {
  const { group, answerOf } = await started()
  group.calls.length = 0
  for (const peer of group.peers.values()) expect(await answerOf(peer)).toBe('served')
  expect(group.calls).toEqual([])
})

test('a restarted peer answers only once it has applied what it missed', async () => {
  const { group, follower, answerOf, unpin } = await started()
  await group.stop(follower.id)
  await unpin()
  group.isolate(follower.id)
  const back = await group.add(follower.id)
  await group.advance(20_000)
  expect(await answerOf(back)).toBe('CATCHING_UP')
  group.heal()
  await group.until(() => back.raft.leader !== undefined)
  expect(await answerOf(back)).toBe('gone')
})

test.each(['leader', 'follower'] as const)('a %s that is cut off serves until it hears of a leader', async (role) => {
  const { group, answerOf, unpin, ...peers } = await started()
  const peer = peers[role]
  group.isolate(peer.id)
  await unpin()
  for (let second = 0; second < 8; second++) {
    expect(await answerOf(peer)).toBe('served')
    await group.advance(1_000)
  }
  const answers: Promise<boolean>[] = []
  peer.raft.onChange(({ leader }) => {
    if (leader) answers.push(peer.absence.applyMissed().then(async () => (await peer.state.get(pin.cid)) === undefined))
  })
  group.heal()
  await group.until(() => answers.length > 0)
  expect(await group.outcome(Promise.all(answers))).not.toContain(false)
})

test.each([2_000, 60_000])('a leader that was paused for %i ms does not go by its lease', async (ms) => {
  const { group, leader, answerOf, unpin } = await started()
  // All peers share one clock, so the isolation stands for the time in which only the others ran.
  group.isolate(leader.id)
  group.pause(ms)
  const answer = leader.absence.applyMissed()
  let isAnswered = false
  const settled = answer.catch(() => {}).then(() => (isAnswered = true))
  await group.advance(100)
  expect(isAnswered).toBe(false)
  await unpin()
  group.heal()
  await group.outcome(settled)
  await group.until(() => leader.raft.leader !== undefined && !leader.raft.isLeader)
  expect(await answerOf(leader)).toBe('gone')
})

test('a peer that wakes up alone answers nothing, and one with a quorum answers at once', async () => {
  const { group, leader, follower, answerOf } = await started()
  group.isolate(follower.id)
  group.pause(60_000)
  const wokeAt = group.clock.monotonic()
  expect(await answerOf(leader)).toBe('served')
  expect(group.clock.monotonic() - wokeAt).toBeLessThan(500)
  await group.advance(20_000)
  expect(await answerOf(follower)).toBe('CATCHING_UP')
})

test('one of two voters needs no quorum after a restart, unless its log has a write that it has not applied', async () => {
  const { group, leader, follower, answerOf } = await started(['a', 'b'])
  await group.stop(follower.id)
  leader.consensus.logUnpin(pin).catch(() => {})
  await group.advance(100)
  await group.stop(leader.id)
  expect(await answerOf(await group.add(follower.id))).toBe('served')
  await group.stop(follower.id)
  expect(await answerOf(await group.add(leader.id))).toBe('CATCHING_UP')
})
