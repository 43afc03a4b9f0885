import { IpfsPinStatus, pinOf } from '@cluster/interface'
import type { TrackerConfig } from '@cluster/replica'
import { BulkPeer } from '@cluster/replica/harness'
import { afterEach, describe, expect, it } from 'vitest'
import { trackerOf } from '../support/tracker.ts'

let peer: BulkPeer
async function start(config: Partial<TrackerConfig> = {}): Promise<void> {
  peer = new BulkPeer(config, trackerOf)
  await peer.tracker.start()
  await peer.pass(100)
}
afterEach(() => peer.tracker.stop())

describe('bulk work that does not fit in the queue', () => {
  const MAX = 20

  async function overflow() {
    await start({ maxPinQueueSize: MAX })
    const resume = await peer.pause()
    const cids = peer.pin(5 * MAX)
    return { cids, last: cids.at(-1) ?? '', resume }
  }

  it('is still pinned if it is removed with a grace period', async () => {
    const { last, resume } = await overflow()
    peer.inGracePeriod.add(last)
    peer.unpin([last])
    resume()
    await peer.pass(10_000, 500)
    expect(peer.ipfs.pinned.get(last)).toBe(IpfsPinStatus.recursive)
  })

  it('is still pinned if it is reallocated, until other peers hold it', async () => {
    const { last } = await overflow()
    peer.state.pin({ ...pinOf(last), allocations: ['other'] })
    expect(peer.tracker.operations.get(last)?.target.kind).toBe('protect')
  })
})
