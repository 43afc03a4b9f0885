import { cidOf } from '@cluster/e2e/pins.ts'
import { expect, it } from 'vitest'
import { GoPeer } from '../src/go-peer.ts'
import { needsGo } from '../src/go-program.ts'
import { describeEachGo, equalPinsets, goLeader, leaderOf, MixedCluster } from '../src/mixed.ts'
import { call, linesOf, pin, type RestPeer, unpin } from '../src/rest.ts'

needsGo()

/** Returns the peers in the server's peer listing. Each entry is what the listed peer reported about itself. */
async function listedBy(server: RestPeer): Promise<string[]> {
  const peers = linesOf(await call(server, 'GET', '/peers'))
  return peers.map(({ id, error }) => (error ? `${id}: ${error}` : id)).sort()
}

describeEachGo('%s', (kind) => {
  it('our peer joins three Go peers through a follower; every peer lists all members', async () => {
    await using cluster = await MixedCluster.create()
    const group = await cluster.bootstrapGo(kind, 3)
    const leader = await goLeader(group)
    const follower = group.find((peer) => peer !== leader)
    if (!follower) throw new Error('three peers')
    await pin(follower, cidOf('before'))
    const ours = await cluster.joinOurs(follower)
    await pin(ours, cidOf('from ours'))
    const all = await cluster.within(5_000, () => equalPinsets([...group, ours]))
    expect(all.size).toBe(2)
    const ids = [...group, ours].map(({ id }) => id).sort()
    for (const peer of [...group, ours])
      await cluster.within(10_000, async () => expect(await listedBy(peer)).toEqual(ids))
  })

  it('Go joins one of our peers, which promotes it to voter once it has caught up', async () => {
    await using cluster = await MixedCluster.create()
    const [ours] = await cluster.bootstrapOurs(1)
    if (!ours) throw new Error('one peer')
    await pin(ours, cidOf('before'))
    const go = await cluster.addGo(kind)
    await go.join(ours.address)
    if (go instanceof GoPeer) expect((await go.raft()).servers).toEqual({ [ours.id]: 'Voter', [go.id]: 'Voter' })
    await pin(go, cidOf('from go'))
    await pin(ours, cidOf('from ours'))
    const both = await cluster.within(5_000, () => equalPinsets([go, ours]))
    expect(both.size).toBe(3)
    await unpin(go, cidOf('before'))
    await cluster.within(5_000, async () => expect((await equalPinsets([go, ours])).size).toBe(2))
    expect(await go.rejected()).toBe(0)
  })

  it('Go joins three of our peers through a follower; every peer lists all members', async () => {
    await using cluster = await MixedCluster.create()
    const group = await cluster.bootstrapOurs(3)
    const leader = await leaderOf(group)
    const follower = group.find((peer) => peer !== leader)
    if (!follower) throw new Error('three peers')
    await pin(follower, cidOf('before'))
    const go = await cluster.addGo(kind)
    await go.join(follower.address)
    await pin(go, cidOf('from go'))
    const all = await cluster.within(5_000, () => equalPinsets([...group, go]))
    expect(all.size).toBe(2)
    const ids = [...group, go].map(({ id }) => id).sort()
    for (const peer of [...group, go])
      await cluster.within(10_000, async () => expect(await listedBy(peer)).toEqual(ids))
  })
})
