import { deflateSync } from 'node:zlib'
import { Kubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { ADMIN, adminOf, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'

const BASIC = `Basic ${btoa(`${ADMIN.user}:${ADMIN.password}`)}`
const ONE = 'replication-min=1&replication-max=1'
const blob = (n: number) => Buffer.from(`blob 1\0${n}`)
const junk = (n: number) => Buffer.from(`junk ${n}`)

const CONTENT = [
  { decodedBy: 'both', codec: 'git-raw', data: blob, outcome: /^pinned/ },
  { decodedBy: 'embedded', codec: 'json', data: junk, outcome: /^pinned/ },
  // Kubo's private codec for compressed Git objects.
  { decodedBy: 'Kubo', codec: '0x300078', data: (n: number) => deflateSync(blob(n)), outcome: /^failed .* invalid/ },
  { decodedBy: 'neither', codec: 'dag-cbor', data: junk, outcome: /^failed .* invalid/ },
]

it('the outcome of a request does not depend on whether it inherits a Kubo peer or an embedded one', async () => {
  await using kubo = await Kubo.start()
  await using cluster = await TestCluster.create()
  const embedded = await cluster.addPeer()
  const peers = [embedded, await cluster.addPeer({ ipfs: { kubo: kubo.api } })]
  for (const peer of peers) await peer.configure(WITH_ADMIN)
  await cluster.startFixed()
  const bob = `Bearer ${await newAccount(embedded, 'bob')}`
  const call = async (authorization: string, method: string, path: string) => {
    const response = await fetch(embedded.restUrl + path, { method, headers: { authorization } })
    const text = await response.text()
    expect(response.ok, text).toBe(true)
    return JSON.parse(text)
  }
  await within(20_000, peers, async () =>
    expect(await call(BASIC, 'GET', '/monitor/metrics/freespace')).toHaveLength(2),
  )

  async function expectSurplusToBeCollected(cid: string): Promise<void> {
    const collect = async () => (await call(BASIC, 'POST', '/ipfs/gc?local=true')).peer_map[embedded.id].error ?? ''
    // A request for all peers spreads the administrator's single replica to the embedded node.
    await call(bob, 'POST', `/pins/${cid}`)
    await within(20_000, peers, async () => {
      expect((await call(bob, 'GET', '/requests')).requests[0].status).toBe('failed')
      expect(await collect()).toBe('')
    })
    await call(BASIC, 'POST', `/pins/${cid}`)
    await within(30_000, peers, async () => {
      expect((await call(BASIC, 'GET', `/pins/${cid}`)).peer_map[embedded.id].error).toContain('unknown codec')
      expect(await collect()).toBe('')
    })
  }

  for (const { decodedBy, codec, data, outcome } of CONTENT)
    for (const [n, { id }] of peers.entries()) {
      const body = new FormData()
      body.append('file', new Blob([data(n)]))
      const stored = await fetch(`${kubo.url}/block/put?cid-codec=${codec}`, { method: 'POST', body })
      const cid: string = JSON.parse(await stored.text()).Key
      const { allocations } = await call(BASIC, 'POST', `/pins/${cid}?${ONE}&user-allocations=${id}`)
      expect(allocations).toEqual([id])
      await call(bob, 'POST', `/pins/${cid}?${ONE}`)
      // Only the first outcome counts, because clients stop waiting at `failed`.
      let first = ''
      await within(60_000, peers, async () => {
        const [request] = (await call(bob, 'GET', '/requests')).requests
        first = `${request.status} ${request.error}`
        expect(first).toMatch(/^(pinned|failed)/)
      })
      expect(first, `decoded by ${decodedBy}, peer ${n}`).toMatch(outcome)
      if (decodedBy === 'Kubo' && id !== embedded.id) await expectSurplusToBeCollected(cid)
      await call(BASIC, 'DELETE', `/pins/${cid}`)
    }
  expect((await adminOf(embedded).account('bob')).usage).toMatchObject({ pinned: 4, failed: 4 })
})
