import { type AbortOptions, ClusterError, isClusterError, type Pin, pinOf } from '@cluster/interface'
import { stateHash } from '@cluster/pinset'
import { pause } from '@cluster/runtime'
import { describe, expect, test } from 'vitest'
import { encodeLogOp } from '../../src/log/log-op.ts'
import { cidOf } from '../commands.ts'
import { Group, type Peer } from './group.ts'

const ids = ['a', 'b', 'c']
const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i)
const pin = (n: number): Pin => pinOf(cidOf(n), { name: `pin ${n}` })
const untilEqual = async (group: Group): Promise<void> => {
  const peers = [...group.peers.values()]
  const last = Math.max(...peers.map(({ raft }) => raft.status().lastIndex))
  await group.until(() => peers.every(({ raft }) => raft.appliedIndex === last))
  const hashes = await Promise.all(peers.map(({ state }) => stateHash(state)))
  expect(new Set(hashes).size).toBe(1)
}
/** Advances time until the write fails, and returns its error. */
const failure = async (group: Group, write: Promise<void>): Promise<unknown> =>
  group.outcome(
    write.then(
      () => undefined,
      (err: unknown) => err,
    ),
  )
const others = (group: Group, peer: Peer): Peer[] => [...group.peers.values()].filter((other) => other !== peer)

describe('writes', () => {
  test('run locally on the leader, and take one forwarded call on a follower', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    await group.outcome(leader.consensus.logPin(pin(1)))
    expect(await leader.state.get(cidOf(1))).toMatchObject({ name: 'pin 1' })
    await group.outcome(follower.consensus.logPin(pin(2)))
    await group.outcome(follower.consensus.logUnpin(pin(1)))
    expect(group.calls).toEqual([`${follower.id}->${leader.id} write`, `${follower.id}->${leader.id} write`])
    expect([...(await Array.fromAsync(leader.state.list()))].flat().map(({ cid }) => cid)).toEqual([cidOf(2)])
    await untilEqual(group)
  })

  test('of a batch take one forwarded call, which the leader refuses whole if an entry is invalid', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    const writes = [1, 2].map((n) => ({ type: 'pin' as const, pin: pin(n) }))
    expect(await group.outcome(follower.consensus.logBatch(writes))).toBe(true)
    expect(group.calls).toEqual([`${follower.id}->${leader.id} write`])
    expect(follower.state.count).toBe(2)
    const entries = [encodeLogOp({ type: 'pin', pin: pin(3) }), Uint8Array.of(1)]
    await expect(leader.consensus.asLeader.logEntries(entries)).rejects.toMatchObject({ code: 'PIN_INVALID' })
    await untilEqual(group)
    expect(leader.state.count).toBe(2)
  })

  test('are readable on the peer that acknowledged them', async () => {
    const group = await Group.start(ids)
    await group.untilLeader()
    const follower = await group.untilFollower()
    for (let n = 0; n < 20; n++) {
      const startedAt = group.clock.monotonic()
      const names = group.outcome(
        (async () => {
          await follower.consensus.logPin(pin(n))
          const shown = await follower.state.get(cidOf(n))
          await follower.consensus.logUnpin(pin(n))
          return [shown?.name, (await follower.state.get(cidOf(n)))?.name]
        })(),
      )
      expect(await names).toEqual([`pin ${n}`, undefined])
      expect(group.clock.monotonic() - startedAt).toBeLessThan(100)
    }
  })

  test('converge to the same state when all peers write concurrently', async () => {
    const group = await Group.start(ids)
    await group.untilLeader()
    const writes = ids.flatMap((id, at) => range(100).map((n) => group.at(id).consensus.logPin(pin(at * 1_000 + n))))
    await group.outcome(Promise.all(writes))
    await untilEqual(group)
    expect(group.at('a').state.count).toBe(300)
  })

  test('wait for a leader, and complete as soon as there is one', async () => {
    const group = await Group.start(ids)
    const write = group.at('a').consensus.logPin(pin(1))
    await group.outcome(write)
    expect(group.at('a').raft.leader).toBeDefined()
  })

  test('time out without a quorum, naming the missing peers', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    for (const peer of others(group, leader)) group.isolate(peer.id)
    await group.until(() => leader.raft.leader === undefined)
    const before = group.clock.monotonic()
    const err = await failure(group, leader.consensus.logPin(pin(1)))
    expect(isClusterError(err, 'NO_LEADER') && err.data.missing).toEqual(others(group, leader).map(({ id }) => id))
    expect(group.clock.monotonic() - before).toBeLessThan(15_200)
    expect(group.clock.monotonic() - before).toBeGreaterThanOrEqual(15_000)
  })

  test('wait indefinitely with a timeout of 0', async () => {
    const group = await Group.start(ids, { waitForLeaderMs: 0 })
    const leader = await group.untilLeader()
    for (const peer of others(group, leader)) group.isolate(peer.id)
    await group.until(() => leader.raft.leader === undefined)
    const write = leader.consensus.logPin(pin(1))
    await group.advance(40_000)
    group.heal()
    await group.outcome(write)
  })

  test('survive a leader change: none is lost, and all peers converge', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    const [writer] = others(group, leader)
    const writes = range(60).map((n) => writer?.consensus.logPin(pin(n)))
    group.isolate(leader.id)
    await group.outcome(Promise.all(writes))
    group.heal()
    await group.until(() => leader.raft.leader !== undefined && leader.raft.leader !== leader.id)
    await untilEqual(group)
    expect(leader.state.count).toBe(60)
  })

  test('and reads stuck on an unresponsive leader complete as soon as a new one is elected', async () => {
    const group = await Group.start(ids, { waitForLeaderMs: 60_000 })
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    // Calls to the old leader hang, as on a dead connection that still looks alive.
    group.intercept = (_, to) => (to === leader.id ? new Promise(() => undefined) : undefined)
    const write = follower.consensus.logPin(pin(1))
    const read = follower.consensus.readBarrier()
    await group.advance(50)
    const started = group.clock.monotonic()
    group.isolate(leader.id)
    await group.outcome(Promise.all([write, read]))
    expect(group.clock.monotonic() - started).toBeLessThan(5_000)
  })

  test('do not wait for a leader that was replaced while they were being computed', async () => {
    const group = await Group.start(ids, { waitForLeaderMs: 60_000 })
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    // Calls to the old leader hang, as on a dead connection that still looks alive.
    group.intercept = (_, to) => (to === leader.id ? new Promise(() => undefined) : undefined)
    const started = group.clock.monotonic()
    const write = follower.consensus.logPin(async (options) => {
      group.network.isolate(leader.id)
      await pause(group.clock, 5_000, options.signal)
      return pin(1)
    })
    await group.outcome(write)
    expect(group.clock.monotonic() - started).toBeLessThan(15_000)
  })

  test('are retried on a new leader immediately, without the retry delay', async () => {
    const group = await Group.start(ids, { waitForLeaderMs: 60_000 })
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    group.intercept = () => {
      throw new ClusterError('NOT_LEADER', {})
    }
    const write = follower.consensus.logPin(pin(1))
    await group.advance(50)
    group.intercept = () => undefined
    const [, third] = others(group, leader)
    const next = third?.id === follower.id ? others(group, leader)[0] : third
    await group.outcome(leader.raft.transferLeadership(next?.id))
    await group.outcome(write)
    expect(group.calls.at(-1)).toBe(`${follower.id}->${next?.id} write`)
  })

  test('that are conditional are recomputed before each attempt, and may be skipped', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    await group.outcome(leader.consensus.logPin(pin(1)))
    group.intercept = async (_from, _to, method) => {
      if (method !== 'write') return
      await leader.consensus.asLeader.logUnpin(pin(1))
      throw new ClusterError('NOT_LEADER', {})
    }
    const renamed = async (options: AbortOptions) => {
      await follower.consensus.readBarrier(options)
      const current = await follower.state.get(cidOf(1))
      return current && { ...current, name: 'new' }
    }
    await group.outcome(follower.consensus.logPin(renamed))
    expect(group.calls.filter((call) => call.endsWith('write'))).toHaveLength(1)
    expect(leader.state.count).toBe(0)
  })

  test('report an unreachable leader when they time out', async () => {
    const group = await Group.start(ids, { waitForLeaderMs: 2_000 })
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    group.intercept = () => {
      throw new ClusterError('PEER_UNREACHABLE', { peer: leader.id, attempts: [] })
    }
    const err = await failure(group, follower.consensus.logPin(pin(1)))
    expect(isClusterError(err, 'PEER_UNREACHABLE') && err.data.peer).toBe(leader.id)
  })

  test('fail immediately on any other leader error', async () => {
    const group = await Group.start(ids)
    const follower = await group.untilFollower()
    group.intercept = () => {
      throw new ClusterError('BUSY', { queue: 'proposal', limit: 1 })
    }
    const before = group.clock.monotonic()
    const err = await failure(group, follower.consensus.logPin(pin(1)))
    expect(isClusterError(err, 'BUSY')).toBe(true)
    expect(group.clock.monotonic() - before).toBeLessThan(100)
  })

  test('stop when the signal of the caller aborts', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    for (const peer of others(group, leader)) group.isolate(peer.id)
    await group.until(() => leader.raft.leader === undefined)
    const abort = new AbortController()
    const write = leader.consensus.logPin(pin(1), { signal: abort.signal })
    await group.advance(100)
    abort.abort(new Error('the client has gone'))
    expect(await failure(group, write)).toMatchObject({ message: 'the client has gone' })
  })

  test('fail when the peer stops', async () => {
    const group = await Group.start(ids)
    const write = group.at('a').consensus.logPin(pin(1))
    group.at('a').consensus.stop()
    expect(isClusterError(await failure(group, write), 'STOPPED')).toBe(true)
  })

  test('that no peer could decode are rejected before they reach the log', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    const { lastIndex } = leader.raft.status()
    const err = await failure(group, leader.consensus.logPin(pinOf(cidOf(1), { origins: ['nowhere'] })))
    expect(isClusterError(err, 'PIN_INVALID')).toBe(true)
    expect(leader.raft.status().lastIndex).toBe(lastIndex)
  })

  test('forwarded by another peer are handled by the leader, and never forwarded again', async () => {
    const group = await Group.start(ids)
    const follower = await group.untilFollower()
    const err = await failure(group, follower.consensus.asLeader.logPin(pin(1)))
    expect(isClusterError(err, 'NOT_LEADER') && err.data.leader).toBe(follower.raft.leader)
    expect(group.calls).toEqual([])
  })
})
