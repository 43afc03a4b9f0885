import { type BulkChange, pinOf } from '@cluster/interface'
import { defaultHistorySettings } from '@cluster/peer-kit'
import { DagIpfs } from '@cluster/replica/harness'
import { pause } from '@cluster/runtime'
import { addOptions, collect, file, upload } from '@cluster/testkit'
import { afterEach, expect, it, vi } from 'vitest'
import { World } from '../support/world.ts'

const GRACE_MS = 240_000
let world: World
afterEach(() => world.stop())

async function start(autoGc = true) {
  world = await World.start(1, { autoGc, history: { ...defaultHistorySettings, gracePeriodMs: GRACE_MS } })
  const { cluster, ipfs, deps } = world.first
  const node = new DagIpfs(ipfs)
  // The node reports blocks of unknown age at the start.
  await world.run(cluster.repoGc())
  const add = async (text: string, options = {}) => {
    const outputs = await world.run(
      collect(cluster.add(upload(file(text, text)), addOptions({ wrap: true, ...options }))),
    )
    await world.clock.advance(1_000)
    return outputs.at(-1)?.cid ?? ''
  }
  const runOutOfRoom = () => {
    deps.capacity.garbage.overflowed()
    return world.clock.advance(1_000)
  }
  return { cluster, ipfs, deps, node, add, runOutOfRoom, sweeps: vi.spyOn(ipfs, 'repoGc') }
}

it.each(['a removed pin', 'a removed pin that IPFS had lost', 'an upload without a pin'])(
  'keeps %s for the grace period, even on a full disk, and then frees it',
  async (kind) => {
    const { cluster, ipfs, deps, node, add, runOutOfRoom, sweeps } = await start()
    const noPin = kind.includes('upload')
    const [kept, cid] = [await add('kept'), await add('removed', { noPin })]
    if (kind.includes('lost')) ipfs.pinned.delete(cid)
    if (!noPin) await cluster.unpin(cid)
    await world.clock.advance(GRACE_MS - 5_000)
    await runOutOfRoom()
    expect([sweeps.mock.calls.length, node.has(cid)]).toEqual([1, true])
    expect(deps.capacity.own.heldNote).toContain('`ipfs-cluster-ctl ipfs gc` frees')
    await world.clock.advance(GRACE_MS)
    expect([sweeps.mock.calls.length, node.has(cid), node.has(kept)]).toEqual([2, false, true])
    expect(deps.capacity.own.heldNote).toBe('')
  },
)

it.each(['by itself', 'in bulk'])(
  'frees a pin that was removed %s at its deadline, which the history shows if no collection can precede it',
  async (how) => {
    const { cluster, node, add, runOutOfRoom } = await start()
    const cid = await add('removed')
    const deadline = expect.closeTo(world.clock.now() + GRACE_MS, -4)
    if (how === 'by itself') await cluster.unpin(cid)
    else await world.run(Array.fromAsync(cluster.bulk(ReadableStream.from<BulkChange>([{ type: 'unpin', cid }]))))
    const heldUntil = how === 'in bulk' ? deadline : undefined
    expect(await cluster.operations()).toMatchObject([{ heldUntil }])
    await world.clock.advance(GRACE_MS - 5_000)
    await runOutOfRoom()
    expect(node.has(cid)).toBe(true)
    await world.clock.advance(GRACE_MS / 2)
    expect(node.has(cid)).toBe(false)
    expect(await cluster.operations()).toMatchObject([{ heldUntil: undefined }])
  },
)

it('gives a pin that is removed again a new deadline, and a purge ends that', async () => {
  const { cluster, node, add, runOutOfRoom } = await start()
  const cid = await add('removed')
  await cluster.unpin(cid)
  await world.clock.advance(GRACE_MS - 5_000)
  await cluster.pin(pinOf(cid))
  await world.clock.advance(1_000)
  await cluster.unpin(cid)
  await world.clock.advance(GRACE_MS - 5_000)
  expect(node.has(cid)).toBe(true)
  await world.run(cluster.purge())
  await runOutOfRoom()
  expect(node.has(cid)).toBe(false)
})

it('ignores a jump of the system clock past the deadline', async () => {
  const { cluster, node, add, runOutOfRoom } = await start()
  const cid = await add('removed')
  await cluster.unpin(cid)
  world.setAheadMs = 10 * GRACE_MS
  await world.clock.advance(GRACE_MS / 2)
  await runOutOfRoom()
  expect(node.has(cid)).toBe(true)
})

it('does not sweep after an add, an undone removal, or an explicit collection', async () => {
  const { cluster, node, add, sweeps } = await start()
  const [undone, freed] = [await add('undone'), await add('freed')]
  for (const cid of [undone, freed]) await cluster.unpin(cid)
  await world.clock.advance(1_000)
  await cluster.pin(pinOf(undone))
  await world.run(cluster.repoGc())
  expect(node.has(freed)).toBe(false)
  await world.clock.advance(2 * GRACE_MS)
  expect(sweeps).toHaveBeenCalledOnce()
})

it('without the setting, collects only on a full disk, and spares nothing', async () => {
  const { cluster, node, add, runOutOfRoom, sweeps } = await start(false)
  await cluster.unpin(await add('old'))
  await world.clock.advance(2 * GRACE_MS)
  expect(sweeps).not.toHaveBeenCalled()
  await cluster.unpin(await add('recent'))
  await runOutOfRoom()
  expect(node.bytes).toBe(0)
})

it('an undo waits for a collection that pauses pinning, and reports what that has deleted', async () => {
  const { cluster, ipfs, node, add } = await start(false)
  await cluster.unpin(await add('removed'))
  const [{ operation = '' } = {}] = await cluster.operations()
  ipfs.repoGc = async function* () {
    await pause(world.clock, 5_000)
    node.collect()
    yield* []
  }
  const collection = cluster.repoGc()
  await world.clock.advance(1_000)
  const steps = await world.run(Array.fromAsync(cluster.undo(operation, { checksContent: true })))
  expect(steps.flat()).toMatchObject([{ content: 'gone' }])
  await world.run(collection)
})
