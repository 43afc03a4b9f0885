import { cp, mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Pin, pinOf } from '@cluster/interface'
import { stateHash } from '@cluster/pinset'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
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
/** Short timeouts, because these peers run in real time. */
const QUICK = { electionTimeoutMs: 300, heartbeatIntervalMs: 50, leaderLeaseMs: 200, tickMs: 25 }

describe('peers with on-disk storage', () => {
  let everything: string
  let root: string
  beforeAll(async () => {
    everything = await mkdtemp(join(tmpdir(), 'consensus-'))
  })
  beforeEach(async () => {
    root = await mkdtemp(join(everything, 'test-'))
  })
  // Clean up in `afterAll`, not `afterEach`: a test's peers are stopped only after its `afterEach` hooks have run.
  afterAll(() => rm(everything, { recursive: true, force: true }))

  test('a lagging peer gets a snapshot, and drops what was unpinned in the meantime', async () => {
    const raft = { ...QUICK, snapshotThreshold: 100, snapshotIntervalMs: 100, trailingEntries: 10 }
    const group = await Group.start(ids, { raft, folderOf: (id) => join(root, id) })
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    await write(group, leader, range(0, 200))
    await untilEqual(group)
    group.isolate(follower.id)
    await group.outcome(Promise.all(range(0, 150).map((n) => leader.consensus.logUnpin(pin(n)))))
    await write(group, leader, range(200, 500))
    for (let n = 500; leader.raft.status().snapshotIndex < 400; n++) await write(group, leader, [n])
    let replaced = 0
    follower.state.onChange((changes) => {
      replaced += changes.filter(({ type }) => type === 'replaced').length
    })
    group.heal()
    await group.until(() => replaced > 0)
    await untilEqual(group)
    expect(follower.state.count).toBe(leader.state.count)
    const joiner = await group.add('d')
    await group.outcome(leader.consensus.addPeer('d'))
    await group.outcome(joiner.membership.whenReady())
    expect(joiner.state.count).toBe(leader.state.count)
    await untilEqual(group)
  })

  test('all peers keep their state across a full restart', async () => {
    const group = await Group.start(ids, { raft: QUICK, folderOf: (id) => join(root, id) })
    await write(group, await group.untilLeader(), range(0, 100))
    await untilEqual(group)
    for (const id of ids) await group.stop(id)
    for (const id of ids) await group.add(id)
    for (const id of ids) await group.outcome(group.at(id).membership.whenReady())
    expect(ids.map((id) => group.at(id).state.count)).toEqual([100, 100, 100])
    await write(group, group.at('a'), [1_000])
    await untilEqual(group)
  })

  test('a peer whose LevelDB lost its latest writes replays them from the log', async () => {
    const group = await Group.start(ids, { raft: QUICK, folderOf: (id) => join(root, id) })
    const leader = await group.untilLeader()
    const follower = await group.untilFollower()
    await write(group, leader, range(0, 50))
    await untilEqual(group)
    await group.stop(follower.id)
    await cp(join(root, follower.id, 'state'), join(root, 'earlier'), { recursive: true })
    await group.add(follower.id)
    await group.outcome(Promise.all(range(0, 20).map((n) => leader.consensus.logUnpin(pin(n)))))
    await untilEqual(group)
    await group.stop(follower.id)
    await rm(join(root, follower.id, 'state'), { recursive: true })
    await rename(join(root, 'earlier'), join(root, follower.id, 'state'))
    const back = await group.add(follower.id)
    expect(back.state.count).toBe(50)
    await group.outcome(back.membership.whenReady())
    expect(back.state.count).toBe(30)
    await untilEqual(group)
  })
})
