import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { NEEDS_ROOT } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { leaderOf, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { PLAIN } from '../src/elections.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, moreWrites, pin, SteadyWriter } from '../src/pins.ts'
import { fillDisk } from '../src/small-disk.ts'

it(
  'the leader, then a follower, outlives a full disk without losing pins, and accepts pins again once space is freed',
  NEEDS_ROOT,
  async () => {
    await using cluster = await TestCluster.create()
    await using disks = new AsyncDisposableStack()
    const peers = await cluster.addPeers(3, PLAIN)
    const diskOf = (peer: Peer) => join(cluster.folder, `disk of ${peer.name}`)
    for (const peer of peers) {
      const disk = diskOf(peer)
      mkdirSync(disk)
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'tmpfs', disk])
      disks.defer(async () => {
        await peer.kill()
        execFileSync('umount', [disk])
      })
      await peer.configure({ 'consensus.raft.data_folder': join(disk, 'raft') })
    }
    await cluster.startFixed()
    const writer = new SteadyWriter(() => peers.filter(({ running }) => running), 'full disk', 100)
    await moreWrites(writer, peers)
    const leader = await leaderOf(peers)
    const follower = peers.find((peer) => peer !== leader)
    if (follower === undefined) throw new Error('a follower')
    for (const peer of [leader, follower]) {
      const filler = fillDisk(diskOf(peer))
      await within(30_000, peers, () => expect(pin(peer, cidOf(`${performance.now()}`))).rejects.toThrow('507'))
      await moreWrites(writer, peers)
      rmSync(filler)
      await within(10_000, peers, () => pin(peer, cidOf(`accepted by ${peer.name}`)))
    }
    const acknowledged = await writer.stop()
    // Use a consistent read, because a follower learns of the last commit a few milliseconds after the client does.
    for (const peer of peers) await expectPins(peer, acknowledged, '?consistent=true')
  },
)
