import { parseCid } from '@cluster/runtime/forms'
import { Kubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { ADMIN, adminOf, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'

const CONTENT = Array.from({ length: 2_000 }, (_, n) => n).join(' ')
const BASIC = `Basic ${btoa(`${ADMIN.user}:${ADMIN.password}`)}`
/** Garbage collection reports blocks without their codec. */
const hashOf = (cid: string): string => parseCid(cid).multihash.digest.join()

it.each(['Kubo', 'embedded IPFS'])('a request for sharded content outlasts the shards with %s', async (kind) => {
  await using kubo = kind === 'Kubo' ? await Kubo.start() : undefined
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer(kubo ? { ipfs: { kubo: kubo.api } } : {})
  await peer.configure(WITH_ADMIN)
  await cluster.startFixed()
  const bob = `Bearer ${await newAccount(peer, 'bob')}`
  const call = async (authorization: string, method: string, path: string, body: FormData | null = null) => {
    const response = await fetch(peer.restUrl + path, { method, headers: { authorization }, body })
    const text = await response.text()
    expect(response.ok, text).toBe(true)
    return text
  }
  const form = new FormData()
  form.append('file', new Blob([CONTENT]), 'file')
  const added = await call(
    BASIC,
    'POST',
    '/add?shard=true&shard-size=4000&chunker=size-1024&stream-channels=false',
    form,
  )
  const outputs: { name: string; cid: string }[] = JSON.parse(added)
  const [root = '', dag = ''] = ['file', '-clusterDAG'].map(
    (name) => outputs.find((output) => output.name === name)?.cid,
  )
  const shards = outputs.filter(({ name }) => name.startsWith('shard-'))
  await adminOf(peer, 'bob').pin(root)
  await adminOf(peer, 'bob').pin(dag, { mode: 'direct' })
  await within(20_000, [peer], async () => expect((await adminOf(peer).account('bob')).usage.pinned).toBe(2))

  const collected = new Set<string>()
  const collects = (cids: readonly string[]) =>
    within(20_000, [peer], async () => {
      const { keys } = JSON.parse(await call(BASIC, 'POST', '/ipfs/gc')).peer_map[peer.id]
      for (const { key } of keys ?? []) collected.add(hashOf(key))
      expect(cids.filter((cid) => !collected.has(hashOf(cid)))).toEqual([])
    })
  await call(BASIC, 'DELETE', `/pins/${root}`)
  expect(shards).toHaveLength(3)
  await collects(shards.map(({ cid }) => cid))
  expect(collected).not.toContain(hashOf(dag))
  expect(await call(bob, 'GET', `/content/ipfs/${root}`)).toBe(CONTENT)
  for (const cid of [root, dag]) await call(bob, 'DELETE', `/pins/${cid}`)
  await collects([root, dag])
})
