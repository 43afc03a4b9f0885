import { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { MemorySource, startGateway } from './support.ts'

it('serves a Map of blocks under any host, and answers 404 for what it lacks', async () => {
  const dags = new MemorySource()
  const lost = dags.leaf('lost')
  const root = dags.directory({ 'a.txt': 'a', lost })
  dags.blocks.delete(lost.toString())
  const { get } = await startGateway({}, { source: dags.blocks })
  expect(await get(`/ipfs/${root}/a.txt`, { host: 'other.example' })).toMatchObject({ status: 200, text: 'a' })
  for (const path of [lost, `${lost}?format=car`, `${root}/lost`]) expect((await get(`/ipfs/${path}`)).status).toBe(404)
  expect((await get('/', { host: 'blog.example.net' })).status).toBe(404)
})

it('finds a block under either version of its CID', async () => {
  const dags = new MemorySource()
  const root = dags.directory({ a: 'a' })
  const source = new Map<string, Uint8Array | undefined>(dags.blocks)
  const { get } = await startGateway({}, { source })
  expect((await get(`/ipfs/${root.toV0()}/a`)).text).toBe('a')
  source.set(`${root.toV0()}`, source.get(`${root}`)).delete(`${root}`)
  expect((await get('/a', { host: `${root}.ipfs.example.net` })).text).toBe('a')
})

it('serves an inline CID only if the source has it', async () => {
  const inline = CID.parse('bafkqabtimvwgy3yk')
  const source = new Map<string, Uint8Array>()
  const { get } = await startGateway({}, { source })
  expect((await get(`/ipfs/${inline}`)).status).toBe(404)
  source.set(`${inline}`, inline.multihash.digest)
  expect((await get(`/ipfs/${inline}`)).text).toBe('hello\n')
})

it('applies the sites and takedowns that a source of blocks has', async () => {
  const dags = new MemorySource()
  const { blocks, resolveSite, denylist } = dags
  dags.sites.set('blog.', dags.directory({ a: 'a', b: 'b' }))
  dags.rules.add(`/ipfs/${dags.leaf('b')}`)
  const { get } = await startGateway({}, { source: { get: async (cid) => blocks.get(cid), resolveSite, denylist } })
  expect((await get('/a', { host: 'blog.example.net' })).text).toBe('a')
  expect((await get('/b', { host: 'blog.example.net' })).status).toBe(410)
})
