import { ClusterError, isClusterError, type Pin, pinOf } from '@cluster/interface'
import { describe, expect, test } from 'vitest'
import { cidOf } from '../commands.ts'
import { Group, type Peer } from './group.ts'

const ids = ['a', 'b', 'c']
const pin = (n: number): Pin => pinOf(cidOf(n), { name: `pin ${n}` })
const others = (group: Group, peer: Peer): Peer[] => [...group.peers.values()].filter((other) => other !== peer)
const codeOf = async (group: Group, read: Promise<void>): Promise<string | undefined> =>
  group.outcome(
    read.then(
      () => undefined,
      (err: unknown) => (isClusterError(err) ? err.code : String(err)),
    ),
  )

describe('a consistent read', () => {
  test('sees, on every peer, all writes that any peer has acknowledged', async () => {
    const group = await Group.start(ids)
    await group.untilLeader()
    for (let n = 0; n < 30; n++) {
      const [writer, reader] = [group.at(ids[n % 3] ?? ''), group.at(ids[(n + 1) % 3] ?? '')]
      await group.outcome(writer.consensus.logPin(pin(n)))
      await group.outcome(reader.consensus.readBarrier())
      expect(await reader.state.get(cidOf(n))).toMatchObject({ name: `pin ${n}` })
    }
  })

  test('needs a quorum: a partitioned leader does not serve stale state', async () => {
    const group = await Group.start(ids, { waitForLeaderMs: 2_000 })
    const old = await group.untilLeader()
    group.isolate(old.id)
    const read = old.consensus.readBarrier()
    read.catch(() => undefined)
    const leader = await group.untilLeader()
    await group.outcome(leader.consensus.logPin(pin(1)))
    expect(await codeOf(group, read)).toBe('NO_LEADER')
    expect(await old.state.get(cidOf(1))).toBeUndefined()
  })

  test('continues with the next leader', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    const [reader] = others(group, leader)
    let asked = 0
    group.intercept = (_from, to) => {
      if (asked++ === 0) group.isolate(to)
    }
    await group.outcome(reader?.consensus.readBarrier() ?? Promise.reject(new Error('no reader')))
    expect(asked).toBeGreaterThan(0)
  })

  test.each([
    ['NO_CONSISTENT_READ under a Go leader', "rpc: can't find method ReadIndex", 'NO_CONSISTENT_READ'],
    ["the leader's error if the leader has the method", 'unexpected', 'RPC_FAILED'],
  ])('fails with %s', async (_, why, code) => {
    const group = await Group.start(ids)
    await group.untilLeader()
    const follower = await group.untilFollower()
    group.intercept = () => {
      throw new ClusterError('RPC_FAILED', { why })
    }
    expect(await codeOf(group, follower.consensus.readBarrier())).toBe(code)
  })

  test('stops when its signal aborts', async () => {
    const group = await Group.start(ids)
    const follower = await group.untilFollower()
    for (const peer of others(group, follower)) group.isolate(peer.id)
    const control = new AbortController()
    const read = follower.consensus.readBarrier({ signal: control.signal })
    control.abort(new Error('enough'))
    expect(await codeOf(group, read)).toBe('Error: enough')
  })
})

describe('the age of the state', () => {
  test('is zero on the leader, and less than two heartbeats on a follower', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    await group.outcome(leader.consensus.logPin(pin(1)))
    await group.advance(3_000)
    expect(leader.freshness.now()).toEqual({ appliedIndex: leader.raft.appliedIndex, ageMs: 0 })
    const { appliedIndex, ageMs } = follower.freshness.now()
    expect(appliedIndex).toBe(leader.raft.appliedIndex)
    expect(ageMs).toBeLessThan(1_000)
  })

  test('grows on a partitioned peer, whether leader or follower', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    await group.outcome(leader.consensus.logPin(pin(1)))
    await group.advance(1_000)
    for (const peer of group.peers.values()) group.isolate(peer.id)
    await group.advance(60_000)
    for (const { freshness } of group.peers.values()) {
      const { ageMs = 0 } = freshness.now()
      expect(ageMs).toBeGreaterThan(50_000)
      expect(ageMs).toBeLessThanOrEqual(61_000)
    }
    group.heal()
    await group.untilLeader()
    await group.advance(1_000)
    for (const { freshness } of group.peers.values()) expect(freshness.now().ageMs).toBeLessThan(1_000)
  })

  test.each([
    ['cut off', true],
    ['reachable', false],
  ])('includes a pause of the process, whose peers are then %s', async (_state, isCutOff) => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    await group.outcome(leader.consensus.logPin(pin(1)))
    await group.advance(1_000)
    const ages = () => [...group.peers.values()].map(({ freshness }) => freshness.now().ageMs ?? 0)
    group.pause(60_000)
    if (isCutOff) for (const id of ids) group.isolate(id)
    expect(Math.min(...ages())).toBeGreaterThanOrEqual(60_000)
    await group.advance(1_000)
    expect(Math.min(...ages())).toBeGreaterThanOrEqual(61_000)
    await group.advance(5_000)
    expect(ages().map((ageMs) => ageMs > 60_000)).toEqual(ids.map(() => isCutOff))
  })

  test('is unknown before the first contact with a leader', async () => {
    const group = new Group()
    const isolated = await group.add('d')
    expect(isolated.freshness.now()).toEqual({ appliedIndex: 0, ageMs: undefined })
  })
})
