import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

const statusOf = async (peer: Peer): Promise<unknown> => (await fetch(`${peer.restUrl}/health/ready`)).json()

it('writes go on with most peers off, and a non-voter takes the vote of a voter that stays down', async () => {
  await using cluster = await TestCluster.create()
  const [a, b, c, d, e] = await cluster.addPeers(5, NO_IPFS)
  if (!a || !b || !c || !d || !e) throw new Error('five peers')
  // The other peers get the limit from the cluster.
  await a.configure({ 'consensus.raft.max_voters': 3, 'consensus.raft.voter_timeout': '3s' })
  for (const group of [[a], [b, c], [d, e]]) {
    for (const peer of group) peer.start(peer === a ? {} : { args: ['--bootstrap', a.address] })
    await Promise.all(group.map((peer) => peer.ready()))
  }
  for (const peer of [d, e]) expect(await statusOf(peer)).toMatchObject({ ready: true, role: 'non-voter' })

  const listing = await e.ctlOk('peers', 'ls')
  expect(listing.match(/> Role: non-voter/g)).toHaveLength(2)
  expect(listing).toContain('(max_voters: 3)')

  await Promise.all([b.kill(), d.kill()])
  await pin(e, cidOf('with one voter off'))
  await within(20_000, [a, e], async () => expect(a.log).toContain('has been replaced, and is now a non-voter'))
  expect(await statusOf(e)).toMatchObject({ ready: true, role: 'follower' })

  await c.kill()
  await pin(e, cidOf('with three of five peers off'))
  await expectPins(a, [cidOf('with one voter off'), cidOf('with three of five peers off')])
})
