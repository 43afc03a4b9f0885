import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { addText } from '../src/pins.ts'

const COUNT = 24

it('rebalance fills a new peer, and a drain empties it, surviving a restart', async () => {
  await using cluster = await TestCluster.create()
  const [a, b] = await cluster.addPeers(2)
  if (!a || !b) throw new Error('two peers')
  await cluster.startFixed()
  const one = '&replication-min=1&replication-max=1'
  const cids = await Promise.all(Array.from({ length: COUNT }, (_, n) => addText(a, 'file', `text ${n}`, one)))
  const joiner = await cluster.addPeer()
  joiner.start({ args: ['--bootstrap', a.address] })
  await joiner.ready()
  const heldBy = async (peer: Peer): Promise<number> => {
    const statuses = cids.map(async (cid) => JSON.parse(await (await fetch(`${a.restUrl}/pins/${cid}`)).text()))
    return (await Promise.all(statuses)).filter(({ peer_map: map }) => map[peer.id].status === 'pinned').length
  }
  const peers = cluster.peers

  await within(20_000, peers, async () =>
    expect(await a.ctlOk('rebalance', '--dry-run')).toMatch(new RegExp(`${joiner.id} \\| 0 pins -> [5-9]`)),
  )
  expect(await heldBy(joiner)).toBe(0)
  expect(await a.ctlOk('rebalance')).toMatch(/\d pins moved/)
  await within(20_000, peers, async () => expect(await heldBy(joiner)).toBeGreaterThanOrEqual(5))

  await a.ctlOk('peers', 'drain', joiner.id)
  expect(await heldBy(joiner)).toBe(0)
  await b.kill()
  b.start()
  await b.ready()
  for (const peer of peers) expect(await peer.ctlOk('peers', 'admin-state')).toContain(`${joiner.id} | drained`)
  expect((await heldBy(a)) + (await heldBy(b))).toBe(COUNT)
  await b.ctlOk('peers', 'drain', '--undo', joiner.id)
  await a.ctlOk('peers', 'maintenance', joiner.id, '--for', '1h')
  await within(5_000, peers, async () => {
    for (const peer of peers)
      expect(await peer.ctlOk('peers', 'admin-state')).toMatch(
        new RegExp(`^${joiner.id} \\| in maintenance until [^|]*$`),
      )
  })
})
