import { ALL, account } from '@cluster/account-service/harness'
import { type CidText, nanosOf, pinOf, TrackerStatus } from '@cluster/interface'
import { ALLOCATED, pinStatusOf } from '@cluster/rest-api/harness'
import { cidOf, MemoryFiles, MemoryLogger } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { LISTED_MAX, OnceStored } from '../../src/holdings/once-stored.ts'
import { Peers } from '../history/peers.ts'
import { a, first, MINUTE, pin, second, start, world } from './support.ts'

const b = cidOf('b')

/** What the pinning service says about one pin. Also asserts that its listing agrees. */
async function serviceStatus(cid: CidText) {
  const { cluster } = world.first
  const listed = await world.run(Array.fromAsync(cluster.statusAll(ALLOCATED, { withReplication: true })))
  const status = pinStatusOf(await world.run(cluster.status(cid)))?.status
  expect(listed.flat().flatMap((info) => (info.cid === cid ? pinStatusOf(info)?.status : []))).toEqual([status])
  return status
}

describe.each([false, true])('in the pinning service (without a leader: %s)', (isLeaderless) => {
  async function begin(peers: number): Promise<void> {
    await start(peers, { disableRepinning: true }, [], { isLeaderless })
    await world.clock.advance(2_000)
  }

  it('a pin stays pinned when a member without IPFS joins, and a new one needs two copies', async () => {
    await begin(1)
    await pin(a)
    const prepare = async ({ ipfs }: { ipfs: { away: boolean } }) => {
      ipfs.away = true
      return {}
    }
    await world.run(world.join({ isLeaderless, prepare }))
    await pin(b)
    await world.clock.advance(MINUTE)
    expect([await serviceStatus(a), await serviceStatus(b)]).toEqual(['pinned', 'pinning'])
  })

  it('a pin stays pinned if a peer stops before the next count', async () => {
    await begin(2)
    await world.first.cluster.pin(pinOf(a))
    await world.clock.advance(100)
    expect(await serviceStatus(a)).toBe('pinned')
    world.crash(1)
    await world.clock.advance(MINUTE)
    expect(await serviceStatus(a)).toBe('pinned')
  })

  it('a pin stays pinned, also through an edit, until its last copy is lost', async () => {
    await begin(2)
    await pin(a, 2, first, second)
    const lose = async (index: number) => {
      const { ipfs, tracker } = world.peer(index)
      ipfs.pinned.delete(a)
      ipfs.stuck.add(a)
      await world.run(tracker.verify({}))
      await world.clock.advance(MINUTE)
    }
    await lose(1)
    expect(await serviceStatus(a)).toBe('pinned')
    await pin(a, 2, first, second)
    expect(await serviceStatus(a)).toBe('pinned')
    await lose(0)
    expect(await serviceStatus(a)).not.toBe('pinned')
  })

  it('a peer that was off when a pin was made does not keep it pinned', async () => {
    await begin(3)
    await pin(b)
    await world.clock.advance(MINUTE)
    world.crash(2)
    await pin(a)
    expect(await serviceStatus(a)).toBe('pinned')
    for (const { ipfs, tracker } of [world.peer(0), world.peer(1)]) {
      ipfs.pinned.delete(a)
      ipfs.failingPins.set(a, new Error('no peer has the content'))
      await world.run(tracker.verify({}))
    }
    await world.clock.advance(MINUTE)
    expect(await serviceStatus(a)).not.toBe('pinned')
  })

  it('a pin that is made again, or with a higher minimum, needs that minimum', async () => {
    await begin(2)
    await pin(a, 2, first, second)
    await pin(b, 1, first)
    await world.first.cluster.unpin(a)
    await world.clock.advance(5_000)
    for (const cid of [a, b]) {
      world.peer(1).ipfs.stuck.add(cid)
      await pin(cid, 2, first, second)
      expect(await serviceStatus(cid)).toBe('pinning')
    }
  })
})

it('a pin stays pinned if its only holder stops before the next count', async () => {
  await start(2, { disableRepinning: true })
  await world.clock.advance(MINUTE)
  await pin(b)
  await world.first.cluster.pin(
    pinOf(a, { replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [second] }),
  )
  await world.clock.advance(100)
  expect(await serviceStatus(a)).toBe('pinned')
  world.crash(1)
  await world.clock.advance(MINUTE)
  expect(await serviceStatus(a)).toBe('pinned')
})

it('the record of the default replication is not listed', async () => {
  const peers = await Peers.start(3)
  const { cluster } = peers.at(0)
  await peers.run(Array.fromAsync(cluster.replicationSet({ min: 2, max: 2 }, {})))
  await peers.pass(20_000)
  const list = (withReplication: boolean) =>
    peers.run(Array.fromAsync(cluster.statusAll(TrackerStatus.pinned, { withReplication })))
  expect([(await list(false)).flat().length, (await list(true)).flat().length]).toEqual([1, 0])
})

it('pins and requests stay pinned if the contacted peer restarts, and another has stopped meanwhile', async () => {
  const prepare = ({ disks }: Peers) => {
    for (const disk of disks) Object.assign(disk, { files: new MemoryFiles() })
  }
  const peers = await Peers.start(3, {}, { cluster: { disableRepinning: true }, prepare })
  const factors = { replicationFactorMin: 3, replicationFactorMax: 3 }
  await peers.run(peers.at(0).cluster.pin(pinOf(a, factors)))
  const bob = await peers.run(account(peers.at(0).cluster, 'bob'))
  const { id } = await peers.run(bob.requests.create({ cid: b, ...factors }))
  await peers.pass(20_000)
  await peers.stop(0)
  await peers.stop(2)
  await peers.resume(0)
  await peers.pass(20_000)
  const { cluster } = peers.at(0)
  expect(pinStatusOf(await peers.run(cluster.status(a)))?.status).toBe('pinned')
  expect((await peers.run(cluster.viewOf('bob', ALL).requests.get(id))).status).toBe('pinned')
})

describe('the record', () => {
  const pinAt = (name: string, ms: number) => ({ ...pinOf(cidOf(name)), timestamp: nanosOf(ms) })
  const [stored, lacking, restored] = [pinAt('stored', 1_000), pinAt('lacking', 1_000), pinAt('restored', 1_000)]
  const late = pinAt('late', 9_000)

  async function open(files = new MemoryFiles()): Promise<OnceStored> {
    const record = new OnceStored({ files, clock: { now: () => 5_000 }, logger: new MemoryLogger() })
    await record.load()
    return record
  }

  it('outlasts a restart, without the pins that a count has missed', async () => {
    const files = new MemoryFiles()
    const before = await open(files)
    using count = before.beginCount()
    before.written(restored, undefined)
    count.end(new Set([lacking.cid]))
    before.add(late)
    await before.stop()
    for (const record of [before, await open(files)])
      expect([stored, lacking, restored, late].map((each) => record.has(each))).toEqual([true, false, false, true])
  })

  it('takes none of too many restored pins for stored', async () => {
    const record = await open()
    using count = record.beginCount()
    count.end(new Set(Array.from({ length: LISTED_MAX }, (_, i) => `${i}`)))
    record.written(restored, undefined)
    expect(record.has(restored)).toBe(false)
  })
})
