import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type IpfsConnector, IpfsPinStatus, pinOf } from '@cluster/interface'
import { MemoryLogger, SeededRandom, settle } from '@cluster/testkit'
import { afterEach, describe, expect, it, onTestFinished } from 'vitest'
import { type ScrubRecord, type ScrubStore, scrubFile } from '../../src/content/scrub/record.ts'
import { Scrubber } from '../../src/content/scrub/scrubber.ts'
import { decodePeerOverview, encodePeerOverview } from '../../src/rpc/peer-overview.ts'
import { cidOf } from '../support/cids.ts'
import { World } from '../support/world.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR
const BLOCK_BYTES = 10_000

let world: World
afterEach(() => world.stop())

async function withPins(peers: number, count: number): Promise<string[]> {
  world = await World.start(peers)
  for (let i = 0; i < count; i++) await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`)))
  await world.clock.advance(1_000)
  return (await Array.fromAsync(world.first.state.list())).flat().map(({ cid }) => cid)
}

/** A scrubber alone, on a disk whose pins have ten blocks each. By default it may read one block per second. */
async function alone(count: number, settings = { scrubIntervalMs: DAY, scrubBytesPerSecond: BLOCK_BYTES }) {
  const cids = await withPins(1, count)
  await world.stop()
  const { clock } = world
  const disk = {
    isAway: false,
    unreadable: new Set<string>(),
    bad: new Set<string>(),
    blocks: [] as string[],
    paths: [] as string[],
    repairs: [] as string[],
    saved: undefined as ScrubRecord | undefined,
  }
  const readBack: IpfsConnector['readBack'] = async ({ cid }, { resumable } = {}) => {
    const found = { blocks: 1, bytes: 0, mended: 0, bad: Number(disk.bad.has(cid)), why: '' }
    if (resumable === undefined) disk.paths.push(cid)
    for (let i = resumable?.from[0] ?? 0; i < 10; i++) {
      if (disk.isAway) throw new Error('socket hang up')
      if (disk.unreadable.has(cid)) throw new Error('too many open files')
      if (resumable === undefined) break
      disk.blocks.push(`${cid}/${i}`)
      await resumable.onBlock(BLOCK_BYTES, [i])
    }
    return found
  }
  const memory: ScrubStore = {
    read: async () => structuredClone(disk.saved),
    write: async (record) => {
      disk.saved = record
    },
  }
  const start = async (store = memory) => {
    const scrubber: Scrubber = new Scrubber({
      ...{ self: world.first.id, state: world.first.state, settings, store, clock },
      ...{ logger: new MemoryLogger(), random: new SeededRandom(1), capacity: { own: { space: undefined } } },
      identity: { ipfsIdentity: async () => ({ id: undefined, addresses: [], error: disk.isAway ? 'refused' : '' }) },
      ipfs: { readBack, pinLsCid: async () => IpfsPinStatus.recursive },
      tracker: {
        status: (cid) => world.first.tracker.status(cid),
        isRepairing: () => false,
        async repair(cid) {
          disk.repairs.push(cid)
          scrubber.lost(cid)
        },
      },
    })
    onTestFinished(() => scrubber.stop())
    await scrubber.load()
    await scrubber.start()
    await settle()
    return scrubber
  }
  return { cids, disk, clock, settings, start }
}

const alertsOf = ({ alerts }: Scrubber) => Object.fromEntries(alerts.map(({ name, value }) => [name, value]))

describe('a scrub', () => {
  it('reads every block once per interval, within the limit', async () => {
    const { disk, clock, start } = await alone(10, { scrubIntervalMs: HOUR, scrubBytesPerSecond: BLOCK_BYTES })
    const scrubber = await start()
    await clock.advance(50_500)
    expect(disk.blocks).toHaveLength(51)
    expect(scrubber.status).toMatchObject({ completedAt: undefined, progress: 0.5 })
    await clock.advance(HOUR - 2 * MINUTE)
    expect([disk.blocks.length, new Set(disk.blocks).size]).toEqual([100, 100])
    expect(scrubber.status).toMatchObject({ completedAt: expect.any(BigInt), progress: undefined })
    await clock.advance(5 * MINUTE)
    expect(disk.blocks).toHaveLength(200)
    expect(scrubber.alerts).toEqual([])
  })

  it('names the limit that would suffice, and applies a new limit at once', async () => {
    const { clock, settings, start } = await alone(10, { scrubIntervalMs: HOUR, scrubBytesPerSecond: 1 })
    const scrubber = await start()
    expect(alertsOf(scrubber).scrub_behind).toContain('Raise scrub_bytes_per_second above 3')
    settings.scrubBytesPerSecond = 100 * BLOCK_BYTES
    await clock.advance(5_000)
    expect(scrubber.status?.completedAt).toBeDefined()
    expect(scrubber.alerts).toEqual([])
  })

  it('finishes a pin that takes longer than the peer stays up, and is not repeated after a restart', async () => {
    const { disk, clock, start } = await alone(2)
    for (let restarts = 0; restarts < 20; restarts++) {
      const scrubber = await start()
      await clock.advance(4_500)
      await scrubber.stop()
    }
    expect(new Set(disk.blocks).size).toBe(20)
    expect(disk.blocks.length).toBeLessThan(30)
    expect((await start()).status?.completedAt).toBeDefined()
  })

  it('saves its position while it runs, in case of a crash', async () => {
    const { cids, disk, clock, start } = await alone(5)
    await start()
    await clock.advance(35_000)
    expect(disk.saved?.scrub?.after).toBeOneOf(cids.slice(2, 4))
  })

  it.each(['{"scrub":', '{"isExtraDue":false,"corruptBlocks":0,"repairedBlocks":0,"quick":{"after":"x"}}'])(
    'starts over if its file is %s',
    async (text) => {
      const { clock, start } = await alone(1)
      const folder = await mkdtemp(join(tmpdir(), 'scrub-'))
      onTestFinished(() => rm(folder, { recursive: true }))
      await writeFile(join(folder, 'scrub.json'), text)
      const file = scrubFile(folder)
      const scrubber = await start({ ...file, write: () => Promise.reject(new Error('the disk is full')) })
      await clock.advance(MINUTE)
      expect(scrubber.status?.completedAt).toBeDefined()
    },
  )

  it('waits out an IPFS outage, which is no corruption, and then samples many pins', async () => {
    const { cids, disk, clock, start } = await alone(20)
    const scrubber = await start()
    await clock.advance(15_000)
    disk.isAway = true
    await clock.advance(HOUR)
    expect(scrubber.status).toMatchObject({ completedAt: undefined, corruptBlocks: 0 })
    Object.assign(disk, { isAway: false, paths: [] })
    await clock.advance(5_000)
    expect(disk.paths.toSorted()).toEqual(cids.toSorted())
    await clock.advance(5 * MINUTE)
    expect(new Set(disk.blocks).size).toBe(200)
    expect(scrubber.status?.completedAt).toBeDefined()
    expect(disk.repairs).toEqual([])
  })

  it('is incomplete until a pin that IPFS failed to read has been read', async () => {
    const { cids, disk, clock, start } = await alone(3)
    disk.unreadable.add(cids[0] ?? '')
    const scrubber = await start()
    await clock.advance(3 * HOUR)
    expect(disk.blocks).toHaveLength(20)
    expect(scrubber.status?.completedAt).toBeUndefined()
    expect(alertsOf(scrubber).scrub_behind).toContain('failed to read 1 pin')
    disk.unreadable.clear()
    await clock.advance(HOUR + 2 * MINUTE)
    expect(disk.blocks).toHaveLength(30)
    expect(scrubber.status?.completedAt).toBeDefined()
    expect(scrubber.alerts).toEqual([])
  })
})

describe('a lost block', () => {
  const withoutInterval = { scrubIntervalMs: 0, scrubBytesPerSecond: BLOCK_BYTES }

  it('starts a quick check and one scrub, even without an interval and across a restart', async () => {
    const { cids, disk, clock, start } = await alone(5, withoutInterval)
    const before = await start()
    await clock.advance(HOUR + 1_000)
    expect(disk.blocks).toEqual([])
    disk.paths = []
    before.lost(cids[3])
    await settle()
    expect(disk.paths).toEqual(cids)
    await before.stop()
    const scrubber = await start()
    await clock.advance(DAY + HOUR)
    expect(disk.blocks).toHaveLength(51)
    expect(scrubber.status?.corruptBlocks).toBe(1)
    expect(scrubber.alerts).toEqual([])
  })

  it('does not keep restarting the checks while the disk keeps failing', async () => {
    const { cids, disk, clock, start } = await alone(20, withoutInterval)
    disk.bad = new Set(cids)
    const scrubber = await start()
    await clock.advance(HOUR)
    expect(disk.blocks).toHaveLength(200)
    expect(scrubber.status?.completedAt).toBeDefined()
    expect(Object.keys(alertsOf(scrubber))).toEqual(['corrupt_blocks'])
  })

  it('is counted once, however often its repair is retried', async () => {
    const { cids, start } = await alone(1)
    const [cid = ''] = cids
    const scrubber = await start()
    scrubber.lost(cid)
    for (const repaired of [1, 0, 0]) scrubber.countRepair(cid, { repaired, bad: 2 })
    expect(scrubber.status).toMatchObject({ corruptBlocks: 3, repairedBlocks: 1 })
    scrubber.countRepair(cid, { repaired: 2, bad: 0 })
    expect(scrubber.status).toMatchObject({ corruptBlocks: 3, repairedBlocks: 3 })
  })
})

describe('a peer that has lost its blocks, but not its pins', () => {
  async function withLostBlocks() {
    const cids = await withPins(2, 20)
    for (const cid of cids) {
      world.first.ipfs.blocks.set(cid, Uint8Array.of(1))
      world.peer(1).ipfs.lost.add(cid)
    }
    return cids
  }

  it('shows all of them in health within about a minute', async () => {
    await withLostBlocks()
    world.first.ipfs.blocks.clear()
    await world.clock.advance(MINUTE + 5_000)
    expect(world.first.cluster.peerStatus().replicas).toMatchObject({ underReplicated: 20 })
  })

  it('refetches all of them as soon as one is found, and tells the other peers', async () => {
    const [cid = ''] = await withLostBlocks()
    await Array.fromAsync(world.first.cluster.verify({ cid }))
    await world.clock.advance(5_000)
    expect(world.peer(1).ipfs.lost.size).toBe(0)
    const [, second] = (await world.first.cluster.overview()).peers
    expect(second?.scrub).toMatchObject({ corruptBlocks: 20, repairedBlocks: 20, completedAt: expect.any(BigInt) })
    expect(second?.alerts).toMatchObject([{ name: 'corrupt_blocks', peer: world.peer(1).id }])
    const sent = await world.peer(1).cluster.overviewHere()
    const { scrub, alerts } = decodePeerOverview(encodePeerOverview(sent))
    expect({ scrub, alerts }).toEqual({ scrub: sent.scrub, alerts: sent.alerts })
  })

  it('refetches all of them when a download meets a corrupt block', async () => {
    const [cid = ''] = await withLostBlocks()
    const { cluster, ipfs } = world.peer(1)
    ipfs.blockGet = async () => Uint8Array.of(2)
    await expect(cluster.dagAt(`/ipfs/${cid}`)).rejects.toThrow('is corrupt')
    await world.clock.advance(5_000)
    expect(ipfs.lost.size).toBe(0)
  })
})
