import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { PLAIN } from '../src/elections.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'
import { SeededPeers } from '../src/seeded.ts'

async function pinSome(peer: Peer, tag: string, count = 5): Promise<string[]> {
  const cids = Array.from({ length: count }, (_, n) => cidOf(`${tag} ${n}`))
  await Promise.all(cids.map((cid) => pin(peer, cid)))
  return cids
}

async function expectAllWith(peers: readonly Peer[], cids: readonly string[]): Promise<void> {
  await Promise.all(peers.map((peer) => peer.ready(60_000)))
  for (const peer of peers) await expectPins(peer, cids)
  await within(10_000, peers, () => expectGoodStart(peers))
}

describe('a fixed peerset', () => {
  it('that lost two of three volumes in its first term does not bootstrap again, explains the choice, and then recovers all pins', async () => {
    await using test = await TestCluster.create()
    const seeded = await SeededPeers.create(test, 3, PLAIN)
    const { peers } = seeded
    const [intact, ...empty] = peers
    if (!intact) throw new Error('three peers')
    seeded.start(...peers)
    await Promise.all(peers.map((peer) => peer.ready()))
    const cids = await pinSome(intact, 'before')
    await within(5_000, peers, () => expectPins(intact, cids))
    await Promise.all(peers.map((peer) => peer.kill()))
    for (const peer of empty) await seeded.loseVolume(peer)

    const before = peers.map(({ log }) => log.length)
    const loggedSince = (peer: Peer) => peer.log.slice(before[peers.indexOf(peer)])
    seeded.start(...empty)
    seeded.start(intact)
    const command = `on ${intact.id} \`ipfs-cluster-service state recover --readmit `
    await within(40_000, peers, async () => {
      for (const peer of peers) expect(loggedSince(peer), `advice of ${peer.name}`).toContain(command)
    })
    for (const peer of peers) {
      expect(loggedSince(peer)).not.toContain('is READY')
      expect((await fetch(`${peer.restUrl}/health/ready`)).status).toBe(503)
    }

    await intact.stop()
    const { code, stderr } = await intact.service([
      'state',
      'recover',
      '--force',
      '--readmit',
      empty.map(({ id }) => id).join(','),
    ])
    expect(code, stderr).toBe(0)
    seeded.start(intact)
    await expectAllWith(peers, cids)
    await pin(intact, cidOf('after it all'))
  })
})

it('a cluster formed by joining readmits its initial peer after it lost its log, as a follower rather than a single-peer leader', async () => {
  // Add latency, so that an election could happen while the leader is still sending its log to the rejoining peer.
  // The leader's first message only has entries from when the initial peer was the sole member.
  await using test = await TestCluster.create({ delayMs: 50 })
  const peers = await test.addPeers(3, PLAIN)
  const [founder, second, third] = peers
  if (!founder || !second || !third) throw new Error('three peers')
  founder.start()
  await founder.ready()
  const cids = await pinSome(founder, 'early', 1_100)
  for (const peer of [second, third]) {
    peer.start({ args: ['--bootstrap', founder.address] })
    await peer.ready()
  }
  await founder.kill()
  await rm(join(founder.setup.folder, 'raft'), { recursive: true })
  cids.push(...(await pinSome(second, 'while it was off')))

  founder.start({ args: ['--bootstrap', second.address], isSupervised: true })
  await expectAllWith(peers, cids)
  expect(founder.log).toContain('lists this peer as a member, but its log is missing')
  await pin(founder, cidOf('through it'))
  await within(5_000, peers, () => expectPins(second, [cidOf('through it')]))
})
