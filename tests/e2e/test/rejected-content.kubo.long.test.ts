import { Kubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { ADMIN, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'

const BASIC = `Basic ${btoa(`${ADMIN.user}:${ADMIN.password}`)}`

it.each([
  { by: 'an administrator', hasEmbedded: true },
  { by: 'an account', hasEmbedded: false },
])('garbage collection keeps the only copy of what Kubo rejects: %j', async ({ by, hasEmbedded }) => {
  await using kubo = await Kubo.start({ config: { Swarm: { AddrFilters: ['/ip4/127.0.0.0/ipcidr/8'] } } })
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  if (hasEmbedded) await cluster.addPeer()
  for (const each of cluster.peers) await each.configure(WITH_ADMIN)
  await cluster.startFixed()
  const bob = `Bearer ${await newAccount(peer, 'bob')}`
  const call = async (authorization: string, method: string, path: string) =>
    JSON.parse(await (await fetch(peer.restUrl + path, { method, headers: { authorization } })).text())
  const store = async (command: string, data: string) => {
    const body = new FormData()
    body.append('file', new Blob([data]))
    return JSON.parse(await (await fetch(`${kubo.url}/${command}`, { method: 'POST', body })).text())
  }
  const file: string = (await store('block/put?cid-codec=raw', 'the only copy')).Key
  const malformed: string = (await store('block/put?cid-codec=json', 'not JSON')).Key
  const root: string = (await store('dag/put', JSON.stringify([{ '/': file }, { '/': malformed }]))).Cid['/']

  // An embedded peer would fetch the content if it were allocated, and Kubo's copy would not be the only one.
  const onlyKubo = hasEmbedded ? `?replication-min=1&replication-max=1&user-allocations=${peer.id}` : ''
  await call(by === 'an account' ? bob : BASIC, 'POST', `/pins/${root}${onlyKubo}`)
  await within(30_000, cluster.peers, async () => {
    expect((await call(BASIC, 'GET', `/pins/${root}?local=true`)).peer_map[peer.id].status).toBe('pin_error')
    expect(await call(BASIC, 'GET', '/monitor/metrics/ping')).toHaveLength(cluster.peers.length)
  })
  const garbage: string = (await store('block/put?cid-codec=raw', 'garbage')).Key
  const { error = '' } = (await call(BASIC, 'POST', '/ipfs/gc?local=true')).peer_map[peer.id]
  const left = await kubo.ipfs('refs', 'local')
  expect([error, left.includes(file), left.includes(garbage)]).toEqual(['', true, false])
})
