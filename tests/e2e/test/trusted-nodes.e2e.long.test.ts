import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { addText } from '../src/pins.ts'

const get = async (peer: Peer, path: string) => JSON.parse(await (await fetch(peer.restUrl + path)).text())

const expectPinned = (peer: Peer, cid: string) =>
  within(20_000, [peer], async () =>
    expect((await get(peer, `/pins/${cid}?local=true`)).peer_map[peer.id].status).toBe('pinned'),
  )

async function restart(peer: Peer): Promise<void> {
  if (peer.running) await peer.kill()
  peer.start()
  await peer.ready()
}

it('a private crdt peer serves a follower that it does not trust with the pinset', async () => {
  await using cluster = await TestCluster.create()
  const first = await cluster.addPeer({ consensus: 'crdt' })
  const follower = await cluster.addPeer({ consensus: 'crdt', initArgs: ['--peers', first.address] })
  for (const peer of [first, follower]) {
    await peer.configure({
      'consensus.crdt.trusted_peers': [first.id],
      'cluster.follower_mode': peer === follower,
      'cluster.monitor_ping_interval': '10m',
      'ipfs_connector.embedded.network': 'private',
    })
  }
  await restart(first)
  const cid = await addText(first, 'file', 'for followers')
  await restart(follower)
  await expectPinned(follower, cid)
})

it('`pin import` copies the content of another cluster whose node lists this one in `peering`', async () => {
  await using oldCluster = await TestCluster.create()
  await using newCluster = await TestCluster.create()
  const [old, fresh] = await Promise.all([oldCluster.addPeer(), newCluster.addPeer()])
  await Promise.all([old, fresh].map(restart))
  const cid = await addText(old, 'file', 'moved')
  await old.configure({ 'ipfs_connector.embedded.peering': (await get(fresh, '/id')).ipfs.addresses })
  await fresh.configure({ 'ipfs_connector.embedded.peering': (await get(old, '/id')).ipfs.addresses })
  for (const peer of [old, fresh]) await restart(peer)
  await fresh.ctlOk('pin', 'import', '--from', 'cluster', `/ip4/127.0.0.1/tcp/${old.setup.ports.rest}`)
  await expectPinned(fresh, cid)
})
