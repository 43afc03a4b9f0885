import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import type { Programs } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { addText, pinnedEverywhere } from '../src/pins.ts'
import { releaseAt } from '../src/releases.ts'
import {
  blocksUnder,
  expectAll,
  expectRollingUpgrade,
  follow,
  inHistory,
  switchTo,
  underWrites,
  upgrade,
} from '../src/upgrades.ts'

const SAME_FORMAT = '8824fb13'
const EARLIER_FORMAT = 'c12a80c4'
const FIRST_FORMAT = 'db11bd9'

/** Starts three peers of the old release, upgrades them under writes, and adds keys that only later releases know. */
async function upgraded(cluster: TestCluster, old: Programs) {
  const peers = await cluster.addPeers(3)
  const [first, , last] = peers
  if (!first || !last) throw new Error('three peers')
  for (const peer of peers) await switchTo(old, peer)
  await cluster.startFixed()
  const pins: string[] = []
  await underWrites(peers, pins, async () => {
    for (const peer of peers)
      await upgrade(cluster, peer, { 'cluster.scrub_interval': '24h', 'consensus.raft.max_voters': 5 })
  })
  return { peers, first, last, pins }
}

/** Converts the repository of a stopped peer with the new release. */
async function convert(cluster: TestCluster, peer: Peer): Promise<void> {
  const old = peer.setup.programs
  peer.setup.programs = undefined
  const [lines] = await blocksUnder('With an embedded node')
  await follow(cluster, peer, lines)
  peer.setup.programs = old
}

it('a rolling upgrade from the first release keeps every pin and its content', inHistory(FIRST_FORMAT), async () => {
  await using cluster = await TestCluster.create()
  await expectRollingUpgrade(cluster, FIRST_FORMAT)
})

it('a crdt cluster replicates between both releases during a rolling upgrade', inHistory(SAME_FORMAT), async () => {
  const programs = await releaseAt(SAME_FORMAT)
  await using cluster = await TestCluster.create()
  const peers = await cluster.addPeers(3, { programs, consensus: 'crdt' })
  for (const peer of peers) {
    await peer.writePeerstore(peers)
    await peer.configure({ 'consensus.crdt.trusted_peers': peers.map(({ id }) => id) })
    peer.start()
  }
  await Promise.all(peers.map((peer) => peer.ready()))
  const pins: string[] = []
  for (const peer of peers) {
    await underWrites(peers, pins, () => upgrade(cluster, peer))
    for (const writer of peers) {
      const content = await addText(writer, 'file', `added through ${writer.name} after the upgrade of ${peer.name}`)
      await pinnedEverywhere(writer, content, peers, 60_000)
      pins.push(content)
    }
    await expectAll(peers, pins)
  }
})

it('a rolling downgrade within a data format keeps every acknowledged pin', inHistory(SAME_FORMAT), async () => {
  const old = await releaseAt(SAME_FORMAT)
  await using cluster = await TestCluster.create()
  const { peers, first, pins } = await upgraded(cluster, old)
  const content = await addText(first, 'file', 'stored in a pack')
  await pinnedEverywhere(first, content, peers)
  pins.push(content)
  const [restart] = await blocksUnder('With the same data format')
  await underWrites(peers, pins, async () => {
    for (const peer of peers) {
      expect(await switchTo(old, peer)).toBe('PASS')
      expect(await peer.stop()).toBe(0)
      // Without the conversion, the old release must not start and report pins whose blocks it cannot find.
      expect((await peer.service(['daemon'])).code).not.toBe(0)
      await convert(cluster, peer)
      await follow(cluster, peer, restart)
    }
  })
  await expectAll(peers, pins)
  for (const peer of peers) expect(await peer.ctlOk('cat', content)).toBe('stored in a pack')
  for (const peer of peers) expect(peer.log).not.toContain('is corrupt')
})

it('a downgrade across a format change keeps every acknowledged pin', inHistory(EARLIER_FORMAT), async () => {
  const old = await releaseAt(EARLIER_FORMAT)
  await using cluster = await TestCluster.create()
  const { peers, first, last, pins } = await upgraded(cluster, old)

  const [rejoin] = await blocksUnder('One peer across a format change')
  await underWrites(peers, pins, async () => {
    expect(await switchTo(old, last)).toBe('FAIL')
    expect(await last.stop()).toBe(0)
    await convert(cluster, last)
    await follow(cluster, last, rejoin, first)
  })
  await expectAll(peers, pins)

  const [backUp, cleanUp, rebuild, join] = await blocksUnder('Across a format change')
  for (const peer of peers) if (peer !== last) expect(await switchTo(old, peer)).toBe('FAIL')
  await follow(cluster, first, backUp)
  await Promise.all(peers.map((peer) => peer.stop()))
  for (const peer of peers) {
    await peer.configure({ 'consensus.raft.init_peerset': [] })
    if (peer !== last) await convert(cluster, peer)
    await follow(cluster, peer, cleanUp)
  }
  await follow(cluster, first, rebuild)
  for (const peer of peers) if (peer !== first) await follow(cluster, peer, join, first)
  await underWrites(peers, pins, async () => undefined)
  await expectAll(peers, pins)
})
