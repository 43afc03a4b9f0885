import { cidOf } from '@cluster/e2e/pins.ts'
import { expect, it } from 'vitest'
import { GoPeer } from '../src/go-peer.ts'
import { needsGo } from '../src/go-program.ts'
import { equalPinsets, goLeader, MixedCluster } from '../src/mixed.ts'
import { pin, Writer } from '../src/rest.ts'
import { expectNothingLost, expectProgress } from '../src/writes.ts'

needsGo()

/**
 * Waits for the target peer to catch up, and then transfers leadership to it. The wait is needed because a Go leader
 * abandons the transfer after a second if the target lags. A peer that started late can lag for a while, because the
 * leader backs off after failing to reach it.
 */
async function moveLeadership(cluster: MixedCluster, from: GoPeer, to: GoPeer): Promise<void> {
  const { applied } = await from.raft()
  await cluster.within(20_000, async () => expect((await to.raft()).applied).toBeGreaterThanOrEqual(applied))
  await from.transferTo(to.id)
}

it('our peer follows a Go leader that joined while our peer was down', async () => {
  await using cluster = await MixedCluster.create()
  const [first] = await cluster.bootstrapGoPeers(1)
  if (!first) throw new Error('one peer')
  // The leader needs a reply from every running peer within its lease of 500 ms. A Go peer replies in time even on a
  // busy machine, so only the returning peer can cause an election.
  await (await cluster.addGo('gopeer')).join(first.address)
  const away = await cluster.joinOurs(first)
  await away.stop()
  const second = await cluster.addGo('gopeer')
  await second.join(first.address)
  if (!(second instanceof GoPeer)) throw new Error('a gopeer')
  await moveLeadership(cluster, first, second)
  await cluster.within(5_000, async () => expect(await second.leads()).toBe(true))
  const { term } = await first.raft()
  away.start()
  await away.ready()
  await pin(away, cidOf('by the one that was away'))
  await cluster.within(5_000, async () => expect((await equalPinsets([first, second, away])).size).toBe(1))
  expect((await first.raft()).term, cluster.raftLogs()).toBe(term)
})

it('no write through our peer fails during a transfer between Go peers, and only the one in flight if the Go leader is killed', async () => {
  await using cluster = await MixedCluster.create()
  const group = await cluster.bootstrapGoPeers(3)
  const [first] = group
  if (!first) throw new Error('three peers')
  const ours = await cluster.joinOurs(first)
  const writer = new Writer(() => [ours], cidOf, 'moving', 1)
  for (let n = 0; n < 6; n++) {
    const leader = await cluster.within(5_000, () => goLeader(group))
    const next = group[(group.indexOf(leader) + 1) % group.length] ?? leader
    await moveLeadership(cluster, leader, next)
    await expectProgress(cluster, writer)
  }
  const leader = await cluster.within(5_000, () => goLeader(group))
  expect(writer.failures).toEqual([])
  await leader.kill()
  await expectProgress(cluster, writer)
  const acknowledged = await writer.stop()
  // Go may have committed that write or passed it on, so it cannot be repeated.
  expect(writer.failures).toBeOneOf([[], [expect.stringContaining('may or may not have been committed')]])
  await expectNothingLost(cluster, [...group.filter((peer) => peer !== leader), ours], acknowledged)
})
