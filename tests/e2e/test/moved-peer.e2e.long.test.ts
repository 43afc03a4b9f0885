import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { allocations, cidOf, pin } from '../src/pins.ts'

const HASTY = {
  ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' },
  env: {
    CLUSTER_RAFT_HEARTBEATTIMEOUT: '500ms',
    CLUSTER_RAFT_ELECTIONTIMEOUT: '500ms',
    CLUSTER_RAFT_LEADERLEASETIMEOUT: '250ms',
  },
} as const
/** The outage spans several election timeouts, so that a peer cut off from its leader would accept another leader. */
const OUTAGE_MS = 4_000

async function found(founder: Peer, ...joiners: readonly Peer[]): Promise<void> {
  founder.start({ isSupervised: true })
  await founder.ready()
  for (const joiner of joiners) await join(joiner, founder)
}

async function join(joiner: Peer, through: Peer): Promise<void> {
  joiner.start({ args: ['--bootstrap', through.address], isSupervised: true })
  await joiner.ready()
}

const pinAll = async (peer: Peer, cids: readonly string[]) => {
  for (const cid of cids) await pin(peer, cid)
}
const cids = (tag: string, count: number): string[] => Array.from({ length: count }, (_, n) => cidOf(`${tag} ${n}`))

describe('a peer that moved to another cluster with the same secret, without the old cluster knowing', () => {
  it('stays in the new cluster while it has no quorum, even after the old cluster has grown', async () => {
    await using test = await TestCluster.create()
    const [old1, old2, old3, new1, new2, moving] = await test.addPeers(6, HASTY)
    if (!old1 || !old2 || !old3 || !new1 || !new2 || !moving) throw new Error('six peers')
    const [ofOld, ofNew] = [cids('old', 30), cids('new', 3)]
    await found(old1, old2, moving)
    await pinAll(old1, ofOld)
    await moving.stop()
    expect((await moving.service(['state', 'cleanup', '--force'])).code).toBe(0)
    await found(new1, new2, moving)
    await pinAll(new1, ofNew)
    // Give the old cluster a leader with a higher term and a longer log.
    for (const peer of [old1, old2]) {
      await peer.kill()
      peer.start({ isSupervised: true })
      await peer.ready()
    }
    await join(old3, old1)

    const now = [new1, new2, moving]
    await Promise.all([new1.kill(), new2.kill()])
    await sleep(OUTAGE_MS)
    new1.start({ isSupervised: true })
    await new1.ready()
    await pinAll(new1, [cidOf('with the one that moved')])
    ofNew.push(cidOf('with the one that moved'))
    new2.start({ isSupervised: true })
    await Promise.all(now.map((peer) => peer.ready()))
    await within(10_000, now, () => expectGoodStart(now))
    for (const peer of now)
      await within(5_000, now, async () => expect(await allocations(peer)).toEqual(new Set(ofNew)))
    for (const peer of [old1, old2])
      await within(5_000, [peer], async () => expect(await allocations(peer)).toEqual(new Set(ofOld)))
  })
})
