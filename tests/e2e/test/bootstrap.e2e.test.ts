import { expect, it } from 'vitest'
import { clusterOf, expectGoodStart } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { addText, expectPins, pinnedEverywhere } from '../src/pins.ts'

it('bootstrapping a peer through any member syncs the pins, addresses and cluster id before READY; later starts need no flag', async () => {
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
