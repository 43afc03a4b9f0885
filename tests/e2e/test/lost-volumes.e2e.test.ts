import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { PLAIN } from '../src/elections.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectAllWith, expectPins, pin, pinSome } from '../src/pins.ts'
import { SeededPeers } from '../src/seeded.ts'

it('a fixed peerset that lost two of three volumes in its first term does not bootstrap again, explains the choice, and then recovers all pins', async () => {
  await using test = await TestCluster.create()
  const seeded = await SeededPeers.create(test, 3, PLAIN)
  const { peers } = seeded
  const [intact, ...empty] = peers
  if (!intact) throw new Error('three peers')
  seeded.start(...peers)
  await Promise.all(peers.map((peer) => peer.ready()))
  const cids = await pinSome(intact, 'before')
  await within(5_000, peers, () => expectPins(intact, cids))
  await Promise.all(peers.map((peer) => peer.kill()))
  for (const peer of empty) await seeded.loseVolume(peer)

  const before = peers.map(({ log }) => log.length)
  const loggedSince = (peer: Peer) => peer.log.slice(before[peers.indexOf(peer)])
  seeded.start(...empty)
  seeded.start(intact)
  const command = `on ${intact.id} \`ipfs-cluster-service state recover --readmit `
  await within(40_000, peers, async () => {
    for (const peer of peers) expect(loggedSince(peer), `advice of ${peer.name}`).toContain(command)
  })
  for (const peer of peers) {
    expect(loggedSince(peer)).not.toContain('is READY')
    expect((await fetch(`${peer.restUrl}/health/ready`)).status).toBe(503)
  }

  await intact.stop()
  const { code, stderr } = await intact.service([
    'state',
    'recover',
    '--force',
    '--readmit',
    empty.map(({ id }) => id).join(','),
  ])
  expect(code, stderr).toBe(0)
  seeded.start(intact)
  await expectAllWith(peers, cids)
  await pin(intact, cidOf('after it all'))
})
