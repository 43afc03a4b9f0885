import { isClusterError, type Pin, pinOf } from '@cluster/interface'
import { stateHash } from '@cluster/pinset'
import { describe, expect, test } from 'vitest'
import type { Waiting } from '../../src/session/membership.ts'
import { cidOf } from '../commands.ts'
import { Group, type Peer } from './group.ts'

const ids = ['a', 'b', 'c']
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i)
const pin = (n: number): Pin => pinOf(cidOf(n), { name: `pin ${n}` })
const write = (group: Group, by: Peer, numbers: readonly number[]) =>
  group.outcome(Promise.all(numbers.map((n) => by.consensus.logPin(pin(n)))))
const untilEqual = async (group: Group): Promise<void> => {
  const peers = [...group.peers.values()]
  const last = Math.max(...peers.map(({ raft }) => raft.status().lastIndex))
  await group.until(() => peers.every(({ raft }) => raft.appliedIndex === last))
  const hashes = await Promise.all(peers.map(({ state }) => stateHash(state)))
  expect(new Set(hashes).size).toBe(1)
}
const suffrages = (peer: Peer) =>
  peer.raft.status().configuration.servers.map(({ id, suffrage }) => `${id} ${suffrage}`)

describe('readiness', () => {
  test('a single peer is ready as soon as it is the leader', async () => {
    const group = await Group.start(['a'])
    const before = group.clock.monotonic()
    await group.outcome(group.at('a').membership.whenReady())
    expect(group.clock.monotonic() - before).toBeLessThan(50)
    expect(group.at('a').membership.status()).toMatchObject({ ready: true, role: 'leader', leader: 'a' })
  })

  test('the initial peers become ready in any start order', async () => {
    const group = new Group()
    await group.add('c', ids)
    const waits: Waiting[] = []
    const ready = group.at('c').membership.whenReady({ onWaiting: (waiting) => waits.push(waiting) })
    await group.advance(3_000)
    expect(waits).toEqual([{ for: 'leader', missing: ['a', 'b'] }])
    await group.add('a', ids)
    await group.outcome(ready)
    await group.add('b', ids)
    await group.outcome(group.at('b').membership.whenReady())
    expect(group.at('b').membership.status()).toMatchObject({ ready: true, role: 'follower' })
  })

  test('a peer that joins during writes has all previously acknowledged writes when it is ready', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    await write(group, leader, range(0, 500))
    let isWriting = true
    let next = 1_000
    const writer = (async () => {
      while (isWriting) {
        await leader.consensus.logPin(pin(next++))
        await new Promise<void>((resolve) => group.clock.schedule(20, resolve))
      }
    })()
    for (const id of ['d', 'e', 'f']) {
      const acknowledged = leader.state.count
      const joiner = await group.add(id)
      await group.outcome(leader.consensus.addPeer(id))
      await group.outcome(joiner.membership.whenReady())
      expect(joiner.state.count).toBeGreaterThanOrEqual(acknowledged)
      expect(joiner.membership.status()).toMatchObject({ ready: true, role: 'follower' })
    }
    isWriting = false
    await group.outcome(writer)
    await untilEqual(group)
  })

  test('a restarted peer is ready only once it has all previously acknowledged writes', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    await group.stop(follower.id)
    await write(group, leader, range(0, 1_000))
    const back = await group.add(follower.id)
    const waits: Waiting[] = []
    expect(back.membership.isCaughtUp).toBe(false)
    await group.outcome(back.membership.whenReady({ onWaiting: (waiting) => waits.push(waiting) }))
    expect(back.state.count).toBe(1_000)
    expect(waits.map((waiting) => waiting.for)).toEqual(expect.arrayContaining(['leader', 'log']))
  })

  test('the wait ends when its signal aborts or the peer stops', async () => {
    const group = new Group()
    const { membership, consensus } = await group.add('a', ids)
    const abort = new AbortController()
    const first = membership.whenReady({ signal: abort.signal })
    const second = membership.whenReady()
    abort.abort(new Error('no more time'))
    await expect(first).rejects.toThrow('no more time')
    consensus.stop()
    await expect(second).rejects.toSatisfy((err) => isClusterError(err, 'STOPPED'))
  })
})

describe('the peerset', () => {
  test('a peer can join through any member, first as a non-voter', async () => {
    const group = await Group.start(ids)
    const follower = await group.untilFollower()
    const seen: string[] = []
    follower.raft.onChange(({ configuration }) => seen.push(configuration.servers.at(-1)?.suffrage ?? ''))
    await group.add('d')
    await group.outcome(follower.consensus.addPeer('d'))
    await group.until(() => suffrages(follower).includes('d voter'))
    expect(seen).toContain('non-voter')
    expect(follower.consensus.peers()).toEqual(['a', 'b', 'c', 'd'])
    expect(follower.membership.isMember('d')).toBe(true)
  })

  test('adding a member or removing a non-member succeeds without a write', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    const { lastIndex } = leader.raft.status()
    await group.outcome(leader.consensus.addPeer('b'))
    await group.outcome(leader.consensus.rmPeer('nobody'))
    expect(leader.raft.status().lastIndex).toBe(lastIndex)
  })

  test('several peers join concurrently through different members', async () => {
    const group = await Group.start(ids)
    await group.untilLeader()
    for (const id of ['d', 'e', 'f']) await group.add(id)
    await group.outcome(Promise.all(['d', 'e', 'f'].map((id, i) => group.at(ids[i] ?? '').consensus.addPeer(id))))
    for (const id of ['d', 'e', 'f']) await group.outcome(group.at(id).membership.whenReady())
    expect(group.at('d').consensus.peers()).toEqual(['a', 'b', 'c', 'd', 'e', 'f'])
  })

  test('a joining peer that disappears does not affect the cluster, and can be removed', async () => {
    const group = await Group.start(['a'])
    const a = await group.untilLeader()
    await group.outcome(a.consensus.addPeer('ghost'))
    await group.advance(10_000)
    expect(suffrages(a)).toEqual(['a voter', 'ghost non-voter'])
    await write(group, a, [1])
    await group.outcome(a.consensus.rmPeer('ghost'))
    expect(a.consensus.peers()).toEqual(['a'])
  })

  test('the next leader completes a promotion that the previous one started', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    await group.outcome(leader.consensus.addPeer('d'))
    await group.stop(leader.id)
    await group.add('d')
    await group.outcome(group.at('d').membership.whenReady())
    const next = await group.untilLeader()
    expect(suffrages(next)).toContain('d voter')
  })

  test('a follower, an offline peer and the leader itself can be removed', async () => {
    const group = await Group.start(['a', 'b', 'c', 'd', 'e'])
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    await group.outcome(follower.consensus.rmPeer(follower.id))
    const offline = [...group.peers.keys()].find((id) => id !== leader.id && id !== follower.id) ?? ''
    await group.stop(offline)
    await group.outcome(leader.consensus.rmPeer(offline))
    await group.outcome(leader.consensus.rmPeer(leader.id))
    await group.until(() => !leader.raft.isLeader)
    const rest = ['a', 'b', 'c', 'd', 'e'].filter((id) => ![leader.id, follower.id, offline].includes(id))
    await group.until(() => rest.some((id) => group.at(id).raft.isLeader))
    const [first = ''] = rest
    await write(group, group.at(first), [1])
    expect(group.at(first).consensus.peers()).toEqual(rest)
  })

  test.each(['leader', 'follower'] as const)(
    'the %s is not removed while the third peer is down, even if that peer was reachable a moment ago',
    async (role) => {
      const group = await Group.start(ids)
      const running = { leader: await group.untilLeader(), follower: await group.untilFollower() }
      const { leader, follower } = running
      const down = ids.find((id) => id !== leader.id && id !== follower.id) ?? ''
      const { id } = running[role]
      await group.stop(down)
      await expect(group.outcome(follower.consensus.rmPeer(id))).rejects.toMatchObject({
        code: 'QUORUM_NEEDED',
        message: expect.stringContaining(`peers rm ${down}\`); then remove ${id}`),
      })
      await write(group, follower, [1])
      for (const peer of [down, id]) await group.outcome(leader.consensus.rmPeer(peer))
      expect(leader.consensus.peers()).toHaveLength(1)
    },
  )

  test('the second of two concurrent removals is rejected if only one is safe', async () => {
    const group = await Group.start([...ids, 'd'])
    const leader = await group.untilLeader()
    const [down = '', ...others] = [...group.peers.keys()].filter((id) => id !== leader.id)
    await group.stop(down)
    const outcomes = await group.outcome(Promise.allSettled(others.map((id) => leader.consensus.rmPeer(id))))
    expect(outcomes).toMatchObject([{ status: 'fulfilled' }, { reason: { code: 'QUORUM_NEEDED' } }])
    await write(group, leader, [1])
  })

  test('a non-voter does not count towards the quorum of a removal, and can be removed twice concurrently', async () => {
    const group = await Group.start(['a', 'b'])
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    await group.outcome(leader.consensus.addPeer('ghost'))
    await group.outcome(Promise.all([1, 2].map(() => leader.consensus.rmPeer(follower.id))))
    expect(suffrages(leader)).toEqual([`${leader.id} voter`, 'ghost non-voter'])
  })

  test('the last peer cannot be removed', async () => {
    const group = await Group.start(['a'])
    const a = await group.untilLeader()
    const removal = group.outcome(a.consensus.rmPeer('a'))
    await expect(removal).rejects.toSatisfy((err) => isClusterError(err, 'LAST_PEER'))
  })

  test('a removed peer is notified once, from the committed peerset', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    const notified: string[] = []
    for (const { id, membership } of group.peers.values()) membership.onRemoved(() => notified.push(id))
    await group.outcome(leader.consensus.rmPeer(follower.id))
    await group.until(() => notified.length > 0)
    expect(follower.membership.status().role).toBe('outsider')
    await group.outcome(leader.consensus.rmPeer(leader.id))
    await group.advance(5_000)
    expect(notified).toEqual([follower.id, leader.id])
    // A listener added later is called too, because a peer may learn of its removal right as it starts.
    follower.membership.onRemoved(() => notified.push('late'))
    expect(notified.at(-1)).toBe('late')
  })

  test('a peer ignores the leader of another cluster that still lists it', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    await group.stop(follower.id)
    const nonMember = group.network.transport('stranger')
    await nonMember.start()
    const back = await group.add(follower.id)
    const header = { type: 'append', id: 1, from: 'stranger', to: back.id } as const
    nonMember.send({ ...header, term: 1_000, prevIndex: 9_000, prevTerm: 1_000, commit: 9_000, entries: [] })
    await group.outcome(back.membership.whenReady())
    let isNotified = false
    back.membership.onRemoved(() => {
      isNotified = true
    })
    await group.outcome(leader.consensus.rmPeer(back.id))
    await group.until(() => isNotified)
  })

  test('a peer that was removed and re-added while offline is not notified of a removal', async () => {
    const group = await Group.start(ids)
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    await group.stop(follower.id)
    await group.outcome(leader.consensus.rmPeer(follower.id))
    await write(group, leader, range(0, 300))
    await group.outcome(leader.consensus.addPeer(follower.id))
    await write(group, leader, range(300, 400))
    const back = await group.add(follower.id)
    let isNotified = false
    back.membership.onRemoved(() => {
      isNotified = true
    })
    await group.outcome(back.membership.whenReady())
    await group.advance(3_000)
    expect(isNotified).toBe(false)
    await untilEqual(group)
  })
})
