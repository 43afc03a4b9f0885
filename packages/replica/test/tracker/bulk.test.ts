import { pinOf, TrackerStatus } from '@cluster/interface'
import { afterEach, describe, expect, it } from 'vitest'
import type { TrackerConfig } from '../../src/tracker/config.ts'
import { BulkPeer, tagOf } from '../support/bulk-peer.ts'

let peer: BulkPeer
async function start(config: Partial<TrackerConfig> = {}): Promise<void> {
  peer = new BulkPeer(config)
  await peer.tracker.start()
  await peer.pass(100)
}
afterEach(() => peer.tracker.stop())

describe('while bulk changes keep the log busy', () => {
  async function stream(turns: number): Promise<void> {
    for (let turn = 0; turn < turns; turn++) {
      peer.pin(250)
      await peer.pass(250, 125)
    }
  }

  it('the tracker pins one batch per turn, and the rest as soon as they end', async () => {
    await start()
    await stream(10)
    expect(peer.pinned.length).toBeGreaterThanOrEqual(1_000)
    expect(peer.pinned.length).toBeLessThanOrEqual(1_100)
    await peer.pass(600)
    expect(peer.pinned).toHaveLength(2_500)
  })

  it('the tracker keeps up once its queue is half full', async () => {
    await start({ maxPinQueueSize: 1_500 })
    for (let turn = 0; turn < 15; turn++) {
      await stream(1)
      expect([peer.tracker.hasCompared, peer.tracker.pinQueueSize() <= 1_000]).toEqual([true, true])
    }
  })

  it('a single pin is pinned in the next turn', async () => {
    await start()
    await stream(6)
    const [single] = peer.pin(1, tagOf('pin'))
    await stream(1)
    expect(peer.pinned).toContain(single)
    expect(peer.tracker.pinQueueSize()).toBeGreaterThan(500)
  })
})

describe('queued bulk work', () => {
  it.each(['a bulk change', 'a restart'])('of %s waits behind single pins', async (cause) => {
    await start()
    let resume = await peer.pause()
    const bulk = peer.pin(1_000)
    if (cause === 'a restart') {
      await peer.restart()
      resume = await peer.pause()
      await peer.pass(100)
    }
    const [single] = peer.pin(1, tagOf('pin'))
    const repeated = bulk[500] ?? ''
    peer.state.pin(pinOf(repeated))
    resume()
    await peer.pass(1_000)
    expect(peer.pinned.slice(0, 2)).toEqual([repeated, single])
    expect(peer.pinned).toHaveLength(1_001)
  })

  it('waits behind a single unpin', async () => {
    await start()
    const [single = '', ...bulk] = peer.pin(200)
    await peer.pass(500)
    peer.unpin(bulk)
    peer.unpin([single], tagOf('unpin'))
    await peer.pass(200)
    expect(peer.pinned).toEqual([])
    const unpins = peer.ipfs.journal.filter((line) => line.startsWith('unpin'))
    expect(unpins.findIndex((line) => line.includes(single))).toBeOneOf([4, 5])
  })
})

describe('bulk work that does not fit in the queue', () => {
  const MAX = 20

  async function overflow() {
    await start({ maxPinQueueSize: MAX })
    const resume = await peer.pause()
    const cids = peer.pin(5 * MAX)
    return { cids, last: cids.at(-1) ?? '', resume }
  }

  it('has no operations, and is carried out when there is room', async () => {
    const { cids, resume } = await overflow()
    await peer.pass(3_000, 1_000)
    expect([...peer.tracker.operations.values()]).toHaveLength(MAX)
    resume()
    await peer.pass(10_000, 500)
    expect(peer.pinned.sort()).toEqual(cids.sort())
    expect(peer.tracker.hasCompared).toBe(true)
    expect(await Array.fromAsync(peer.tracker.deviations())).toEqual([])
  })

  it('is carried out after a restart', async () => {
    const { cids } = await overflow()
    await peer.restart()
    await peer.pass(10_000, 500)
    expect(peer.pinned.sort()).toEqual(cids.sort())
  })

  it('is carried out if it is unpins', async () => {
    const { cids, resume } = await overflow()
    resume()
    await peer.pass(10_000, 500)
    peer.unpin(cids)
    expect([...peer.tracker.operations.values()]).toHaveLength(MAX)
    await peer.pass(10_000, 500)
    expect([peer.pinned, peer.tracker.hasCompared]).toEqual([[], true])
  })

  it('is reported as queued', async () => {
    const { cids, last } = await overflow()
    expect((await peer.tracker.status(last)).status).toBe(TrackerStatus.pinQueued)
    const listed = (await Array.fromAsync(peer.tracker.statusAll(TrackerStatus.pinQueued))).flat()
    expect(listed.map(({ cid }) => cid).sort()).toEqual(cids.sort())
    expect(await peer.tracker.holding(last, {})).not.toBe('pin')
  })

  it('counts as no replica, while the peer goes on confirming those that it has', async () => {
    await start({ maxPinQueueSize: MAX })
    peer.pin(3)
    await peer.pass(1_000, 100)
    await peer.pause()
    const cids = peer.pin(5 * MAX)
    await peer.tracker.verify({})
    expect(peer.tracker.hasCompared).toBe(true)
    const listed = (await Array.fromAsync(peer.tracker.deviations())).flat()
    expect(listed.toSorted()).toEqual(cids.toSorted().map((cid) => [cid, 'unchecked']))
  })

  it('keeps the peer from collecting garbage', async () => {
    await overflow()
    await expect(peer.tracker.pinLocalContent({})).rejects.toMatchObject({ code: 'GC_MUST_WAIT' })
  })

  it('does not keep out a single pin', async () => {
    const { resume } = await overflow()
    const [single] = peer.pin(1, tagOf('pin'))
    resume()
    await peer.pass(100)
    expect(peer.pinned[0]).toBe(single)
  })
})
