import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { allocations, cidOf, pin, pinnedEverywhere } from '../src/pins.ts'

it('a pin replaced through the pinning service stays until IPFS has the new one, across a restart', async () => {
  await using kubo = await FakeKubo.start({ everythingExists: true })
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await peer.configure({ 'cluster.state_sync_interval': '500ms' })
  await cluster.startFixed()
  const [old, next, last] = [cidOf('old version'), cidOf('new version'), cidOf('looked at later')]
  await pin(peer, old)
  await pinnedEverywhere(peer, old, [peer])
  kubo.contents.set(next, { type: 'missing' })
  const service = `http://127.0.0.1:${peer.setup.ports.pinsvc}/pins`
  const response = await fetch(`${service}/${old}`, { method: 'POST', body: JSON.stringify({ cid: next }) })
  expect([response.status, JSON.parse(await response.text()).requestid]).toEqual([202, next])
  await peer.kill()
  peer.start()
  await peer.ready()
  // Pin a marker CID that expires later than the old pin. Once the periodic check for expired pins has unpinned the
  // marker, that check has also examined the old pin.
  await pin(peer, last, `?expire-in=1s`)
  await within(20_000, [peer], async () => expect(await allocations(peer)).toEqual(new Set([old, next])))
  expect(kubo.repo.pins.has(old)).toBe(true)
  kubo.contents.delete(next)
  await within(20_000, [peer], async () => expect(await allocations(peer)).toEqual(new Set([next])))
  await within(20_000, [peer], async () => expect([...kubo.repo.pins.keys()]).toEqual([next]))
})
