import { mkdtemp, open, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Block, type IpfsConnector, pinOf, TrackerStatus } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/ipfs-connector'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { node, rawBlock, stream } from '@cluster/ipfs-connector/testing'
import type { ClusterSettings } from '@cluster/peer-kit'
import { unlessAborted } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import { eventually, FakeKubo } from '@cluster/testkit'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createPeer } from '../../src/node/create-peer.ts'

const FILE_BYTES = 50_000
const PHOTOS_BYTES = 20 * FILE_BYTES
const photoOf = (i: number) => rawBlock(`<photo ${i}>`.padEnd(FILE_BYTES))
const photos = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`${i}.jpg`, photoOf(i)]))
/** The versions share no directory, only leaves. They are sorted by CID. */
const versions = Array.from({ length: 7 }, (_, i) => {
  const log = rawBlock(`log ${i}`)
  const folder = node({ ...photos, log })
  const root = node({ folder })
  return { cid: root.cid, blocks: [log, folder, root] }
}).sort((a, b) => (a.cid < b.cid ? -1 : 1))

interface Disk {
  connect(): IpfsConnector
  /** The bytes that were read since the last call. */
  takeRead(): number
  flip(block: Block): Promise<void>
}

async function embedded(folder: string): Promise<Disk> {
  await using handle = await open(import.meta.filename)
  const read = vi.spyOn(Object.getPrototypeOf(handle), 'read')
  onTestFinished(() => read.mockRestore())
  const config = embeddedConfig.parse({ folder: join(folder, 'ipfs'), listen_multiaddress: '/ip4/127.0.0.1/tcp/0' })
  return {
    connect: () => new EmbeddedConnector({ config }),
    takeRead: () => read.mock.calls.splice(0).reduce((sum, [, , length]) => sum + Number(length), 0),
    async flip({ data }) {
      const file = join(folder, 'ipfs/repo/packs/00000001.pack')
      const pack = await readFile(file)
      const at = pack.indexOf(data)
      await writeFile(file, pack.fill(0, at, at + 1), { flag: 'r+' })
    },
  }
}

async function kubo(): Promise<Disk> {
  const fake = await FakeKubo.start()
  onTestFinished(() => fake[Symbol.asyncDispose]())
  const sizeOf = (call: string) => fake.repo.local(parseCid(/arg=(\w+)/.exec(call)?.[1] ?? ''))?.length ?? 0
  return {
    connect: () => new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: fake.api }) }),
    takeRead: () =>
      fake.calls
        .splice(0)
        .filter((call) => call.includes('block/get'))
        .reduce((sum, call) => sum + sizeOf(call), 0),
    flip: async ({ cid }) => fake.repo.damage(cid),
  }
}

describe.each([
  ['an embedded node', embedded],
  ['Kubo', kubo],
])('versions on %s', (_, diskIn) => {
  /** A stopped peer that has these versions. */
  async function peerWith(pinned = versions) {
    const folder = await mkdtemp(join(tmpdir(), 'versions-'))
    onTestFinished(() => rm(folder, { recursive: true }))
    const disk = await diskIn(folder)
    async function start(cluster: Partial<ClusterSettings> = {}, ipfs = disk.connect()) {
      const peer = await createPeer({ ipfs, folder, settings: { cluster: { scrubIntervalMs: 0, ...cluster } } })
      onTestFinished(peer.stop)
      const statuses = async () =>
        (await Array.fromAsync(peer.cluster.statusAll(0, { local: true })))
          .flat()
          .flatMap(({ cid, peerMap }) => [...peerMap.values()].map(({ status }) => ({ cid, status })))
      const untilAll = (status: TrackerStatus) =>
        eventually(async () =>
          expect(new Set((await statuses()).map((info) => info.status))).toEqual(new Set([status])),
        )
      const untilScrubbed = () =>
        eventually(async () => expect((await peer.cluster.overviewHere()).scrub?.completedAt).toBeDefined())
      const verify = async () => (await Array.fromAsync(peer.cluster.verify({ isWhole: true, local: true }))).flat()[0]
      return { cluster: peer.cluster, stop: peer.stop, ipfs, statuses, untilAll, untilScrubbed, verify }
    }
    const { cluster, ipfs, untilAll, stop } = await start()
    await ipfs.blockPut(stream([...Object.values(photos), ...versions.flatMap(({ blocks }) => blocks)]))
    for (const { cid } of pinned) await cluster.pin(pinOf(cid))
    await untilAll(TrackerStatus.pinned)
    await stop()
    return { disk, start }
  }
  const scrubbing = { scrubIntervalMs: 86_400_000, scrubBytesPerSecond: 1e9 }

  /** Keeps the samples, which read a random leaf, from reading anything. */
  function withoutSamples(ipfs: IpfsConnector, beforeWhole = async () => {}): IpfsConnector {
    const readBack = ipfs.readBack?.bind(ipfs)
    ipfs.readBack = async (pin, options) => {
      if (options?.isWhole) await unlessAborted(beforeWhole(), options.signal)
      const isSample = !options?.isWhole && pin.maxDepth !== 0
      return (
        (isSample ? undefined : await readBack?.(pin, options)) ?? { blocks: 0, bytes: 0, repaired: 0, bad: 0, why: '' }
      )
    }
    return ipfs
  }

  it('cost a scrub and a full verification at most 1.2 times the stored bytes', async () => {
    const { disk, start } = await peerWith()
    disk.takeRead()
    const { untilScrubbed, verify } = await start(scrubbing, withoutSamples(disk.connect()))
    await untilScrubbed()
    const scrubbed = disk.takeRead()
    expect(await verify()).toMatchObject({ pins: 7, faults: [] })
    for (const bytes of [scrubbed, disk.takeRead()]) {
      expect(bytes).toBeGreaterThan(PHOTOS_BYTES)
      expect(bytes).toBeLessThan(1.2 * PHOTOS_BYTES)
    }
  })

  it('do not hide a flipped bit by replacing one another during a scrub', async () => {
    const [next, old] = [versions[0]?.cid ?? '', versions[6]?.cid ?? '']
    const { disk, start } = await peerWith(versions.slice(6))
    await disk.flip(photoOf(9))
    const replaced = Promise.withResolvers<void>()
    const reached = Promise.withResolvers<void>()
    const ipfs = withoutSamples(disk.connect(), () => {
      reached.resolve()
      return replaced.promise
    })
    const { cluster, statuses, untilAll } = await start(scrubbing, ipfs)
    await reached.promise
    await cluster.pin(pinOf(next))
    await cluster.unpin(old)
    // After its scan, a node knows of the block and refuses the pin.
    if (ipfs.scanBlocks === undefined) await untilAll(TrackerStatus.pinned)
    replaced.resolve()
    await eventually(async () =>
      expect((await cluster.overviewHere()).alerts).toMatchObject([{ name: 'corrupt_blocks' }]),
    )
    expect(await statuses()).toEqual([{ cid: next, status: expect.not.toBeOneOf([TrackerStatus.pinned]) }])
  })

  it('have a flipped bit found by a scrub that is restarted', async () => {
    const { disk, start } = await peerWith(versions.slice(6))
    await disk.flip(photoOf(9))
    const reached = Promise.withResolvers<void>()
    const never = new Promise<never>(() => {})
    const first = await start(
      scrubbing,
      withoutSamples(disk.connect(), () => {
        reached.resolve()
        return never
      }),
    )
    await reached.promise
    await first.stop()
    const ipfs = withoutSamples(disk.connect())
    // A second scan would find the block too.
    if (ipfs.scanBlocks) ipfs.scanBlocks = ({ signal }) => unlessAborted(never, signal)
    const { cluster } = await start(scrubbing, ipfs)
    await eventually(async () => expect((await cluster.overviewHere()).scrub?.corruptBlocks).toBe(1))
  })

  it('name their damaged file, are not reread by retries, and all heal when it is uploaded again', async () => {
    const { disk, start } = await peerWith()
    await disk.flip(photoOf(9))
    const ipfs = withoutSamples(disk.connect())
    // Lets each attempt end without the long search for a copy, and keeps the scrub that follows damage from reading.
    const readBack = ipfs.readBack?.bind(ipfs)
    let isLost = true
    let attempts = 0
    ipfs.scanBlocks = ({ signal }) => unlessAborted(new Promise<never>(() => {}), signal)
    ipfs.readBack = async (pin, { copiesOf, ...options } = {}) => {
      if (copiesOf && options.isWhole) attempts++
      const found = await readBack?.(pin, { ...options, ...(copiesOf && !isLost && { copiesOf }) })
      return found ?? Promise.reject(new Error('the node cannot read back'))
    }
    const { cluster, verify, untilAll } = await start({}, ipfs)
    const recover = () => Promise.all(versions.map(({ cid }) => cluster.recover(cid)))
    for (const _ of ['intact until now', 'under repair']) {
      expect((await verify())?.faults.map(({ files }) => files)).toEqual(versions.map(() => ['/folder/9.jpg']))
      await untilAll(TrackerStatus.pinError)
    }

    disk.takeRead()
    attempts = 0
    await recover()
    await untilAll(TrackerStatus.pinError)
    expect(attempts).toBe(7)
    expect(disk.takeRead()).toBeLessThan(7 * 2.2 * FILE_BYTES)

    isLost = false
    await Array.fromAsync(cluster.add({ path: '9.jpg', content: photoOf(9).data }, { cidVersion: 1, rawLeaves: true }))
    await recover()
    await untilAll(TrackerStatus.pinned)
    expect(disk.takeRead()).toBeLessThan(1.6 * PHOTOS_BYTES)
    expect(await verify()).toMatchObject({ faults: [] })
  })
})
