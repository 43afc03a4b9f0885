import { cidOf } from '@cluster/e2e/pins.ts'
import { describe, expect, it } from 'vitest'
import { GoPeer } from '../src/go-peer.ts'
import { needsGo } from '../src/go-program.ts'
import { describeEachGo, equalPinsets, goLeader, leaderOf, MixedCluster, roleOf } from '../src/mixed.ts'
import { pin, type RestPeer, Writer } from '../src/rest.ts'

needsGo()

/** What a Go peer logs when it starts an election after losing contact with the leader. */
const MISSED_LEADER = 'heartbeat timeout reached'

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

describe('leadership transfer with TimeoutNow', () => {
  it('works from Go to our peer, and back to Go when our peer stops', async () => {
    await using cluster = await MixedCluster.create()
    const group = await cluster.bootstrapGoPeers(2)
    const [first] = group
    if (!first) throw new Error('two peers')
    const ours = await cluster.joinOurs(first)
    await (await goLeader(group)).transferTo(ours.id)
    await cluster.within(2_000, async () => expect(await roleOf(ours)).toBe('leader'))
    await pin(first, cidOf('through ours'))
    await pin(ours, cidOf('by ours'))
    await cluster.within(5_000, async () => expect((await equalPinsets([...group, ours])).size).toBe(2))
    const logged = new Map(group.map((peer) => [peer, peer.log.length]))
    const stopped = ours.stop()
    const next = await cluster.within(5_000, () => goLeader(group))
    expect(next.log.slice(logged.get(next))).not.toContain(MISSED_LEADER)
    expect(await stopped).toBe(0)
    await pin(first, cidOf('without ours'))
    ours.start()
    await ours.ready()
    await cluster.within(5_000, async () => expect((await equalPinsets([...group, ours])).size).toBe(3))
  })
})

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

it('no write through our peer fails during a transfer between Go peers, or when the Go leader is killed', async () => {
  await using cluster = await MixedCluster.create()
  const group = await cluster.bootstrapGoPeers(3)
  const [first] = group
  if (!first) throw new Error('three peers')
  const ours = await cluster.joinOurs(first)
  const writer = new Writer(() => [ours], cidOf, 'moving', 1)
  const enough = async () => {
    const before = writer.acknowledged.size
    await cluster.within(20_000, async () => expect(writer.acknowledged.size).toBeGreaterThan(before + 20))
  }
  for (let n = 0; n < 6; n++) {
    const leader = await cluster.within(5_000, () => goLeader(group))
    const next = group[(group.indexOf(leader) + 1) % group.length] ?? leader
    await moveLeadership(cluster, leader, next)
    await enough()
  }
  const leader = await cluster.within(5_000, () => goLeader(group))
  await leader.kill()
  await enough()
  const acknowledged = await writer.stop()
  expect(writer.failures).toEqual([])
  await expectNothingLost(cluster, [...group.filter((peer) => peer !== leader), ours], acknowledged)
})

/** Checks that the remaining peers have identical pinsets that include every acknowledged pin. */
async function expectNothingLost(
  cluster: MixedCluster,
  left: readonly RestPeer[],
  acknowledged: ReadonlySet<string>,
): Promise<void> {
  await cluster.within(10_000, async () => {
    const pins = await equalPinsets(left)
    expect([...acknowledged].filter((cid) => !pins.has(cid))).toEqual([])
  })
}

async function expectProgress(cluster: MixedCluster, writer: Writer): Promise<void> {
  const before = writer.acknowledged.size
  await cluster.within(20_000, async () => expect(writer.acknowledged.size).toBeGreaterThan(before + 20))
}

describeEachGo('the leader is killed under load, with %s', (kind) => {
  it('our leader: the Go peers elect another, and no acknowledged pin is lost', async () => {
    await using cluster = await MixedCluster.create()
    const [ours] = await cluster.bootstrapOurs(1)
    if (!ours) throw new Error('one peer')
    const group = [await cluster.addGo(kind), await cluster.addGo(kind)]
    for (const [n, go] of group.entries()) await go.join(ours.address, group.slice(0, n))
    const writer = new Writer(() => (ours.running ? [...group, ours] : group), cidOf, 'load')
    await expectProgress(cluster, writer)
    expect(await roleOf(ours)).toBe('leader')
    await ours.kill()
    await cluster.within(10_000, () => goLeader(group))
    await expectProgress(cluster, writer)
    const acknowledged = await writer.stop()
    await expectNothingLost(cluster, group, acknowledged)
    ours.start()
    await ours.ready()
    await expectNothingLost(cluster, [...group, ours], acknowledged)
  })

  it('a Go leader: our peers elect another, and no acknowledged pin is lost', async () => {
    await using cluster = await MixedCluster.create()
    const [go] = await cluster.bootstrapGo(kind, 1)
    if (!go) throw new Error('one peer')
    const ours = [await cluster.joinOurs(go), await cluster.joinOurs(go)]
    const writer = new Writer(() => (go.running ? [...ours, go] : ours), cidOf, 'load')
    await expectProgress(cluster, writer)
    expect(await go.leads()).toBe(true)
    await go.kill()
    await cluster.within(10_000, () => leaderOf(ours))
    await expectProgress(cluster, writer)
    await expectNothingLost(cluster, ours, await writer.stop())
  })
})
