import { type PeerId, pinOf } from '@cluster/interface'
import { describe, expect, test } from 'vitest'
import { cidOf } from '../commands.ts'
import { Group, type Peer, type Voting } from './group.ts'

/** Longer than `voter_timeout`, and than the interval at which the leader asks the members. */
const LONG_MS = 40_000

/** Starts `a`, and lets the other peers join one by one. */
async function cluster(ids: string, votingOf: (id: PeerId) => Voting | undefined): Promise<Group> {
  const group = await Group.start(['a'], { votingOf })
  const a = await group.untilLeader()
  for (const id of ids.slice(1)) {
    const joiner = await group.add(id)
    await group.outcome(a.consensus.addPeer(id))
    const addedAt = group.clock.monotonic()
    await group.outcome(joiner.membership.whenReady())
    expect(group.clock.monotonic() - addedAt).toBeLessThan(500)
  }
  return group
}

const votersOf = async (group: Group): Promise<string> => (await group.untilLeader()).membership.voters().join('')
const write = (group: Group, by: Peer, n: number) => group.outcome(by.consensus.logPin(pinOf(cidOf(n))))

/** Records each set of voters that the peer sees from now on. */
function historyOf({ raft, membership }: Peer): readonly string[] {
  const seen = [membership.voters().join('')]
  raft.onChange(() => {
    const voters = membership.voters().join('')
    if (seen.at(-1) !== voters) seen.push(voters)
  })
  return seen
}

describe('non-voters', () => {
  test('peers beyond the limit are ready at once, write and read consistently', async () => {
    const group = await cluster('abcde', () => ({ maxVoters: 3 }))
    expect(await votersOf(group)).toBe('abc')
    const [d, e] = [group.at('d'), group.at('e')]
    expect(e.membership.status()).toMatchObject({ ready: true, role: 'non-voter' })
    await write(group, d, 1)
    await group.outcome(e.consensus.readBarrier())
    expect(e.state.count).toBe(1)
  })

  test('a peer with never_vote gets no free vote', async () => {
    const group = await cluster('abc', (id) => ({ neverVote: id === 'b' }))
    await group.advance(LONG_MS)
    expect(await votersOf(group)).toBe('ac')
  })

  test('a leader with never_vote hands over, and loses its vote', async () => {
    const group = await cluster('abcd', (id) => ({ maxVoters: 3, neverVote: id === 'a' }))
    await group.advance(LONG_MS)
    expect(await votersOf(group)).toBe('bcd')
  })

  test('a non-voter takes over from the only voter when that one is removed', async () => {
    const group = await cluster('abc', (id) => ({ maxVoters: 1, neverVote: id === 'b' }))
    await group.outcome(group.at('b').consensus.rmPeer('a'))
    await write(group, group.at('b'), 1)
    expect(await votersOf(group)).toBe('c')
    await expect(group.outcome(group.at('b').consensus.rmPeer('c'))).rejects.toMatchObject({
      code: 'QUORUM_NEEDED',
      message: expect.stringContaining('would leave no voter'),
    })
  })
})

describe('replacement', () => {
  test('a voter that stays down is replaced, promotion first, and returns as a non-voter', async () => {
    const group = await cluster('abcde', () => ({ maxVoters: 3 }))
    const a = group.at('a')
    const { term } = a.raft.status()
    const history = historyOf(a)
    for (const id of ['b', 'd']) await group.stop(id)
    await group.advance(25_000)
    const quorum = () => group.at('e').policy?.quorum(a.membership.voters(), () => true)
    expect(quorum()).toEqual({ voters: ['a', 'b', 'c'], down: ['b'], failureTolerance: 0, maxVoters: 3 })
    await group.advance(10_000)
    expect(quorum()).toMatchObject({ down: [], failureTolerance: 1 })
    const b = await group.add('b')
    await group.outcome(b.membership.whenReady())
    await group.advance(LONG_MS)
    expect(history).toEqual(['abc', 'abce', 'ace'])
    expect(a.raft.status()).toMatchObject({ role: 'leader', term })
  })

  test('the next leader replaces a leader that stays down', async () => {
    const group = await cluster('abcd', () => ({ maxVoters: 3 }))
    await group.advance(1_000)
    await group.stop('a')
    await group.advance(LONG_MS)
    expect(await votersOf(group)).toBe('bcd')
  })

  test('a voter that restarts again and again keeps its vote', async () => {
    const group = await cluster('abcd', () => ({ maxVoters: 3 }))
    const history = historyOf(group.at('a'))
    for (let i = 0; i < 3; i++) {
      await group.stop('b')
      await group.advance(20_000)
      await group.add('b')
      await group.advance(3_000)
    }
    expect(history).toEqual(['abc'])
  })

  test('a candidate that has just stopped is not promoted', async () => {
    const group = await cluster('abcd', () => ({ maxVoters: 3 }))
    const a = group.at('a')
    await group.stop('b')
    await group.advance(5_000)
    await group.stop('d')
    await group.advance(300)
    const promotion = a.raft.changeVoter({ type: 'add-voter', id: 'd' })
    await expect(group.outcome(promotion)).rejects.toMatchObject({ code: 'PROPOSAL_DROPPED' })
    await write(group, a, 1)
  })

  test('the voters spread over the tag values, and then stay', async () => {
    const zones: Record<string, string> = { a: 'x', b: 'x', c: 'x', d: 'y', e: 'y', f: 'z' }
    const group = await cluster('abcdef', (id) => ({ maxVoters: 3, tags: { zone: zones[id] ?? '' } }))
    const history = historyOf(group.at('a'))
    await group.advance(LONG_MS)
    expect(history).toEqual(['abc', 'abcd', 'abd', 'abdf', 'adf'])
  })
})

describe('the limit', () => {
  test('a cluster without a limit keeps all voters, also those that are down', async () => {
    const group = await cluster('abcdefg', () => ({}))
    await group.stop('g')
    await group.advance(LONG_MS)
    expect(await votersOf(group)).toBe('abcdefg')
  })

  test('the latest change on any peer applies, whichever peer leads', async () => {
    const settings: Record<string, Voting> = { a: { maxVoters: 5 } }
    const group = await cluster('abcde', (id) => settings[id] ?? {})
    settings.e = { maxVoters: 3 }
    await group.stop('e')
    await group.advance(2_000)
    await group.add('e')
    await group.advance(LONG_MS)
    expect(await votersOf(group)).toBe('abc')
    const history = historyOf(group.at('d'))
    await group.stop('a')
    await group.add('a')
    const next = await group.untilLeader()
    await group.advance(2_000)
    await group.outcome(next.raft.transferLeadership('a'))
    await group.advance(LONG_MS)
    expect(history).toEqual(['abc'])
    expect([...group.peers.values()].map(({ policy }) => policy?.maxVoters)).toEqual([3, 3, 3, 3, 3])
  })

  test('a Go peer gets a vote, and keeps it while it is down', async () => {
    const group = await cluster('abcd', (id) => (id === 'd' ? undefined : { maxVoters: 3 }))
    await group.advance(LONG_MS)
    expect(await votersOf(group)).toBe('abd')
    await group.stop('d')
    await group.outcome(group.at('a').raft.transferLeadership('b'))
    await group.advance(LONG_MS)
    expect(await votersOf(group)).toBe('abd')
  })
})
