import { cidOf } from '@cluster/e2e/pins.ts'
import { describe, expect, it } from 'vitest'
import { needsGo } from '../src/go-program.ts'
import { describeEachGo, equalPinsets, goLeader, leaderOf, MixedCluster, roleOf } from '../src/mixed.ts'
import { pin, Writer } from '../src/rest.ts'
import { expectNothingLost, expectProgress } from '../src/writes.ts'

needsGo()

/** What a Go peer logs when it starts an election after losing contact with the leader. */
const MISSED_LEADER = 'heartbeat timeout reached'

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
