import { FakeIpfs } from '@cluster/testkit'
import { randomOfNextPeer, run, testClock } from '@cluster/testkit/harness'
import { onTestFinished } from 'vitest'
import { createPeer, type PeerOptions } from '../../src/index.ts'

/** A cluster of one peer with real raft, in memory, on the clock of the current test. */
export async function virtualPeer(options: Partial<PeerOptions> = {}) {
  const ipfs = new FakeIpfs()
  const peer = await run(createPeer({ ipfs, clock: testClock(), random: randomOfNextPeer(), ...options }))
  onTestFinished(() => run(peer.stop()))
  return { ...peer, ipfs }
}
