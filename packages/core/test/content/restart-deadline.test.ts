import { rawBlock, stream } from '@cluster/connector-kit/testing'
import { pinOf } from '@cluster/interface'
import { defaultHistorySettings } from '@cluster/peer-kit'
import { MemoryDisk, MemoryStorage } from '@cluster/raft'
import { MemoryLedger, memoryHistoryStores } from '@cluster/replica'
import { DagIpfs } from '@cluster/replica/harness'
import { FakeIpfs } from '@cluster/testkit'
import { now, pass, run, until } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { memoryStores } from '../../src/testing/index.ts'
import { virtualPeer } from '../support/virtual-peer.ts'
import { PEERS } from '../support/world.ts'

const GRACE_MS = 16_000
const block = rawBlock('content')

/** A peer's disks, with one unpinned block. If `isUsed`, IPFS reports that block at the first start. */
async function machine({ isUsed = false } = {}) {
  const node = new DagIpfs(new FakeIpfs())
  await node.fake.blockPut(stream([block]))
  if (isUsed) node.fake.repo = { ...node.fake.repo, repoSize: 7n }
  const raft = new MemoryDisk()
  const stores = { stateStores: memoryStores(), history: memoryHistoryStores(), ledger: new MemoryLedger() }
  const settings = { cluster: { autoGc: true, history: { ...defaultHistorySettings, gracePeriodMs: GRACE_MS } } }
  const start = () =>
    virtualPeer({ ...stores, self: PEERS[0], ipfs: node.fake, raftStorage: new MemoryStorage(raft), settings })
  return { node, start }
}

/** Pins the block, removes it, and stops the peer. */
async function afterRemoval() {
  const { node, start } = await machine()
  const { cluster, stop } = await start()
  await run(cluster.pin(pinOf(block.cid)))
  await until(() => node.fake.pinned.has(block.cid))
  const deadline = now() + GRACE_MS
  await run(cluster.unpin(block.cid))
  await until(() => !node.fake.pinned.has(block.cid))
  await run(stop())
  return { node, start, deadline }
}

/** The collection may wait an eighth of a period for other removals, but not for a second period. */
async function expectCollectedAt(deadline: number, node: DagIpfs): Promise<void> {
  await pass(deadline - 100 - now())
  expect(node.has(block.cid)).toBe(true)
  await pass(GRACE_MS / 4)
  expect(node.has(block.cid)).toBe(false)
}

describe('across a restart, automatic collections', () => {
  it('spare blocks of unknown age for one period from the first start', async () => {
    const { node, start } = await machine({ isUsed: true })
    const deadline = now() + GRACE_MS
    const first = await start()
    await pass(GRACE_MS / 2)
    await run(first.stop())
    await start()
    await expectCollectedAt(deadline, node)
  })

  it('spare removed content until its deadline', async () => {
    const { node, start, deadline } = await afterRemoval()
    await pass(GRACE_MS / 2)
    await start()
    await expectCollectedAt(deadline, node)
  })

  it('free content whose deadline has passed, even if the first attempt was cut short', async () => {
    const { node, start } = await afterRemoval()
    await pass(2 * GRACE_MS)
    const { repoGc } = node.fake
    let attempts = 0
    node.fake.repoGc = () => {
      attempts++
      throw new Error('cut short')
    }
    const second = await start()
    await until(() => attempts > 0)
    await run(second.stop())
    node.fake.repoGc = repoGc
    await start()
    await pass(GRACE_MS / 4)
    expect(node.has(block.cid)).toBe(false)
  })
})
