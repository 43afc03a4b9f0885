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

it("fails for a database whose `open` is not a gateway's, instead of serving the hash as the content", async () => {
  const dags = new MemorySource()
  const source = { get: (cid: string) => dags.blocks.get(cid), open: async () => undefined }
  const { get } = await startGateway({}, { source })
  expect(await get(`/ipfs/${dags.leaf('a')}`)).toMatchObject({ status: 500 })
})

it('answers 404 for null, which many databases return for a missing key', async () => {
  const { get } = await startGateway({}, { source: { get: () => null } })
  expect((await get(`/ipfs/${new MemorySource().leaf('a')}`)).status).toBe(404)
})

it('takes a plain Map for published, but not one that also has sites', async () => {
  const dags = new MemorySource()
  const path = `/ipfs/${dags.leaf('a')}`
  const statusWith = async (more: object) => {
    const { get } = await startGateway(
      { serve: 'published' },
      { source: { get: (cid) => dags.blocks.get(cid), ...more } },
    )
    return (await get(path)).status
  }
  expect([await statusWith({}), await statusWith({ resolveSite: async () => undefined })]).toEqual([200, 404])
})
