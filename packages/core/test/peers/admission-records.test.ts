import { ClusterError, pinOf } from '@cluster/interface'
import { ADMISSIONS_MAX } from '@cluster/peer-kit/rpc'
import { isBackupText, withTrailer } from '@cluster/runtime/backup'
import { backupTrailerOf } from '@cluster/runtime/backup-format'
import { cidOf, MemoryLogger } from '@cluster/testkit'
import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { AdmissionRecords } from '../../src/membership/peers/admission-records.ts'
import { PEERS, World } from '../support/world.ts'

const empty = () =>
  new AdmissionRecords({ file: { files: undefined, name: '' }, secretId: '', logger: new MemoryLogger() })

it('the latest decision about a peer survives the merge of all earlier copies, in any order', () => {
  const decisions = fc.array(fc.tuple(fc.constantFrom('admit', 'remove'), fc.integer()), { minLength: 1 })
  fc.assert(
    fc.property(decisions, (decided) => {
      const [writer, reader] = [empty(), empty()]
      const copies = decided.map(([decision, rank]) => {
        writer[decision]('a')
        return { counts: writer.counts, rank }
      })
      for (const { counts } of copies.sort((x, y) => x.rank - y.rank)) reader.merge(counts)
      const last = decided.at(-1)?.[0]
      expect([reader.isAdmitted('a'), reader.isRemoved('a')]).toEqual([last === 'admit', last === 'remove'])
    }),
  )
})

it('too many records displace the oldest admission, and no removal', () => {
  const records = empty()
  records.remove('removed')
  records.merge(Object.fromEntries(Array.from({ length: ADMISSIONS_MAX }, (_, i) => [`peer ${i}`, 0])))
  expect([records.removed, records.isAdmitted('peer 0'), records.isAdmitted('peer 1')]).toEqual([
    ['removed'],
    false,
    true,
  ])
})

it('a removed peer cannot admit itself through a member that took it for a member', async () => {
  const world = await World.start(3)
  const [, other, removed] = PEERS
  await world.run(world.first.cluster.peerRemove(removed))
  const claim = (from: string) =>
    world.first.local.admissions({ [removed]: 2 }, { from, signal: new AbortController().signal })
  expect([await claim(removed), await claim(other)]).toMatchObject([{ [removed]: 1 }, { [removed]: 2 }])
  await world.stop()
})

it('a restore takes the newest word of the backups under this secret, and ends no removal', () => {
  const backup = (day: number, counts: Record<string, number>, secretId = '') => ({
    time: `2026-12-0${day}T00:00:00Z`,
    admissions: { secretId, counts },
  })
  const records = empty()
  records.remove('here')
  records.restore([
    backup(1, { here: 4, later: 2, back: 1, member: 0 }),
    backup(2, { later: 1, back: 2 }),
    backup(3, { member: 1 }, 'another secret'),
  ])
  expect(records.counts).toEqual({ here: 1, later: 1, back: 2, member: 0 })
})

it('the last line of a backup stays within 4 KiB, and prefers removals and members', async () => {
  const records = new AdmissionRecords({
    file: { files: undefined, name: '' },
    secretId: 'f'.repeat(64),
    logger: new MemoryLogger(),
  })
  const [member, removed] = PEERS
  records.merge({ [member]: 0, [removed]: 1 })
  for (let i = 0; i < 200; i++) records.merge({ [`${i}`.padStart(52, 'x')]: 100 })
  const facts = { cluster: 'c'.repeat(64), index: 2 ** 40, time: '2026-12-20T10:00:00.000Z' }
  const [line = ''] = await Array.fromAsync(
    withTrailer(ReadableStream.from([]), { ...facts, admissions: records.forBackup([member]) }),
  )
  expect(line.length).toBeLessThan(4_096)
  expect(isBackupText(Buffer.from(line))).toBe(true)
  expect(backupTrailerOf(JSON.parse(line))?.admissions?.counts).toMatchObject({ [member]: 0, [removed]: 1 })
})

describe('the record of a removal', () => {
  const [, other, peer] = PEERS
  const countIn = async (world: World) =>
    (await world.first.local.admissions({}, { from: other, signal: new AbortController().signal }))[peer]
  /** Returns the removal after its first update that follows the record. */
  async function begun(world: World, options = {}) {
    const updates = world.first.cluster.peerRemoval(peer, options)[Symbol.asyncIterator]()
    do await world.run(updates.next())
    while ((await countIn(world)) !== 1)
    return { [Symbol.asyncIterator]: () => updates }
  }

  it('ends with an undo, also through another member', async () => {
    const world = await World.start(3)
    world.peer(1).ipfs.stuck.add(cidOf('b'))
    await world.first.cluster.pin(pinOf(cidOf('b')))
    await begun(world)
    await world.run(world.peer(1).cluster.peerUndrain(peer))
    expect([world.members.length, await countIn(world)]).toEqual([3, 2])
    await world.stop()
  })

  it('ends if the leader refuses the removal', async () => {
    const world = await World.start(3)
    const refusal = new ClusterError('QUORUM_NEEDED', { peer, voters: 2, unreachable: [] })
    for (const index of [0, 2]) vi.spyOn(world.peer(index).deps.peerSet, 'remove').mockRejectedValue(refusal)
    const removal = Array.fromAsync(world.first.cluster.peerRemoval(peer, { isForced: true }))
    await expect(world.run(removal)).rejects.toBe(refusal)
    expect(await countIn(world)).toBe(2)
    await world.stop()
  })

  it('outlasts an undo that does not stop a forced removal', async () => {
    const world = await World.start(3)
    for (const index of [0, 1]) world.peer(index).ipfs.stuck.add(cidOf('a'))
    await world.first.cluster.pin(pinOf(cidOf('a')))
    const removal = await begun(world, { isForced: true })
    await world.run(world.first.cluster.peerUndrain(peer))
    await world.run(Array.fromAsync(removal))
    expect([world.members.length, await countIn(world)]).toEqual([2, 3])
    await world.stop()
  })
})
