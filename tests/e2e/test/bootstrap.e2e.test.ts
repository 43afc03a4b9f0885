import { readdir } from 'node:fs/promises'
import { describe, expect, it } from 'vitest'
import { clusterOf, expectGoodStart } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { addText, cidOf, expectPins, pin, pinnedEverywhere } from '../src/pins.ts'

describe('bootstrapping a peer', () => {
  it('through any member syncs the pins, addresses and cluster id before READY; later starts need no flag', async () => {
    await using cluster = await TestCluster.create()
    const [first, second, third] = await cluster.addPeers(3)
    if (!first || !second || !third) throw new Error('three peers')
    first.start()
    await first.ready()
    const cid = await addText(first, 'a.txt', 'content of the first peer')

    for (const [joiner, member] of [
      [second, first],
      [third, second],
    ] as const) {
      joiner.start({ args: ['--bootstrap', member.address] })
      await joiner.ready()
      await expectPins(joiner, [cid])
      expect(joiner.log).toContain(`joined ${member.id}'s cluster`)
    }
    for (const { id } of [first, second]) expect(await third.readPeerstore()).toContain(id)
    await pinnedEverywhere(third, cid, cluster.peers)

    await third.kill()
    third.start()
    await third.ready()
    await expectGoodStart(cluster.peers)
    const id = await clusterOf(first)
    expect(id).toMatch(/^[0-9a-f]{32}$/)
    for (const peer of [second, third]) expect(await clusterOf(peer)).toBe(id)
    expect((await third.service(['status'])).stdout).toContain(`; cluster ${id}; `)
    expect((await third.service(['doctor'])).stdout).toContain(`belongs to cluster ${id}`)
  })

  it('changes nothing until the target responds, and logs why it is unreachable', async () => {
    await using cluster = await TestCluster.create()
    const [gone, joiner] = await cluster.addPeers(2)
    if (!gone || !joiner) throw new Error('two peers')
    joiner.start()
    await joiner.ready()
    const cid = cidOf('kept')
    await pin(joiner, cid)
    expect(await joiner.stop()).toBe(0)
    await joiner.configure({ 'consensus.raft.wait_for_leader_timeout': '2s' })
    joiner.start({ args: ['--bootstrap', gone.address] })
    expect(await joiner.exited()).toBeGreaterThan(0)
    expect(joiner.log).toContain('connection refused: nothing is listening at that address')
    expect(await readdir(joiner.setup.folder)).not.toContain('raft.old.0')
  })
})
