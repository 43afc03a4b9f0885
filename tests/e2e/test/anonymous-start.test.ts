import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'

/** The status of an anonymous command that the proxy forwards to IPFS. */
const forwarded = async ({ setup }: Peer): Promise<number> =>
  (await fetch(`http://127.0.0.1:${setup.ports.proxy}/api/v0/id`, { method: 'POST' })).status

const listening = (peer: Peer) => within(30_000, [peer], () => fetch(`${peer.restUrl}/health`))

it('a peer serves anonymous clients before it has caught up only if it knows of a cluster without accounts', async () => {
  await using kubo = await FakeKubo.start()
  await using cluster = await TestCluster.create()
  const [one, two, joiner] = await cluster.addPeers(3, { ipfs: { kubo: kubo.api } })
  if (!one || !two || !joiner) throw new Error('expected three peers')
  await one.configure(WITH_ADMIN)
  await cluster.startFixed([one, two])
  await Promise.all([one.stop(), two.stop()])
  two.start()
  await listening(two)
  expect(await forwarded(two), 'a member without a quorum').toBe(200)

  one.start()
  await within(30_000, [one, two], () => newAccount(one, 'acme'))
  one.signal('SIGSTOP')
  joiner.start({ args: ['--bootstrap', one.address] })
  await listening(joiner)
  expect(await forwarded(joiner), 'a peer that cannot join yet').toBe(503)
  const waiting = forwarded(joiner)
  one.signal('SIGCONT')
  await joiner.ready()
  expect([401, 503]).toContain(await waiting)
  expect(await forwarded(joiner)).toBe(401)
})

it('a peer that loses its accounts stays closed until its marker is deleted', async () => {
  await using kubo = await FakeKubo.start()
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await peer.configure(WITH_ADMIN)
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
