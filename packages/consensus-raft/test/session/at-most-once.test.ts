import { type Command, Tables } from '@cluster/accounts'
import { ClusterError, type Pin, pinOf } from '@cluster/interface'
import { describe, expect, test } from 'vitest'
import { cidOf } from '../commands.ts'
import { Group, type GroupOptions, type Peer } from './group.ts'

const pin = (n: number): Pin => pinOf(cidOf(n), { name: `pin ${n}` })
const commit = ({ consensus }: Peer, ...commands: readonly Command[]) =>
  consensus.logCommands(commands.map((command) => JSON.stringify(command)))
const create = (name: string): Command => ({ type: 'account', account: { name, createdAt: 1, quota: {} } })
const quota = (pins: number): Command => ({ type: 'quota', name: 'alice', change: { pins } })
const quotaOn = ({ state }: Peer) => new Tables(state.rows).account('alice')?.quota.pins
const never = new Promise<never>(() => undefined)
const lost = new ClusterError('RPC_LOST', { peer: 'a', method: 'Consensus.Write', why: 'the stream was reset' })
const codeOf = (write: Promise<unknown>): Promise<string> =>
  write.then(
    () => 'done',
    ({ code }) => code,
  )

async function start(options: GroupOptions = {}) {
  const group = await Group.start(['a', 'b', 'c'], options)
  const leader = await group.untilLeader()
  const follower = await group.untilFollower()
  const third = group.at(['a', 'b', 'c'].find((id) => id !== leader.id && id !== follower.id) ?? '')
  await group.outcome(commit(leader, create('alice')))
  await group.advance(500)
  const carryNext = (carry: Group['carry']) => {
    group.carry = (...args) => {
      group.carry = (deliver) => deliver()
      return carry(...args)
    }
  }
  return {
    group,
    leader,
    follower,
    third,
    carryNext,
    /** The leader carries out the next call, but its reply never arrives. */
    loseReply: () => carryNext((deliver) => deliver().then(() => never)),
    lead: async (from: Peer, to: Peer) => {
      await group.outcome(from.raft.transferLeadership(to.id))
      await group.until(() => to.raft.isLeader)
    },
  }
}

type Cluster = Awaited<ReturnType<typeof start>>

interface Kind {
  readonly prepare?: (cluster: Cluster) => Promise<unknown>
  readonly write: (peer: Peer) => Promise<unknown>
  readonly revert: (peer: Peer) => Promise<unknown>
  readonly isApplied: (peer: Peer) => boolean
}

const KINDS: Record<string, Kind> = {
  'a pin': {
    write: ({ consensus }) => consensus.logPin(pin(1), { operation: 'first' }),
    revert: ({ consensus }) => consensus.logUnpin(pin(1)),
    isApplied: ({ state }) => state.count === 1,
  },
  'an unpin': {
    prepare: ({ leader }) => leader.consensus.logPin(pin(1)),
    write: ({ consensus }) => consensus.logUnpin(pin(1), { operation: 'first' }),
    revert: ({ consensus }) => consensus.logPin(pin(1)),
    isApplied: ({ state }) => state.count === 0,
  },
  'a batch': {
    write: ({ consensus }) => consensus.logBatch([1, 2].map((n) => ({ type: 'pin', pin: pin(n) }))),
    revert: ({ consensus }) => consensus.logUnpin(pin(1)),
    isApplied: ({ state }) => state.count === 2,
  },
  'an account command': {
    write: (peer) => commit(peer, quota(5)),
    revert: (peer) => commit(peer, quota(6)),
    isApplied: (peer) => quotaOn(peer) === 5,
  },
  'an added member': {
    write: ({ consensus }) => consensus.addPeer('d'),
    revert: ({ consensus }) => consensus.rmPeer('d'),
    isApplied: ({ consensus }) => consensus.peers().includes('d'),
  },
  'a removed member': {
    prepare: ({ leader }) => leader.consensus.addPeer('d'),
    write: ({ consensus }) => consensus.rmPeer('d'),
    revert: ({ consensus }) => consensus.addPeer('d'),
    isApplied: ({ consensus }) => !consensus.peers().includes('d'),
  },
}

describe.for(Object.entries(KINDS))('%s', ([name, { prepare, write, revert, isApplied }]) => {
  async function prepared(hasOldLeaders = false) {
    const cluster = await start()
    if (prepare) await cluster.group.outcome(prepare(cluster))
    await cluster.group.advance(500)
    cluster.group.calls.length = 0
    cluster.group.hasOldLeaders = hasOldLeaders
    return cluster
  }

  test('whose reply is lost does not undo a later write after a change of leader', async () => {
    const { group, leader, follower, third, loseReply, lead } = await prepared()
    loseReply()
    const outcome = codeOf(write(follower))
    await group.until(() => isApplied(third))
    await group.outcome(revert(leader))
    await lead(leader, third)
    // A peerset does not say which write has caused it.
    expect(await group.outcome(outcome)).toBe(name.endsWith('member') ? 'UNKNOWN_OUTCOME' : 'done')
    await group.advance(1_000)
    expect(isApplied(third)).toBe(false)
  })

  test.for([false, true])('whose reply is lost succeeds by its log entry (leader of 2.0.0: %s)', async (isOld) => {
    const { group, leader, follower, third, carryNext, lead } = await prepared(isOld)
    carryNext((deliver) => deliver().then(() => Promise.reject(lost)))
    const outcome = codeOf(write(follower))
    await group.until(() => isApplied(third))
    await lead(leader, third)
    expect(await group.outcome(outcome)).toBe('done')
    expect(isApplied(follower)).toBe(true)
    expect(group.calls).toHaveLength(1)
  })

  test('that was delayed is sent to the next leader, and refused if it arrives after all', async () => {
    const { group, leader, follower, third, carryNext, lead } = await prepared()
    let arrive = (): Promise<unknown> => expect.unreachable()
    carryNext((deliver) => {
      arrive = deliver
      return never
    })
    const outcome = codeOf(write(follower))
    await lead(leader, third)
    expect(await group.outcome(outcome)).toBe('done')
    await group.outcome(revert(third))
    await lead(third, leader)
    await group.advance(500)
    expect(await group.outcome(codeOf(arrive()))).toBe('NOT_LEADER')
    expect(isApplied(leader)).toBe(false)
  })

  test('that a leader of 2.0.0 may still commit is not sent again', async () => {
    const { group, leader, follower, third, carryNext, lead } = await prepared(true)
    carryNext(() => Promise.reject(lost))
    const outcome = codeOf(write(follower))
    await lead(leader, third)
    expect(await group.outcome(outcome)).toBe('UNKNOWN_OUTCOME')
    expect(group.calls).toHaveLength(1)
  })

  test('that a deposed leader could not replicate is committed by the next', async () => {
    const { group, leader, third } = await prepared()
    const outcome = codeOf(write(leader))
    group.isolate(leader.id)
    await group.untilLeader()
    group.heal()
    expect(await group.outcome(outcome)).toBe('done')
    await group.until(() => isApplied(third))
  })
})

describe('a write without a reply', () => {
  test('has the outcome of its own log entry', async () => {
    const { group, follower, carryNext } = await start()
    carryNext((deliver) => deliver().then(() => Promise.reject(lost)))
    const outcomes = await group.outcome(commit(follower, create('bob'), { ...quota(1), name: 'carol' } as Command))
    expect(outcomes.map((text) => JSON.parse(text).refusal?.code)).toEqual([undefined, 'ACCOUNT_NOT_FOUND'])
  })

  test('does not take an equal command of another peer for its own', async () => {
    const { group, leader, follower, third, carryNext, lead } = await start()
    carryNext(() => Promise.reject(lost))
    const outcome = codeOf(commit(follower, quota(5)))
    await group.outcome(commit(third, quota(5)))
    await group.outcome(commit(third, quota(6)))
    await lead(leader, third)
    expect(await group.outcome(outcome)).toBe('done')
    expect(quotaOn(follower)).toBe(5)
  })

  test('sends only the rest of a batch that was committed in part', async () => {
    const { group, leader, follower, third, carryNext, lead } = await start()
    const writes = [1, 2, 3].map((n) => ({ type: 'pin' as const, pin: pin(n) }))
    carryNext(() => leader.consensus.logBatch(writes.slice(0, 2)).then(() => never))
    const outcome = codeOf(follower.consensus.logBatch(writes))
    await group.until(() => third.state.count === 2)
    await group.outcome(leader.consensus.logUnpin(pin(1)))
    await lead(leader, third)
    expect(await group.outcome(outcome)).toBe('done')
    const pins = (await Array.fromAsync(follower.state.list())).flat()
    expect(pins.map(({ name }) => name).sort()).toEqual(['pin 2', 'pin 3'])
  })

  test('has an unknown outcome if a snapshot has replaced its entry', async () => {
    const raft = { snapshotThreshold: 4, trailingEntries: 1, snapshotIntervalMs: 100 }
    const { group, leader, follower, third, loseReply, lead } = await start({ raft })
    group.network.cut(leader.id, follower.id)
    loseReply()
    const outcome = codeOf(follower.consensus.logPin(pin(0)))
    for (let n = 1; n < 20; n++) await group.outcome(leader.consensus.logPin(pin(n)))
    await group.outcome(leader.consensus.logUnpin(pin(0)))
    await group.advance(500)
    await lead(leader, third)
    group.heal()
    expect(await group.outcome(outcome)).toBe('UNKNOWN_OUTCOME')
    expect(await third.state.get(cidOf(0))).toBeUndefined()
  })

  test.for([lost, new ClusterError('UNKNOWN_OUTCOME', {}), new ClusterError('RPC_FAILED', { why: 'out of sorts' })])(
    'has an unknown outcome after $code while its leader stays, also without a timeout',
    async (cause) => {
      const { group, follower, carryNext } = await start({ waitForLeaderMs: 0 })
      carryNext(() => Promise.reject(cause))
      await expect(group.outcome(follower.consensus.logPin(pin(1)))).rejects.toMatchObject({
        code: 'UNKNOWN_OUTCOME',
        cause,
      })
      expect(group.calls).toHaveLength(1)
    },
  )

  test('has an unknown outcome if it times out in flight', async () => {
    const { group, follower, carryNext } = await start({ waitForLeaderMs: 1_000 })
    carryNext(() => never)
    expect(await group.outcome(codeOf(follower.consensus.logPin(pin(1))))).toBe('UNKNOWN_OUTCOME')
  })

  test('has an unknown outcome if its own peer stops as the leader', async () => {
    const { group, leader } = await start()
    group.isolate(leader.id)
    const outcome = codeOf(leader.consensus.asLeader.logPin(pin(1)))
    await group.advance(50)
    await group.outcome(leader.raft.stop())
    expect(await outcome).toBe('UNKNOWN_OUTCOME')
  })

  test.for([
    [new ClusterError('STOPPED', {}), false],
    [new ClusterError('STOPPED', {}), true],
    [new ClusterError('DISK_FAILED', { file: 'wal', why: 'full' }), false],
  ] as const)('continues with the next leader after %s (leader of 2.0.0: %s)', async ([ending, isOld]) => {
    const { group, leader, follower, third, carryNext, lead } = await start()
    group.hasOldLeaders = isOld
    carryNext(() => Promise.reject(ending))
    const outcome = codeOf(follower.consensus.logPin(pin(1)))
    await lead(leader, third)
    expect(await group.outcome(outcome)).toBe('done')
    expect(follower.state.count).toBe(1)
  })
})
