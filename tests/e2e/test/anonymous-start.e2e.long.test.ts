import { cp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { ADMIN, adminOf, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

/** The status of a command that the proxy forwards to IPFS. */
const forwarded = async ({ setup }: Peer, headers = {}): Promise<number> =>
  (await fetch(`http://127.0.0.1:${setup.ports.proxy}/api/v0/id`, { method: 'POST', headers })).status

it('without accounts, a new peer serves anonymous clients before it has a leader, unless it has users', async () => {
  await using kubo = await FakeKubo.start()
  await using cluster = await TestCluster.create()
  const [peer, absent] = await cluster.addPeers(2, { ipfs: { kubo: kubo.api } })
  if (!peer || !absent) throw new Error('expected two peers')
  await peer.configure({ 'consensus.raft.init_peerset': [peer.id, absent.id] })
  await peer.writePeerstore([absent])
  peer.start()
  expect(await within(30_000, [peer], () => forwarded(peer))).toBe(200)
  const intercepted = await fetch(`http://127.0.0.1:${peer.setup.ports.proxy}/api/v0/pin/ls`, { method: 'POST' })
  expect([intercepted.status, await intercepted.text()]).toEqual([503, expect.stringContaining('still starting')])
  const named = await fetch(`${peer.restUrl}/names/docs?cid=bafkqaaa`, { method: 'POST' })
  expect([named.status, await named.text()]).toEqual([503, expect.stringContaining('still starting')])
  await peer.stop()
  await peer.configure(WITH_ADMIN)
  peer.start()
  const authorization = `Basic ${btoa(`${ADMIN.user}:${ADMIN.password}`)}`
  expect(await within(30_000, [peer], () => forwarded(peer))).toBe(401)
  expect(await forwarded(peer, { authorization })).toBe(200)
})

it('a member that is rolled back to before the first account does not carry out an anonymous write', async () => {
  await using kubo = await FakeKubo.start()
  await using cluster = await TestCluster.create()
  const [one, two, old] = await cluster.addPeers(3, { ipfs: { kubo: kubo.api } })
  if (!one || !two || !old) throw new Error('expected three peers')
  const { folder } = old.setup
  await one.configure(WITH_ADMIN)
  await cluster.startFixed()
  await old.ctlOk('pin', 'add', '--no-status', CID)
  await old.stop()
  await cp(folder, `${folder}.copy`, { recursive: true })
  old.start()
  await old.ready()
  await newAccount(one, 'acme')
  expect(await forwarded(old)).toBe(401)
  await old.stop()
  await rm(folder, { recursive: true })
  await cp(`${folder}.copy`, folder, { recursive: true })

  for (const peer of [one, two]) peer.signal('SIGSTOP')
  old.start()
  const isServing = async () => expect((await fetch(`${old.restUrl}/version`)).status).toBe(200)
  await within(30_000, [old], isServing)
  const unpin = fetch(`${old.restUrl}/pins/${CID}`, { method: 'DELETE' })
  expect((await fetch(`${old.restUrl}/peers/${two.id}/maintenance`, { method: 'POST' })).status).toBe(204)
  for (const peer of [one, two]) peer.signal('SIGCONT')
  await expect(unpin).rejects.toThrow('fetch failed')
  await old.ready()
  expect(await forwarded(old)).toBe(401)
  await within(10_000, [old], async () => expect(old.log).toMatch(/discarding a change.*maintenance/))
  await old.stop()
  expect(await adminOf(one).allocation(CID)).toMatchObject({ cid: CID })
})

it('a peer that loses its accounts stays closed until its marker is deleted', async () => {
  await using kubo = await FakeKubo.start()
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  // The user would close the proxy by itself.
  await peer.configure({ ...WITH_ADMIN, 'cluster.allow_anonymous': true })
  await cluster.startFixed()
  await newAccount(peer, 'acme')
  const restartWithout = async (name: string) => {
    await peer.stop()
    await rm(join(peer.setup.folder, name), { recursive: true })
    peer.start()
    await peer.ready()
  }
  await restartWithout('raft')
  await within(10_000, [peer], async () => expect(peer.log).toMatch(/still require credentials.*raft\.accounts/))
  expect(await forwarded(peer)).toBe(401)
  await restartWithout('raft.accounts')
  expect(await forwarded(peer)).toBe(200)
})

it('a peer that is invited into a cluster with accounts requires credentials before it has reached anyone', async () => {
  await using cluster = await TestCluster.create()
  const inviter = await cluster.addPeer()
  await inviter.configure(WITH_ADMIN)
  await cluster.startFixed()
  await newAccount(inviter, 'acme')
  const joiner = await cluster.addPeer({ initArgs: ['--join', (await adminOf(inviter).invite()).token] })
  await inviter.stop()
  joiner.start()
  expect(await within(30_000, [joiner], () => forwarded(joiner))).toBe(401)
})
