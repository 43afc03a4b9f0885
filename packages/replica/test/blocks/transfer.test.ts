import type { Block, PeerId } from '@cluster/interface'
import { BATCH_BYTES, type BatchMessage, type SmallUpload } from '@cluster/peer-kit/rpc'
import { allocateBuffer, releaseBuffer } from '@cluster/runtime/buffers'
import { settle, VirtualClock } from '@cluster/testkit'
import { describe, expect, test, vi } from 'vitest'
import type { SendDeps } from '../../src/blocks/send/deps.ts'
import { UploadMemory } from '../../src/blocks/send/memory.ts'
import { BlockSender } from '../../src/blocks/send/sender.ts'
import type { Transfer, TransferTerms } from '../../src/blocks/send/transfer.ts'
import type { WriteOptions } from '../../src/blocks/store/store.ts'

const BLOCK_BYTES = 256 * 1024
const PER_BATCH = BATCH_BYTES / BLOCK_BYTES
const PEERS = ['self', 'a', 'b', 'c', 'go']

/** A transfer of buffers that their owner releases as early as it may. Each peer reads them as late as it may. */
function transferTo(peers: readonly PeerId[], terms: Partial<TransferTerms> = {}, memory = new UploadMemory()) {
  const sent: Block[] = []
  /** The numbers of the blocks that each peer has read intact. */
  const read = new Map(PEERS.map((peer) => [peer, [] as number[]]))
  /** The calls of a peer wait for its promise, even if they are aborted. */
  const delays = new Map<PeerId, Promise<void>>()
  const take = async (peer: PeerId, { cid, data }: Block) => {
    await settle()
    await delays.get(peer)
    if (Buffer.alloc(BLOCK_BYTES, cid).equals(data)) read.get(peer)?.push(Number(cid))
  }
  const remote = {
    isGo: (peer: PeerId) => peer === 'go',
    beginUpload: async (peer: PeerId) => (peer === 'go' ? 'stream' : 'push'),
    missingBlocks: async (_: PeerId, blocks: readonly unknown[]) => new Uint8Array(blocks.length).fill(1),
    async storeAll(peer: PeerId, { blocks }: SmallUpload) {
      for (const block of blocks) await take(peer, block)
    },
    async storeBatch(peer: PeerId, messages: AsyncIterable<BatchMessage>) {
      for await (const { block } of messages) if (block !== undefined) await take(peer, block)
    },
    async blockStream(peer: PeerId, blocks: AsyncIterable<Block>) {
      for await (const block of blocks) await take(peer, block)
    },
    endUpload: async () => true,
  }
  const store = {
    beginUpload: async () => 'push',
    missingBlocks: (blocks: readonly unknown[]) => remote.missingBlocks('self', blocks),
    async storeBatch(messages: AsyncIterable<BatchMessage>, { onTaken }: WriteOptions) {
      await remote.storeBatch('self', messages)
      onTaken?.()
      await delays.get('disk')
    },
  }
  const failureLog = { failed() {}, recovered() {} }
  const members = new Set(PEERS)
  const peerSet = { storagePeers: () => [...members] }
  const policy = { membershipOf: (peer: PeerId) => (members.has(peer) ? 'member' : 'non-member') }
  const deps = { self: 'self', store, remote, failureLog, peerSet, policy, clock: new VirtualClock() }
  // The cast is safe: these transfers use nothing else.
  const sender = new BlockSender(deps as unknown as SendDeps, memory)
  const transfer = sender.open(peers, { bytesMax: Infinity, ...terms }, new AbortController().signal)
  const put = async (count: number) => {
    for (let i = 0; i < count; i++) {
      const cid = String(sent.length)
      const block = { cid, data: allocateBuffer(BLOCK_BYTES).fill(cid) }
      sent.push(block)
      await transfer.put(block)
      releaseBuffer(block.data)
    }
  }
  const held = () => sent.filter(({ data }) => data.length > 0).length
  const hasAll = (peer: PeerId) => new Set(read.get(peer)).size === sent.length
  return { transfer, put, held, hasAll, delays, read, members, clock: deps.clock }
}

test.each([3, 6 * PER_BATCH + 1])('each of %i blocks is freed once all destinations have read it', async (count) => {
  const { transfer, put, held, hasAll } = transferTo(['a', 'b', 'go'])
  await put(count)
  expect(held()).toBeLessThanOrEqual(4 * PER_BATCH)
  await transfer.flush({ isWhole: true })
  expect(['a', 'b', 'go'].filter(hasAll)).toHaveLength(3)
  expect(held()).toBe(0)
})

test('an upload goes on for six batches while the disk is flushed, keeps one in memory, and ends only afterwards', async () => {
  const { transfer, put, held, hasAll, delays, read } = transferTo(['self'])
  const disk = Promise.withResolvers<void>()
  delays.set('disk', disk.promise)
  const stored = vi.fn()
  const storing = put(8 * PER_BATCH)
    .then(() => transfer.flush({ isWhole: true }))
    .then(stored)
  for (let turn = 0; turn < 10 * PER_BATCH; turn++) await settle()
  expect([read.get('self')?.length, held(), stored.mock.calls.length]).toEqual([6 * PER_BATCH, PER_BATCH, 0])
  disk.resolve()
  await storing
  expect([hasAll('self'), held()]).toEqual([true, 0])
})

test('the first blocks are kept for a replacement, and freed when the upload ends', async () => {
  const { transfer, put, held, hasAll } = transferTo(['a'], { replace: async () => ['b'] })
  await put(2 * PER_BATCH + 1)
  await transfer.flush()
  transfer.destinations.drop('a', new Error('lost'))
  await transfer.flush({ isWhole: true })
  expect(hasAll('b')).toBe(true)
  await transfer.confirm([])
  await settle()
  expect(held()).toBe(0)
})

test.each(['b', 'go'])('the removed peer %s gets no further block of an open upload', async (removed) => {
  const { transfer, put, hasAll, read, members } = transferTo(['a', removed])
  await put(PER_BATCH)
  await transfer.flush()
  members.delete(removed)
  await put(4 * PER_BATCH)
  await transfer.flush({ isWhole: true })
  expect([hasAll('a'), read.get(removed)?.length]).toEqual([true, PER_BATCH])
})

test('no blocks are kept for a replacement once they are too many', async () => {
  const { transfer, put, held } = transferTo(['a'], { replace: async () => ['b'] })
  await put(4 * PER_BATCH)
  await transfer.flush()
  expect(held()).toBe(0)
})

test.each([3, PER_BATCH])('a call that outlasts its upload can still read its %i blocks', async (count) => {
  const { transfer, put, held, hasAll, delays } = transferTo(['a'])
  const delay = Promise.withResolvers<void>()
  delays.set('a', delay.promise)
  await put(count)
  const flushing = transfer.flush({ isWhole: true }).catch(() => undefined)
  await settle()
  transfer.abandon(new Error('aborted'))
  await flushing
  delay.resolve()
  while (held() > 0) await settle()
  expect(hasAll('a')).toBe(true)
})

describe('uploads that share memory for two batches', () => {
  const PER_MIB = (1 << 20) / BLOCK_BYTES
  const replace = async () => ['b']
  const sharing = () => {
    const memory = new UploadMemory(2 * BATCH_BYTES)
    return (peer = 'a') => transferTo([peer], { replace }, memory)
  }

  test.each(['a', 'go'])('hold only 1 MiB and a block each beyond that, and all reach peer %s', async (peer) => {
    const open = sharing()
    const uploads = Array.from({ length: 4 }, () => open(peer))
    let peak = 0
    const send = async ({ put, transfer }: (typeof uploads)[number]) => {
      for (let i = 0; i < 2 * PER_BATCH; i++) {
        await put(1)
        const total = uploads.reduce((sum, { held }) => sum + held(), 0)
        peak = Math.max(peak, total)
      }
      await transfer.flush({ isWhole: true })
    }
    await Promise.all(uploads.map(send))
    expect(peak).toBeLessThanOrEqual(2 * PER_BATCH + uploads.length * (PER_MIB + 1))
    expect(uploads.map(({ hasAll }) => hasAll(peer))).toEqual([true, true, true, true])
  })

  test('do not wait for one whose destination hangs, and a small one waits for nothing', async () => {
    const open = sharing()
    const [stuck, large, small] = [open(), open(), open()]
    for (const { delays } of [stuck, small]) delays.set('a', new Promise(() => {}))
    void stuck.put(3 * PER_BATCH)
    while (stuck.held() <= 2 * PER_BATCH) await settle()
    await small.put(PER_MIB)
    await large.put(PER_BATCH)
    expect(large.held()).toBeLessThanOrEqual(PER_MIB + 1)
    await large.transfer.flush({ isWhole: true })
    expect(large.hasAll('a')).toBe(true)
  })

  test('take it from an idle client only when it is needed, whose upload can still end', async () => {
    const open = sharing()
    const [idle, other] = [open(), open()]
    await idle.put(2 * PER_BATCH)
    await idle.clock.advance(5_000)
    while (!idle.hasAll('a')) await settle()
    expect(idle.held()).toBe(2 * PER_BATCH)
    await other.put(1)
    await idle.clock.advance(5_000)
    await vi.waitFor(() => expect(idle.held()).toBe(0), { interval: 1 })
    await idle.put(1)
    await idle.transfer.flush({ isWhole: true })
    expect(idle.hasAll('a')).toBe(true)
  })

  test.each<[string, (transfer: Transfer) => unknown]>([
    ['is stored', (transfer) => transfer.flush({ isWhole: true })],
    ['has failed', (transfer) => transfer.abandon(new Error('aborted'))],
  ])('get the share of one that %s', async (_, end) => {
    const open = sharing()
    const [first, second] = [open(), open()]
    await first.put(2 * PER_BATCH)
    await end(first.transfer)
    await second.put(2 * PER_BATCH)
    await vi.waitFor(() => expect([first.held(), second.held()]).toEqual([0, 2 * PER_BATCH]), { interval: 1 })
  })
})
