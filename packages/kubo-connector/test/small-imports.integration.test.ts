import { rawBlock, stream, tree } from '@cluster/connector-kit/testing'
import { type Block, pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { FakeKubo, VirtualClock } from '@cluster/testkit'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { identity } from 'multiformats/hashes/identity'
import { describe, expect, it, onTestFinished } from 'vitest'

const files = (count: number, bytes = 10_000) =>
  Array.from({ length: count }, (_, i) => rawBlock(`file ${i}`.padEnd(bytes)))
const FIRST = rawBlock('the first upload')

async function open() {
  const fake = await FakeKubo.start()
  const clock = new VirtualClock()
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: fake.api }), clock })
  onTestFinished(async () => {
    await kubo.stop()
    await fake[Symbol.asyncDispose]()
  })
  const nodes: Block[] = []
  /** Stores a block as a peer does, with a node that protects it. */
  const put = async (block: Block) => {
    const data = dagCbor.encode([CID.createV1(raw.code, CID.parse(block.cid).multihash)])
    const node = { cid: CID.createV1(dagCbor.code, identity.digest(data)).toString(), data }
    nodes.push(node)
    await kubo.blockPut(stream([block, node]), { pinsLast: true })
    await kubo.pin(pinOf(node.cid), { isOffline: true })
    fake.repo.collect()
  }
  const counts = () => Object.fromEntries([...fake.counts].filter(([command]) => command !== 'version'))
  return { fake, kubo, nodes, put, counts, clock }
}

it('has Kubo check a DAG that was imported before an outage', async () => {
  const { fake, kubo, put, counts, clock } = await open()
  const { root, blocks } = tree('outage', 3)
  for (const block of blocks) await put(block)
  await fake.stopListening()
  await expect(kubo.id()).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
  await fake.resumeListening()
  await clock.advance(2_000)
  await kubo.pin(pinOf(root), { isOffline: true })
  expect(counts().refs).toBe(1)
})

it.each([
  [0, undefined],
  [1, 1],
])(
  'an upload in several imports, %i of them released, has Kubo check its DAG only if need be',
  async (released, checks) => {
    const { kubo, nodes, put, counts } = await open()
    const { root, blocks } = tree('batches', 3)
    for (const block of blocks) await put(block)
    for (const { cid } of nodes.slice(0, released)) await kubo.unpin(cid)
    await kubo.pin(pinOf(root), { isOffline: true })
    expect(counts().refs).toBe(checks)
  },
)

describe('a small upload', () => {
  it('waits for no timer, and takes five requests on one connection per pool until it is pinned', async () => {
    const { fake, kubo, nodes, put, counts } = await open()
    for (const block of files(10)) {
      await put(block)
      await kubo.pin(pinOf(block.cid), { isOffline: true })
      for (const { cid } of nodes.splice(0)) await kubo.unpin(cid)
    }
    expect(counts()).toEqual({ 'config/show': 1, 'dag/import': 10, 'pin/ls': 20, 'pin/add': 10, 'pin/rm': 10 })
    expect(fake.connections).toBe(2)
  })

  it('is checked for missing blocks before it is pinned, once its node is unpinned', async () => {
    const { fake, kubo, nodes, put } = await open()
    await put(FIRST)
    for (const { cid } of nodes) await kubo.unpin(cid)
    fake.repo.collect()
    await expect(kubo.pin(pinOf(FIRST.cid), { isOffline: true })).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
  })

  it('is checked for missing blocks when its first pin request has failed', async () => {
    const { fake, kubo, put } = await open()
    await put(FIRST)
    fake.contents.set(FIRST.cid, { type: 'missing' })
    await expect(kubo.pinLocal([FIRST.cid])).rejects.toThrow()
    await expect(kubo.pin(pinOf(FIRST.cid), { isOffline: true })).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
  })
})
