import type { PeerId } from '@cluster/interface'
import { fakePeer, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { RemovalWatch } from '../../src/session/removal-watch.ts'

const INTERVAL_MS = 5_000

/**
 * Runs the `RemovalWatch` of peer `self` once. `answers` maps each remaining voter to the peerset that it reports, or
 * to undefined if that voter is down.
 */
async function isRemoved(answers: Readonly<Record<PeerId, readonly PeerId[] | undefined>>): Promise<boolean> {
  let isConfirmed = false
  const clock = new VirtualClock()
  const watch = new RemovalWatch({
    self: 'self',
    membership: {
      successors: () => Object.keys(answers),
      confirmRemoved() {
        isConfirmed = true
      },
    },
    remote: {
      async id(peer) {
        const clusterPeers = answers[peer]
        if (clusterPeers === undefined) throw new Error('away')
        return { ...fakePeer(peer, peer), clusterPeers }
      },
    },
    intervalMs: INTERVAL_MS,
    clock,
    logger: new MemoryLogger(),
  })
  await watch.start()
  await settle()
  await watch.stop()
  return isConfirmed
}

describe('a peer with its own removal in its log and no leader', () => {
  it('is removed once a majority of the other peers no longer list it', async () => {
    expect(await isRemoved({ a: ['a', 'b', 'c'], b: ['a', 'b', 'c'], c: undefined })).toBe(true)
    expect(await isRemoved({ a: ['a'] })).toBe(true)
  })

  it('is not removed while half of them list it, are unreachable or have no peerset', async () => {
    expect(await isRemoved({ a: ['a', 'b'], b: ['a', 'b', 'self'] })).toBe(false)
    expect(await isRemoved({ a: ['a', 'b'], b: undefined })).toBe(false)
    expect(await isRemoved({ a: ['a', 'b'], b: [] })).toBe(false)
  })

  it('is not removed if its log has no removal', async () => {
    expect(await isRemoved({})).toBe(false)
  })
})
