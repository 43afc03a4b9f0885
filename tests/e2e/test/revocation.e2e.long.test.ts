import { createClient } from '@cluster/rest-api/client'
import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { adminOf, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'

/** Opens an event stream. `closed` resolves to the time at which it ends. */
async function listen(peer: Peer, token: string): Promise<{ closed: Promise<number> }> {
  const response = await fetch(`${peer.restUrl}/events`, { headers: { authorization: `Bearer ${token}` } })
  expect(response.status).toBe(200)
  const now = () => performance.now()
  return { closed: response.text().then(now, now) }
}

/** Writes through one peer and at once reads through another, as a client behind a load balancer does. */
async function expectReadsOwnWrites(writer: Peer, reader: Peer, token: string): Promise<void> {
  const headers = { authorization: `Bearer ${token}` }
  const body = new FormData()
  body.set('file', new Blob([writer.restUrl]), 'file')
  const { cid } = JSON.parse(await (await fetch(`${writer.restUrl}/add`, { method: 'POST', headers, body })).text())
  const download = async () => (await fetch(`${reader.restUrl}/content/ipfs/${cid}`, { headers })).text()
  expect(await download()).toBe(writer.restUrl)
  await createClient({ host: writer.restUrl, auth: { token } }).unpin(cid)
  expect(await download()).toContain('not part of the pinset')
}

it('a token ends on every peer when it is revoked, and on a peer that has lost the quorum', async () => {
  await using kubo = await FakeKubo.start()
  await using cluster = await TestCluster.create()
  const [one, two, three] = await cluster.addPeers(3, { ipfs: { kubo: kubo.api } })
  if (!one || !two || !three) throw new Error('expected three peers')
  await one.configure(WITH_ADMIN)
  await three.configure(WITH_ADMIN)
  await cluster.startFixed()
  const anonymous = await fetch(`${two.restUrl}/events`)
  const lasting = await within(10_000, cluster.peers, () => newAccount(one, 'acme'))
  await expect(anonymous.text()).rejects.toThrow('terminated')
  expect((await fetch(`${two.restUrl}/id`)).status).toBe(401)

  await expectReadsOwnWrites(one, two, lasting)
  await expectReadsOwnWrites(two, three, lasting)
  await expectReadsOwnWrites(three, one, lasting)

  // The other peers accept a new token without a pause.
  const { id, token } = await adminOf(one).createToken({ account: 'acme', scopes: ['read'] })
  const streams = await Promise.all([listen(two, token), listen(three, token)])
  const spared = await listen(three, lasting)
  const revokedAt = performance.now()
  await adminOf(one).revokeToken(id)
  for (const { closed } of streams) expect((await closed) - revokedAt).toBeLessThan(5_000)
  await expect(createClient({ host: two.restUrl, auth: { token } }).id()).rejects.toMatchObject({
    code: 'TOKEN_INVALID',
  })

  // A token can end itself.
  await adminOf(one).createAccount('ops')
  const adminToken = () => adminOf(one).createToken({ account: 'ops', scopes: ['admin'] })
  const [first, second] = [await adminToken(), await adminToken()]
  await createClient({ host: two.restUrl, auth: { token: first.token } }).revokeToken(first.id)
  await createClient({ host: two.restUrl, auth: { token: second.token } }).removeAccount('ops')
  // Reads are local, and only the peer that took a write has applied it when it responds.
  await within(5_000, [one], () =>
    expect(adminOf(one).account('ops')).rejects.toMatchObject({ code: 'ACCOUNT_NOT_FOUND' }),
  )

  await Promise.all([one.kill(), two.kill()])
  const cutAt = performance.now()
  const client = createClient({ host: three.restUrl, auth: { token: lasting } })
  // Until its tokens are suspended, a peer without a leader serves reads from its own state.
  expect((await client.requests()).requests).toEqual([])
  const waitedMs = (await spared.closed) - cutAt
  expect(waitedMs).toBeGreaterThan(20_000)
  expect(waitedMs).toBeLessThan(36_000)
  await expect(client.id()).rejects.toMatchObject({ status: 503, code: 'TOKENS_SUSPENDED' })
  await adminOf(three).version()

  two.start()
  await within(30_000, [two, three], () => client.id())
})
