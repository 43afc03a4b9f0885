import { type CidText, type DecidePin, type Pin, PinType, pinOf } from '@cluster/interface'
import { inPlaceOf, needsOf, withNeeds } from '@cluster/pinset'
import { describe, expect, it } from 'vitest'
import { cidOf } from '../commands.ts'
import { Group, type Peer } from './group.ts'

const shard: Pin = { ...pinOf(cidOf(1), { name: 'shard' }), type: PinType.shard, maxDepth: 1 }
const joining =
  ({ state }: Peer, add: string): DecidePin =>
  async () => {
    const stored = await state.get(shard.cid)
    return withNeeds(shard, stored, { isRooted: false, adds: [...needsOf(stored).adds, add] })
  }

/**
 * Runs `write`, a read-modify-write on a follower. Between its read and its write, another write (`first`) reaches the
 * leader.
 */
async function overtaken(write: (peer: Peer) => Promise<void>, first: (leader: Peer) => Promise<void>) {
  const group = await Group.start(['a', 'b', 'c'])
  const leader = await group.untilLeader()
  const follower = await group.untilFollower()
  await group.outcome(leader.consensus.logPin(joining(leader, 'one')))
  await group.until(() => follower.raft.appliedIndex === leader.raft.appliedIndex)
  let isFirst = true
  group.intercept = async (_, __, method) => {
    if (!isFirst || method === 'readIndex') return
    isFirst = false
    await first(leader)
  }
  await group.outcome(write(follower))
  await group.until(() => follower.raft.appliedIndex === leader.raft.appliedIndex)
  return { stored: await leader.state.get(shard.cid), calls: group.calls.length }
}

const addsOf = (pin: Pin | undefined): readonly CidText[] => needsOf(pin).adds

describe('writes to the parts of sharded content', () => {
  it('preserve the needs of both peers when two write concurrently', async () => {
    const { stored, calls } = await overtaken(
      (peer) => peer.consensus.logPin(joining(peer, 'two')),
      (leader) => leader.consensus.logPin(joining(leader, 'three')),
    )
    expect(addsOf(stored)).toEqual(['one', 'three', 'two'])
    expect(calls).toBe(2)
  })

  it('recompute an unpin that races with an add', async () => {
    const { stored } = await overtaken(
      (peer) =>
        peer.consensus.logUnpin(async () => {
          const known = await peer.state.get(shard.cid)
          if (known === undefined || addsOf(known).length > 1) return undefined
          return withNeeds(known, known, { isRooted: false, adds: [] })
        }),
      (leader) => leader.consensus.logPin(joining(leader, 'two')),
    )
    expect(addsOf(stored)).toEqual(['one', 'two'])
  })

  it('do not restore a part that was unpinned in the meantime', async () => {
    const { stored } = await overtaken(
      (peer) =>
        peer.consensus.logPin(async () => {
          const known = await peer.state.get(shard.cid)
          return known && inPlaceOf(known, { ...known, name: 'moved' })
        }),
      (leader) =>
        leader.consensus.logUnpin(async () => {
          const known = await leader.state.get(shard.cid)
          return known && withNeeds(known, known, { isRooted: false, adds: [] })
        }),
    )
    expect(stored).toBeUndefined()
  })

  it('are accepted from Go peers, which either copy the needs or omit them', async () => {
    const group = await Group.start(['a'])
    const { consensus, state } = await group.untilLeader()
    await group.outcome(consensus.logPin(withNeeds(shard, undefined, { isRooted: true, adds: ['one'] })))
    const stored = (await state.get(shard.cid)) ?? shard
    await group.outcome(consensus.logPin({ ...stored, name: 'moved' }))
    expect(await state.get(shard.cid)).toMatchObject({ name: 'moved', metadata: stored.metadata })
    await group.outcome(consensus.logPin(shard))
    expect(needsOf(await state.get(shard.cid))).toEqual({ isRooted: true, adds: [] })
    await group.outcome(consensus.logUnpin(pinOf(shard.cid)))
    expect(state.count).toBe(0)
  })

  it('do not affect user metadata on a regular pin', async () => {
    const group = await Group.start(['a'])
    const { consensus, state } = await group.untilLeader()
    for (const name of ['version=1 me', 'version=2 you', 'us']) {
      await group.outcome(consensus.logPin(pinOf(cidOf(2), { metadata: { 'shard-needed-by': name } })))
      expect((await state.get(cidOf(2)))?.metadata).toEqual({ 'shard-needed-by': name })
    }
  })
})
