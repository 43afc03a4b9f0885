import { Readable } from 'node:stream'
import { Upload } from '@aws-sdk/lib-storage'
import { checkBytes, NEEDS_LINUX } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { memoryMb } from '../bench/process-stats.ts'
import { packBytes } from '../src/backups.ts'
import { within } from '../src/checks.ts'
import { noise } from '../src/noise.ts'
import { bytesOf, cidOfObject, sdkFor } from '../src/s3-clients.ts'
import { startS3Cluster, threeOf } from '../src/s3-cluster.ts'
import { damageOf, storedBlocks } from '../src/stored-blocks.ts'

const MB = 1_000_000
const Bucket = 'bucket'
/** What docs/operations/sizing.md#memory allows a peer during uploads. */
const PEAK_MB = 400
/** The size no longer fits into a signed 32-bit integer. */
const LARGE_MB = 2_150

it('with one peer off, the AWS SDK uploads over 2 GiB and reads it back', {
  ...NEEDS_LINUX,
  timeout: 1_800_000,
}, async () => {
  await using cluster = await startS3Cluster()
  const [first, second, off] = threeOf(cluster)
  await off.stop()
  const [writer, reader] = [sdkFor(cluster.endpointOf(first)), sdkFor(cluster.endpointOf(second))]
  function* content() {
    const next = noise('large')
    for (let n = 0; n < LARGE_MB; n++) yield next(MB)
  }
  const stream = () => Readable.from(content(), { objectMode: false })
  await writer.createBucket({ Bucket })

  await new Upload({ client: writer, params: { Bucket, Key: 'parts', Body: stream() } }).done()
  const { Body } = await reader.getObject({ Bucket, Key: 'parts' })
  await checkBytes('parts', content(), Body?.transformToWebStream() ?? [])
  await writer.putObject({ Bucket, Key: 'whole', Body: stream(), ContentLength: LARGE_MB * MB })
  // Both objects must have one CID, so the end of this one is enough to show that its size is recorded too.
  const { ContentRange } = await reader.getObject({ Bucket, Key: 'whole', Range: 'bytes=-1' })
  expect(ContentRange).toBe(`bytes ${LARGE_MB * MB - 1}-${LARGE_MB * MB - 1}/${LARGE_MB * MB}`)

  expect(await cidOfObject(reader, Bucket, 'parts')).toBe(await cidOfObject(reader, Bucket, 'whole'))
  const peaks = [first, second].map((peer) => memoryMb(peer).peak)
  console.log(`peak memory of the peers: ${peaks.join(' and ')} MB`)
  expect(Math.max(...peaks)).toBeLessThan(PEAK_MB)
})

it('with two replicas, the objects of a bucket spread over the peers, and outlive one of them', async () => {
  const settings = { 'cluster.replication_factor_min': 2, 'cluster.replication_factor_max': 2 }
  await using cluster = await startS3Cluster({ settings })
  const [first, second] = threeOf(cluster)
  const s3 = sdkFor(cluster.endpointOf(first))
  await s3.createBucket({ Bucket })
  const keys = Array.from({ length: 30 }, (_, n) => `object ${n}`)
  const contentOf = (key: string) => noise(key)(key === keys[0] ? 16 * MB : MB)
  for (const Key of keys) await new Upload({ client: s3, params: { Bucket, Key, Body: contentOf(Key) } }).done()

  const cids = await Promise.all(keys.map(async (key) => (await cidOfObject(s3, Bucket, key)) ?? ''))
  const disks = await Promise.all(cluster.peers.map((peer) => storedBlocks({ peer })))
  const held = disks.map((blocks) => cids.filter((cid) => damageOf(blocks, cid) === undefined))
  for (const cid of cids) expect(held.filter((each) => each.includes(cid)).length, cid).toBeGreaterThanOrEqual(2)
  for (const { length } of held) expect(length).toSatisfy((count) => count > 0 && count < keys.length)

  await first.kill()
  const survivor = sdkFor(cluster.endpointOf(second))
  await within(20_000, [second], () => survivor.headBucket({ Bucket }))
  for (const key of keys) await checkBytes(key, [contentOf(key)], [await bytesOf(survivor, Bucket, key)])
})

it('overwritten, deleted and aborted uploads free their space by themselves', { timeout: 600_000 }, async () => {
  await using cluster = await startS3Cluster({ settings: { 'cluster.removal_grace_period': '1s' } })
  const s3 = sdkFor(cluster.endpointOf(threeOf(cluster)[0]))
  const next = noise('space')
  const put = (Key: string, Body: Buffer) => new Upload({ client: s3, params: { Bucket, Key, Body } }).done()
  await s3.createBucket({ Bucket })
  const { UploadId } = await s3.createMultipartUpload({ Bucket, Key: 'aborted' })
  await s3.uploadPart({ Bucket, Key: 'aborted', UploadId, PartNumber: 1, Body: next(20 * MB) })
  for (const key of ['overwritten', 'deleted']) await put(key, next(20 * MB))
  for (const peer of cluster.peers) await expect.poll(() => packBytes(peer)).toBeGreaterThan(60 * MB)

  const kept = next(6 * MB)
  await put('overwritten', kept)
  await s3.deleteObject({ Bucket, Key: 'deleted' })
  await s3.abortMultipartUpload({ Bucket, Key: 'aborted', UploadId })
  await within(480_000, cluster.peers, async () => {
    for (const peer of cluster.peers) expect(await packBytes(peer), peer.name).toBeLessThan(10 * MB)
  })
  for (const peer of cluster.peers)
    await checkBytes(peer.name, [kept], [await bytesOf(sdkFor(cluster.endpointOf(peer)), Bucket, 'overwritten')])
})
