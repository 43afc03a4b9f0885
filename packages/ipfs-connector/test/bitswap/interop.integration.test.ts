import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { BITSWAP_PROTOCOL as PROTOCOL } from '@cluster/bitswap'
import { type Block, pinOf } from '@cluster/interface'
import { rawBlock, stream, tree } from '@cluster/ipfs-connector/testing'
import { eventually } from '@cluster/testkit'
import { withBitswap } from '@helia/bitswap'
import { identify } from '@libp2p/identify'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished } from 'vitest'
import { startNode, tempFolder } from '../nodes.ts'

async function startHost() {
  const libp2p = await createLibp2p({
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify() },
  })
  onTestFinished(() => libp2p.stop())
  return libp2p
}

/** Starts Helia's bitswap with a minimal Helia node around it. */
async function startHelia(blocks: readonly Block[]) {
  const libp2p = await startHost()
  const stored = new Map(blocks.map(({ cid, data }) => [cid, data]))
  const broker = Promise.withResolvers<{ retrieve(cid: CID): Promise<Uint8Array>; stop(): Promise<void> }>()
  const mixin = Promise.withResolvers<{ start(node: unknown): Promise<void> }>()
  const helia = {
    libp2p,
    logger: libp2p.logger,
    blockstore: { has: (cid: CID) => stored.has(String(cid)), get: (cid: CID) => [stored.get(String(cid))] },
    routing: { findProviders: async function* () {} },
    status: 'starting',
    hasBlockBroker: () => false,
    addBlockBroker: broker.resolve,
    addMixin: mixin.resolve,
  }
  withBitswap(helia)
  await (await mixin.promise).start(helia)
  const bitswap = await broker.promise
  onTestFinished(() => bitswap.stop())
  return { libp2p, bitswap }
}

it("exchanges blocks both ways with Helia's bitswap, which earlier releases use", async () => {
  const [here, there] = [tree('here'.repeat(50_000), 40), tree('there'.repeat(50_000), 40)]
  const node = await startNode(await tempFolder())
  await node.blockPut(stream(here.blocks))
  const { libp2p, bitswap } = await startHelia(there.blocks)
  const fetched = Promise.all(here.blocks.map(({ cid }) => bitswap.retrieve(CID.parse(cid))))
  await libp2p.dial(multiaddr((await node.id()).addresses[0]))
  await node.pin(pinOf(there.root))
  expect(Buffer.concat(await fetched).equals(Buffer.concat(here.blocks.map(({ data }) => data)))).toBe(true)
})

it('exchanges the smallest and the largest block', async () => {
  const [a, b] = [await startNode(await tempFolder()), await startNode(await tempFolder())]
  const blocks = [rawBlock(''), rawBlock('x'.repeat(2 * 2 ** 20))]
  await a.blockPut(stream(blocks))
  await b.connectSwarms((await a.id()).addresses)
  for (const { cid, data } of blocks) expect((await b.blockGet(cid)).length).toBe(data.length)
})

it.each([
  ['no protobuf', [2, 0x0a, 0x7f]],
  ['a message of more than 4 MiB', [0x81, 0x80, 0x80, 0x02]],
])('resets a stream with %s', async (_, bytes) => {
  const [node, host] = [await startNode(await tempFolder()), await startHost()]
  const sending = await host.dialProtocol(multiaddr((await node.id()).addresses[0]), PROTOCOL)
  sending.send(Uint8Array.from(bytes))
  await eventually(() => expect(sending.status).toBe('reset'))
})
