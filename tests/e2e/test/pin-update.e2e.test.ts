import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { addText, allocations, cidOf, pin, pinnedEverywhere } from '../src/pins.ts'

/** Content that spans more than one block. */
const LARGE = 'x'.repeat(300_000) + 'y'.repeat(300_000)

it('an update from a direct pin leaves the new version completely pinned', async () => {
  await using kubo = await FakeKubo.start()
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await cluster.startFixed()
  const next = await addText(peer, 'new', LARGE)
  await pinnedEverywhere(peer, next, [peer])
  const old = await addText(peer, 'old', 'the old version', '&no-pin=true')
  await peer.ctlOk('pin', 'add', '--mode', 'direct', '--wait', old)
  await peer.ctlOk('pin', 'update', '--wait', old, next)
  await peer.ctlOk('ipfs', 'gc')
  expect(kubo.repo.pins.get(next)).toBe('recursive')
  expect(kubo.repo.lacks(next)).toBeUndefined()
})

it('`add --keep-existing` does not make a pin of the same content expire', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: 'embedded' })
  await cluster.startFixed()
  const file = join(cluster.folder, 'report')
  await writeFile(file, 'the annual report')
  const added = await peer.ctlOk('add', '--wait', '--name', 'archive', file)
  expect(await peer.ctlOk('add', '--keep-existing', '--expire-in', '1h', file)).toBe(added)
  expect(await peer.ctlOk('pin', 'ls')).toMatch(/archive.*Exp: ∞/)
})

it("the proxy's `pin/update` keeps the old version while the new one is unavailable, and reports that", async () => {
  await using kubo = await FakeKubo.start({ everythingExists: true })
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await peer.configure({ 'ipfs_connector.ipfshttp.pin_timeout': '2s' })
  await cluster.startFixed()
  const [old, next] = [cidOf('old version'), cidOf('new version')]
  await pin(peer, old)
  await pinnedEverywhere(peer, old, [peer])
  kubo.contents.set(next, { type: 'missing' })
  const update = async () => {
    const url = `http://127.0.0.1:${peer.setup.ports.proxy}/api/v0/pin/update?arg=${old}&arg=${next}`
    const response = await fetch(url, { method: 'POST' })
    return { status: response.status, body: await response.text() }
  }
  const { status, body } = await update()
  expect(status, body).toBe(500)
  expect(JSON.parse(body).Message).toMatch(`${old} stays pinned: ${peer.name}: no block of ${next} arrived`)
  expect(await allocations(peer)).toEqual(new Set([old, next]))
  expect(kubo.repo.pins.has(old)).toBe(true)
  kubo.contents.delete(next)
  expect(await update()).toEqual({ status: 200, body: JSON.stringify({ Pins: [old, next] }) })
  expect(await allocations(peer)).toEqual(new Set([next]))
  await within(10_000, [peer], async () => expect([...kubo.repo.pins.keys()]).toEqual([next]))
})
