import { ClusterError, pinOf, TrackerStatus } from '@cluster/interface'
import { addOptions, cidOf, collect, file, upload } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { stateOfStatus } from '../../src/holdings/report.ts'
import { PEERS, World } from '../support/world.ts'

const [A, B, C] = PEERS
const EROFS = 'mkdir /ipfs/blocks/QJ: read-only file system'
const cid = cidOf('a')
const factor = (n: number) => ({ replicationFactorMin: n, replicationFactorMax: n })

let world: World
beforeEach(async () => {
  world = await World.start(3)
})
afterEach(() => world.stop())

const pinOn = (cid: string, ...peers: string[]) =>
  world.run(world.first.cluster.pin(pinOf(cid, { ...factor(peers.length), userAllocations: peers })))
const allocations = (cid: string) => world.first.state.pins.get(cid)?.allocations.toSorted()
const alerts = () => world.first.cluster.alerts().filter(({ name }) => name === 'ipfs_read_only')
const publishesSpace = (peer: string) => world.first.monitor.latest('freespace').some((metric) => metric.peer === peer)

describe('a peer with a read-only disk', () => {
  const old = cidOf('old')
  let remount: () => void

  beforeEach(async () => {
    const { ipfs } = world.peer(1)
    ipfs.repo = { repoSize: 0n, storageMax: 1_000_000n }
    await pinOn(old, B)
    await world.clock.advance(30_000)
    // The connector reports the cause only in a message, as a custom one may.
    const spies = (['pin', 'blockPut'] as const).map((call) => vi.spyOn(ipfs, call).mockRejectedValue(new Error(EROFS)))
    remount = () => {
      for (const spy of spies) spy.mockRestore()
    }
    await pinOn(cid, A, B)
    await world.clock.advance(60_000)
  })

  it('is replaced for the pins that it cannot store, and keeps the others', async () => {
    expect([allocations(cid), allocations(old)]).toEqual([[A, C].toSorted(), [B]])
    expect((await world.run(world.first.cluster.status(old))).replicas?.confirmed).toBe(1)
  })

  it('gets no new pins and no uploads, although it has the most free space', async () => {
    const { cluster } = world.first
    expect(publishesSpace(B)).toBe(false)
    expect((await world.run(cluster.pin(pinOf(cidOf('b'), factor(2))))).allocations).not.toContain(B)
    const added = await world.run(collect(cluster.add(upload(file('file', 'text')), addOptions(factor(-1)))))
    expect(added.at(-1)?.allocations?.toSorted()).toEqual([A, C].toSorted())
    await expect(world.run(cluster.pin(pinOf(cidOf('c'), factor(3))))).rejects.toThrow(
      'its IPFS repository cannot be written',
    )
  })

  it('is named by one alert, with the cause and the fix', () => {
    expect(alerts()).toMatchObject([{ peer: B, value: expect.stringMatching(/read-only file system.*remount/) }])
  })

  it('explains the failure of a pin that cannot move, also after retries', async () => {
    const everywhere = cidOf('everywhere')
    await world.run(world.first.cluster.pin(pinOf(everywhere, factor(-1))))
    await world.clock.advance(50_000)
    expect((await world.peer(1).deps.tracker.explain(everywhere)).operation).toMatchObject({
      attempts: 3,
      lastErrorCode: 'IPFS_READ_ONLY',
      lastError: `the IPFS repository cannot be written: ${EROFS}`,
    })
  })

  it('gets pins again once it can write, and has stored one block to find that out', async () => {
    const { ipfs } = world.peer(1)
    remount()
    await world.clock.advance(11_000)
    expect(alerts()).toEqual([])
    expect((await world.run(world.first.cluster.pin(pinOf(cidOf('b'), factor(1))))).allocations).toEqual([B])
    await world.clock.advance(120_000)
    expect([ipfs.blocks.size, [...ipfs.pinned.keys()]]).toEqual([1, [old, cidOf('b')]])
  })
})

it('one failed pin does not make a peer read-only while it can write', async () => {
  world.peer(1).ipfs.failingPins.set(cid, new ClusterError('IPFS_READ_ONLY', { why: EROFS }))
  await pinOn(cid, B)
  await world.clock.advance(60_000)
  expect([alerts(), publishesSpace(B)]).toEqual([[], true])
})

describe('content that IPFS rejects', () => {
  const rejectOn = (...indexes: number[]) => {
    for (const { ipfs } of indexes.map((i) => world.peer(i))) {
      ipfs.blocks.set(cid, Uint8Array.of(1))
      ipfs.failingPins.set(cid, new ClusterError('IPFS_REJECTED', { why: 'invalid JSON' }))
    }
  }
  const refusal = async () => (await world.run(world.first.cluster.repoGc({ local: true })))[0]?.error
  const embed = async (index: number) => {
    Object.assign(world.peer(index).ipfs, { isEmbedded: true })
    await world.clock.advance(30_000)
  }

  it("moves to another kind of node, also if it is an administrator's pin", async () => {
    await embed(2)
    rejectOn(0, 1)
    await pinOn(cid, A)
    await world.clock.advance(60_000)
    expect([allocations(cid), await refusal()]).toEqual([[C], ''])
  })

  it('stops moving, and its blocks are kept, if every peer rejects it', async () => {
    await embed(2)
    rejectOn(0, 1, 2)
    await pinOn(cid, A)
    await world.clock.advance(120_000)
    const writes = world.log.length
    await world.clock.advance(1_200_000)
    expect([world.log.length, await refusal(), world.first.ipfs.kept]).toEqual([writes, '', [cid]])
  })
})

it.each([
  [EROFS, 'read-only'],
  ['write /ipfs/blocks/.temp/1: no space left on device', 'no-space'],
  ['context canceled', 'failed'],
])('the status error of a Go peer gives the reason: %s', (message, state) => {
  const error = `IPFS error (pin/add?arg=${cid}). Code: 500. Message: pin: ${message}`
  expect(stateOfStatus({ status: TrackerStatus.pinError, error, timestamp: 0n }, { timestamp: 0n })).toBe(state)
})
