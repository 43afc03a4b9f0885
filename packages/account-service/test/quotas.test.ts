import { type AccountView, type AddOptions, pinOf, TrackerStatus } from '@cluster/interface'
import { addOptions, cidOf, VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { promptSources } from '../src/view/uploads.ts'
import { account } from './support/accounts.ts'
import { startService } from './support/service.ts'

const [a, b] = ['a', 'b'].map(cidOf) as [string, string]
const KIB = 1_024

/** Uploads distinct blocks of one KiB, and counts how many were read. */
function upload(view: AccountView, blocks: number, seed: string, more: Partial<AddOptions> = {}) {
  const read = { blocks: 0 }
  async function* content() {
    for (; read.blocks < blocks; read.blocks++) yield Buffer.alloc(KIB, `${seed} ${read.blocks} `)
  }
  async function* sources() {
    yield { type: 'file', path: 'file', content: content() } as const
  }
  return Object.assign(Array.fromAsync(view.add(sources(), addOptions({ chunker: `size-${KIB}`, ...more }))), { read })
}

it.each(['noPin', 'shard'])('an upload with %s, which would bypass the quota, is refused', async (option) => {
  const { cluster, ipfs } = await startService()
  const alice = await account(cluster, 'alice')
  await expect(upload(alice, 1, 'x', { [option]: true })).rejects.toMatchObject({ code: 'BAD_REQUEST' })
  expect(ipfs.blocks.size).toBe(0)
})

it('a direct pin does not stand in for a recursive request that is gone', async () => {
  const alice = await account((await startService()).cluster, 'alice')
  await alice.pin(pinOf(a, { mode: 'direct' }))
  const { peerMap } = await alice.status(a, { mode: 'recursive' })
  expect([...peerMap.values()]).toMatchObject([{ status: TrackerStatus.unpinned }])
})

it('uploading the same content again needs no further pin', async () => {
  const alice = await account((await startService()).cluster, 'alice', { pins: 1 })
  expect(await upload(alice, 1, 'same')).toEqual(await upload(alice, 1, 'same'))
  await expect(upload(alice, 1, 'other')).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED', data: { quota: 'pins' } })
})

it('an upload that stalls is ended, since it holds up garbage collection', async () => {
  const clock = new VirtualClock()
  async function* sources() {
    yield {
      type: 'file',
      path: 'file',
      content: { [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => {}) }) },
    } as const
  }
  const read = async () => {
    for await (const source of promptSources(sources(), clock))
      if (source.type === 'file') await Array.fromAsync(source.content)
  }
  await Promise.all([expect(read()).rejects.toThrow('no data for 30 s'), clock.advance(30_000)])
})

it('the default replication is lowered to the quota, and a higher one is refused', async () => {
  const { cluster } = await startService()
  const alice = await account(cluster, 'alice', { replication: 2 })
  expect(await alice.pin(pinOf(a))).toMatchObject({ replicationFactorMin: 1, replicationFactorMax: 2 })
  const everywhere = pinOf(b, { replicationFactorMin: -1, replicationFactorMax: -1 })
  await expect(alice.pin(everywhere)).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED', data: { quota: 'replication' } })
})
