import { isClusterError } from '@cluster/interface'
import { MemoryLogger, SeededRandom } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { type Configuration, type Entry, EntryType, type HardState, type SnapshotMeta } from '../../src/core/types.ts'
import { recover } from '../../src/node/bootstrap.ts'
import type { RaftStorage } from '../../src/ports.ts'
import { FileStorage } from '../../src/storage/file-storage.ts'
import { MemoryDisk, MemoryStorage } from '../../src/storage/memory-storage.ts'
import { commands, configurationEntry, noop, plain, snapshotMeta, voters } from '../../src/testing/entries.ts'
import { SimulatedDisk } from '../storage/simulated-disk.ts'
import { startOn } from '../storage/storage-world.ts'
import { Group } from './group.ts'
import { set } from './map-machine.ts'

const OLD: HardState = { term: 3, vote: 'b', group: 'old', since: 90 }
const NEW: HardState = { term: 3, vote: 'b', group: 'recovered' }

/** The stored state of a member of the group `a, b, c`. Its peerset is in the log, in a snapshot, or in both. */
interface Member {
  readonly entries: readonly Entry[]
  readonly snapshot: SnapshotMeta | undefined
}
/** The entry with which a leader assigns the group ID. */
const groupIdEntry = (index: number): Entry => ({
  ...noop(index, 2),
  data: Buffer.from('0123456789abcdef0123456789abcdef'),
})
const inLog: Member = {
  entries: [configurationEntry(1, 1, voters('a', 'b', 'c')), groupIdEntry(2), ...commands(3, 9, 3)],
  snapshot: undefined,
}
const inBoth: Member = { ...inLog, snapshot: snapshotMeta(5, 3) }
const inSnapshot: Member = { entries: [groupIdEntry(10), ...commands(11, 12, 3)], snapshot: snapshotMeta(9, 2) }

async function fill(storage: RaftStorage, { entries, snapshot }: Member): Promise<void> {
  await storage.open()
  const write = () => storage.write({ truncateFrom: undefined, entries, hardState: OLD })
  const isAfter = snapshot && entries[0]?.index === snapshot.index + 1
  if (!isAfter) await write()
  if (snapshot) {
    const sink = await storage.createSnapshot(snapshot)
    await sink.write(Buffer.from('state'))
    await sink.commit()
  }
  if (isAfter) {
    await storage.resetTo(snapshot, OLD)
    await write()
  }
  await storage.close()
}

const peersetOf = ({ entries, snapshot }: { entries: readonly Entry[]; snapshot: SnapshotMeta | undefined }) =>
  entries.findLast(({ configuration }) => configuration)?.configuration ?? snapshot?.configuration

const on = (disk: SimulatedDisk) =>
  new FileStorage({ folder: '/raft', nodeId: 'a', segmentBytes: 2_000, fs: disk, logger: new MemoryLogger() })

describe.each([
  ['the log', inLog],
  ['a snapshot', inSnapshot],
  ['both', inBoth],
])('forced recovery with the peerset in %s', (_, member) => {
  test('clears the group ID and keeps the term, vote and data', async () => {
    const disk = new MemoryDisk()
    await fill(new MemoryStorage(disk), member)
    await recover(new MemoryStorage(disk), voters('a'))
    const found = await new MemoryStorage(disk).open()
    expect(found.hardState).toStrictEqual(NEW)
    expect(peersetOf(found)).toEqual(voters('a'))
    expect(found.snapshot?.configuration).toEqual(member.snapshot && voters('a'))
    const commandsOf = (entries: readonly Entry[]) => plain(entries.filter(({ type }) => type === EntryType.command))
    expect(commandsOf(found.entries)).toEqual(commandsOf(member.entries))
    const noops = found.entries.filter(({ type }) => type === EntryType.noop)
    expect(
      noops.map(({ term, data }) => [term, data.length]),
      'no entry carries a group ID',
    ).toEqual([[2, 0]])
  })

  test('never leaves the new peerset with the old group ID after a power failure, and can be repeated', async () => {
    let wasCut = true
    let identities = new Set<string | undefined>()
    for (let call = 1; wasCut; call++) {
      const first = new SimulatedDisk()
      await fill(on(first), member)
      const from = first.calls
      first.fault = (at) => (at === from + call ? 'power cut' : undefined)
      wasCut = await recover(on(first), voters('a')).then(
        () => false,
        (err: unknown) => isClusterError(err, 'DISK_FAILED') || Promise.reject(err),
      )
      const disk = first.restarted(new SeededRandom(call))
      const interrupted = on(disk)
      const found = await interrupted.open()
      await interrupted.close()
      startOn(found)
      identities = identities.add(found.hardState.group)
      if (found.hardState.group === 'old') expect(peersetOf(found)).toEqual(voters('a', 'b', 'c'))

      await recover(on(disk), voters('a'))
      const last = on(disk)
      const repeated = await last.open()
      await last.close()
      expect(repeated.hardState).toStrictEqual(NEW)
      expect(peersetOf(repeated)).toEqual(voters('a'))
    }
    expect(identities).toEqual(new Set(['old', 'recovered']))
  })
})

test('forced recovery changes nothing if there is no space for the snapshot', async () => {
  const disk = new SimulatedDisk()
  await fill(on(disk), inBoth)
  const from = disk.calls
  // Fail the fifth disk call, in the middle of the snapshot copy: two calls sync the log directories, and the next two
  // start the copy.
  disk.fault = (call) => (call === from + 5 ? 'ENOSPC' : undefined)
  await expect(recover(on(disk), voters('a'))).rejects.toMatchObject({ code: 'DISK_FAILED' })
  const storage = on(disk)
  const found = await storage.open()
  await storage.close()
  expect(found.hardState).toStrictEqual(OLD)
  expect(found.snapshot).toEqual(inBoth.snapshot)
  expect(plain(found.entries)).toEqual(plain(inBoth.entries))
})

test('forced recovery accepts a peerset with a non-voter, which receives the log but does not vote', async () => {
  const ids = ['a', 'b', 'c']
  const disks = new Map(ids.map((id) => [id, new MemoryDisk()]))
  const storage = (id: string) => new MemoryStorage(disks.get(id))
  const group = await Group.start({ ids, storage })
  const leader = await group.untilLeader()
  await group.outcome(leader.node.propose(set('x', '1')))
  for (const id of ids) await group.outcome(group.member(id).node.stop())

  const configuration: Configuration = {
    servers: [
      { id: leader.id, suffrage: 'voter' },
      { id: 'd', suffrage: 'non-voter' },
    ],
  }
  await recover(storage(leader.id), configuration)
  const rest = new Group({ ids, storage: (id) => (id === 'd' ? new MemoryStorage() : storage(id)), seed: 9 })
  const nonVoter = await rest.add('d')
  await rest.add(leader.id)
  const next = await rest.untilLeader()
  expect(next.id).toBe(leader.id)
  expect(next.node.status().configuration).toEqual(configuration)
  expect(await rest.outcome(next.node.propose(set('x', '2')))).toEqual(['1'])
  await rest.until(() => nonVoter.machine.map.get('x') === '2')
})

test.each([1, 2, 3, 4, 5])(
  'the survivor with the most recent log leads after a forced recovery (seed %i)',
  async (seed) => {
    const ids = ['a', 'b', 'c', 'd', 'e']
    const disks = new Map(ids.map((id) => [id, new MemoryDisk()]))
    const storage = (id: string) => new MemoryStorage(disks.get(id))
    const group = await Group.start({ ids, storage, seed })
    const leader = await group.untilLeader()
    await group.outcome(leader.node.propose(set('x', 'old')))
    const stale = ids.filter((id) => id !== leader.id).slice(0, 2)
    for (const id of stale) await group.outcome(group.member(id).node.stop())
    await group.outcome(leader.node.propose(set('x', 'new')))
    for (const id of ids) await group.outcome(group.member(id).node.stop())

    const survivors = [...stale, leader.id]
    for (const id of survivors) await recover(storage(id), voters(...survivors))
    const rest = new Group({ ids, storage, seed })
    for (const id of stale) await rest.add(id)
    await rest.clock.advance(30_000)
    expect(stale.map((id) => rest.member(id).node.leader)).toEqual([undefined, undefined])

    await rest.add(leader.id)
    expect((await rest.untilLeader()).id).toBe(leader.id)
    await rest.until(() => survivors.every((id) => rest.member(id).machine.map.get('x') === 'new'))
    // From now on a majority suffices.
    rest.network.isolate(leader.id)
    await rest.until(() => stale.some((id) => rest.member(id).node.isLeader))
  },
)
