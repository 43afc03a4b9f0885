import { type Pin, pinOf } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { cidOf } from '../commands.ts'
import { Group, type Peer } from './group.ts'

const cid = cidOf(1)
const peer = '12D3KooWKVPxPdHKZxHXJc82becvn7fBuL6DzgKSCxurjXa4QyuE'
const first = pinOf(cid, { name: 'first' })

/**
 * Runs a peer's read-modify-write of a pin, and lets a user's write reach the leader between the read and the write.
 */
async function overtaken(
  decided: (peer: Peer) => Promise<void>,
  byUsers: (leader: Peer) => Promise<void>,
): Promise<Pin | undefined> {
  const group = await Group.start(['a', 'b', 'c'])
  const leader = await group.untilLeader()
  const follower = await group.untilFollower()
  await group.outcome(leader.consensus.logPin(first))
  await group.until(() => follower.raft.appliedIndex === leader.raft.appliedIndex)
  let isFirst = true
  group.intercept = async () => {
    if (!isFirst) return
    isFirst = false
    await byUsers(leader)
  }
  await group.outcome(decided(follower))
  await group.until(() => follower.raft.appliedIndex === leader.raft.appliedIndex)
  return leader.state.get(cid)
}

/** Reallocates a pin, as the reconciler does. */
const moved = ({ consensus, state }: Peer): Promise<void> =>
  consensus.logPin(async () => {
    const known = await state.get(cid)
    return known && { ...known, allocations: [peer] }
  })

describe('a conditional write', () => {
  it('does not restore a pin that was unpinned in the meantime', async () => {
    const stored = await overtaken(moved, ({ consensus }) => consensus.logUnpin(first))
    expect(stored).toBeUndefined()
  })

  it('preserves a concurrent change', async () => {
    const stored = await overtaken(moved, ({ consensus }) => consensus.logPin({ ...first, name: 'second' }))
    expect(stored).toMatchObject({ name: 'second', allocations: [peer] })
  })

  it('does not unpin a pin whose expiry was extended in the meantime', async () => {
    const expired = (peer: Peer): Promise<void> =>
      peer.consensus.logUnpin(async () => {
        const known = await peer.state.get(cid)
        return known?.expireAt === undefined ? known : undefined
      })
    const longer = { ...first, expireAt: 2_000_000_000n * 10n ** 9n }
    const stored = await overtaken(expired, ({ consensus }) => consensus.logPin(longer))
    expect(stored).toMatchObject({ expireAt: longer.expireAt })
  })

  it('is recomputed on the leader itself when a user writes first', async () => {
    const group = await Group.start(['a', 'b', 'c'])
    const leader = await group.untilLeader()
    await group.outcome(leader.consensus.logPin(first))
    let unpinned: Promise<void> | undefined
    const change = leader.consensus.logPin(async () => {
      const known = await leader.state.get(cid)
      unpinned ??= leader.consensus.logUnpin(first)
      return known && { ...known, allocations: [peer] }
    })
    await group.outcome(Promise.all([change, unpinned]))
    expect(await leader.state.get(cid)).toBeUndefined()
  })

  it('still succeeds after a leader change', async () => {
    const group = await Group.start(['a', 'b', 'c'])
    const old = await group.untilLeader()
    await group.outcome(old.consensus.logPin(first))
    group.isolate(old.id)
    const leader = await group.untilLeader()
    await group.until(() => leader.raft.status().applied === leader.raft.status().lastIndex)
    await group.outcome(moved(leader))
    expect(await leader.state.get(cid)).toMatchObject({ allocations: [peer] })
  })
})
