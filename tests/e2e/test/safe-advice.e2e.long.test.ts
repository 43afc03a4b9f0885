import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

async function threePeers(cluster: TestCluster): Promise<readonly [Peer, Peer, Peer]> {
  const [a, b, c] = await cluster.addPeers(3, NO_IPFS)
  if (!a || !b || !c) throw new Error('three peers')
  await cluster.startFixed()
  return [a, b, c]
}

const recover = (peer: Peer, ...flags: string[]) => peer.service(['state', 'recover', '--force', ...flags])
const refusal = (text: string) => ({ code: 7, stderr: expect.stringContaining(text) })

async function startAll(...peers: Peer[]): Promise<void> {
  for (const peer of peers) peer.start()
  await Promise.all(peers.map((peer) => peer.ready()))
}

it('state recover is refused while a running peer contradicts it, and changes nothing', async () => {
  await using cluster = await TestCluster.create()
  const [a, b, c] = await threePeers(cluster)
  const cid = cidOf('kept')
  await pin(a, cid)
  await Promise.all([a.stop(), c.stop()])
  expect(await recover(a)).toMatchObject(refusal(`${b.id} is running, but is not among the survivors`))
  expect(await recover(a, '--readmit', b.id)).toMatchObject(refusal(`${b.id} is listed in --readmit, but has a log`))
  expect(await recover(a, '--peers', b.id)).toMatchObject(refusal(`${b.id} is running, and was not recovered with`))
  await startAll(a)
  await Promise.all([a.stop(), b.stop()])

  // A survivor that was recovered with the same list may already be waiting for the others.
  expect(await recover(b, '--peers', a.id)).toMatchObject({ code: 0 })
  b.start()
  await within(20_000, [b], async () => expect((await b.service(['status'])).stdout).toContain('of 2 peers'))
  expect(await recover(a, '--peers', `${b.id},${c.id}`)).toMatchObject(refusal('was not recovered with'))
  expect(await recover(a, '--peers', b.id)).toMatchObject({ code: 0 })
  await startAll(a)
  await expectPins(a, [cid])
})

it('survivors that were recovered apart do not both start, and report the split if they meet later', async () => {
  await using cluster = await TestCluster.create()
  const [a, b] = await threePeers(cluster)
  await Promise.all(cluster.peers.map((peer) => peer.kill()))
  for (const peer of [a, b]) expect(await recover(peer)).toMatchObject({ code: 0 })
  await startAll(a)
  await pin(a, cidOf('only on a'))
  b.start()
  expect(await b.exited(10_000)).toBe(7)
  expect(b.log).toContain(`${a.id} is running, but is not among the survivors`)

  await a.stop()
  await startAll(b)
  await pin(b, cidOf('only on b'))
  await startAll(a)
  await within(20_000, [a, b], async () => {
    for (const peer of [a, b]) expect(await peer.ctlOk('health', 'alerts')).toContain('two_histories')
  })
})

it('upgrade-check fails if the restart would lose the quorum, and doctor finds a removal that the peer missed', async () => {
  await using cluster = await TestCluster.create()
  const [a, b, c] = await threePeers(cluster)
  await c.stop()
  expect(await a.service(['upgrade-check'])).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/^FAIL {2}peers/m),
  })
  await a.ctlOk('peers', 'rm', '--force', c.id)
  expect(await b.service(['upgrade-check'])).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^WARN {2}peers/m),
  })
  const { stdout } = await c.service(['doctor'])
  expect(stdout).toMatch(/^FAIL {2}membership: this peer was removed from its cluster/m)
  expect(stdout).not.toContain('PASS  majority')
})
