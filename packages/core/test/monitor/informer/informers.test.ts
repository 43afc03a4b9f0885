import { FakeIpfs, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { DiskInformer } from '../../../src/membership/monitor/informer/disk.ts'
import { PinQueueInformer } from '../../../src/membership/monitor/informer/pin-queue.ts'
import { TagsInformer } from '../../../src/membership/monitor/informer/tags.ts'

const clock = new VirtualClock()
const setup = () => ({
  self: 'self',
  clock,
  ipfs: Object.assign(new FakeIpfs(), { workingSpace: () => 0n }),
  logger: new MemoryLogger(),
})

describe('disk', () => {
  const freespace = { metric_ttl: 30_000, metric_type: 'freespace' } as const

  it('publishes the free space', async () => {
    const [metric] = await new DiskInformer(freespace, setup()).metrics()
    expect(metric).toMatchObject({
      name: 'freespace',
      peer: 'self',
      value: '9000',
      weight: 9000n,
      valid: true,
      partitionable: false,
      expire: BigInt(clock.now() + 30_000) * 1_000_000n,
    })
  })

  it.each([
    [77n, '77'],
    [9_001n, '9000'],
    [undefined, '9000'],
    [0n, ''],
  ])('publishes no more than the disk has: %s bytes', async (onDisk, value) => {
    const [metric] = await new DiskInformer(freespace, { ...setup(), freeBytes: async () => onDisk }).metrics()
    expect(metric).toMatchObject({ value, valid: value !== '' })
  })

  it('caps the weight at 64 bits for an unlimited repository', async () => {
    const deps = setup()
    deps.ipfs.repo = { repoSize: 10n, storageMax: 2n ** 64n - 1n }
    const [metric] = await new DiskInformer(freespace, deps).metrics()
    expect(metric).toMatchObject({ value: String(2n ** 64n - 11n), weight: 2n ** 63n - 1n, valid: true })
  })

  it('publishes the used space, weighted so that less is better', async () => {
    const [metric] = await new DiskInformer({ ...freespace, metric_type: 'reposize' }, setup()).metrics()
    expect(metric).toMatchObject({ name: 'reposize', value: '1000', weight: -1000n })
  })

  it('warns once about a full disk, and again if it fills up a second time', async () => {
    const deps = setup()
    const informer = new DiskInformer(freespace, deps)
    for (const storageMax of [10n, 10n, 10n, 20n, 10n]) {
      deps.ipfs.repo = { repoSize: 11n, storageMax }
      await informer.metrics()
    }
    expect(deps.logger.lines).toHaveLength(2)
  })

  it('is invalid if the disk is full or IPFS fails, and warns once about a failure, but not about an outage', async () => {
    const deps = setup()
    const informer = new DiskInformer(freespace, deps)
    deps.ipfs.repo = { repoSize: 11n, storageMax: 10n }
    expect((await informer.metrics())[0]?.valid).toBe(false)
    deps.logger.lines.length = 0
    deps.ipfs.away = true
    expect((await informer.metrics())[0]?.valid).toBe(false)
    expect(deps.logger.lines).toEqual([])
    deps.ipfs.repoStat = async () => Promise.reject(new Error('the repo is broken'))
    expect((await informer.metrics())[0]?.valid).toBe(false)
    await informer.metrics()
    expect(deps.logger.lines).toHaveLength(1)
  })
})

describe('tags', () => {
  it('publishes one metric per tag', async () => {
    const informer = new TagsInformer({ metric_ttl: 30_000, tags: { group: 'a', region: 'eu' } }, setup())
    expect(informer.names).toEqual(['tag:group', 'tag:region'])
    expect(await informer.metrics()).toMatchObject([
      { name: 'tag:group', value: 'a', partitionable: true, weight: 0n, valid: true },
      { name: 'tag:region', value: 'eu', partitionable: true },
    ])
  })

  it('keeps a peer whose tags lack `group` in the default group, also after a reload', async () => {
    const informer = new TagsInformer({ metric_ttl: 30_000, tags: { region: 'eu' } }, setup())
    const group = { name: 'tag:group', value: 'default', valid: true }
    expect(await informer.metrics()).toMatchObject([group, { name: 'tag:region' }])
    informer.configure({ tags: { rack: '1' } })
    expect(await informer.metrics()).toMatchObject([group, { name: 'tag:rack' }])
  })

  it('publishes no valid metric without tags', async () => {
    const informer = new TagsInformer({ metric_ttl: 30_000, tags: {} }, setup())
    expect(await informer.metrics()).toMatchObject([{ name: 'tag:none', valid: false }])
  })
})

describe('pinqueue', () => {
  it.each([
    [0, 100_000, 0n],
    [250_000, 100_000, -2n],
    [7, 0, -7n],
  ])('with %i queued pins and buckets of %i has the weight %s', async (queued, bucket, weight) => {
    const tracker = { pinQueueSize: () => queued }
    const informer = new PinQueueInformer({ metric_ttl: 30_000, weight_bucket_size: bucket }, { ...setup(), tracker })
    expect(await informer.metrics()).toMatchObject([{ name: 'pinqueue', value: String(queued), weight }])
  })
})
