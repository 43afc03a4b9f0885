import type { ServerResponse } from 'node:http'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { type ProviderSearch, pinOf, type SearchReport, withRequesters } from '@cluster/interface'
import { rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { silentLogger, systemClock } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import * as cbor from '@ipld/dag-cbor'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { identify } from '@libp2p/identify'
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
import { ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished } from 'vitest'
import { embeddedConfig } from '../../src/embedded/config.ts'
import { Exchange } from '../../src/embedded/exchange.ts'
import { Network } from '../../src/embedded/network/network.ts'
import { RoutingLog } from '../../src/embedded/routing-log.ts'
import { startNode, tempFolder } from '../nodes.ts'
import { dagOf, fetching, gateway, maySearch, newId, routerOf, serve } from './servers.ts'

const block = rawBlock('wanted')
const listen = ['/ip4/127.0.0.1/tcp/0']

/** Pins until a report names a failure. */
async function failureWith(config: object, count = 1): Promise<ProviderSearch> {
  const node = await fetching(config)
  return await new Promise((resolve, reject) => {
    const onSearch = ({ search }: { search?: ProviderSearch }) => {
      if (search?.outcome === 'unanswered') resolve(search)
      if (search?.outcome === 'answered' && search.unreachable.length === count) resolve(search)
    }
    node.pin(pinOf(block.cid), { maySearch, onSearch }).then(reject, reject)
  })
}

async function dhtServer(protocol = '/ipfs/kad/1.0.0', keyType: 'RSA' | 'Ed25519' = 'Ed25519') {
  const dht = kadDHT({ protocol, clientMode: false, peerInfoMapper: passthroughMapper, allowQueryWithZeroPeers: true })
  const server = await createLibp2p({
    privateKey: await generateKeyPair(keyType),
    addresses: { listen },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), ping: ping(), dht },
  })
  onTestFinished(() => server.stop())
  return server.getMultiaddrs().map(String)
}

async function announce(bootstrap: string[]): Promise<Exchange> {
  const repo = { has: async () => true, get: async () => block.data, put: async () => {} }
  const privateKey = await generateKeyPair('Ed25519')
  const exchange = await Exchange.start({
    repo,
    privateKey,
    listen,
    announce: [],
    network: 'public',
    clock: systemClock,
    logger: silentLogger,
  })
  const config = embeddedConfig.parse({
    folder: await tempFolder(),
    bootstrap,
    routers: [],
    allow_private_addresses: true,
  })
  const network = await Network.start(config, exchange, systemClock, {
    routingLog: new RoutingLog(config, systemClock),
    logger: silentLogger,
  })
  onTestFinished(() => network.stop().then(() => exchange.stop()))
  await network.provide(CID.parse(block.cid), new AbortController().signal)
  return exchange
}

it.each(['/ipfs/kad/1.0.0', '/ipfs/lan/kad/1.0.0'])('pins what a stranger has announced on %s', async (protocol) => {
  const bootstrap = await dhtServer(protocol)
  await announce(bootstrap)
  const node = await fetching({ bootstrap, allow_private_addresses: true })
  await node.pin(pinOf(block.cid), { maySearch })
  expect(await node.blockSizes([block.cid])).toEqual([block.data.length])
})

it('asks a connected node that no router names, but only for a pin that may be searched for', async () => {
  const [node, client] = await Promise.all([fetching({}), startNode(await tempFolder())])
  const upload = rawBlock('upload')
  await client.blockPut(stream([block, upload]))
  await client.connectSwarms((await node.id()).addresses)
  node.pin(pinOf(upload.cid), { maySearch: async () => false }).catch(() => {})
  await node.pin(pinOf(block.cid), { maySearch })
  expect(await node.blockSizes([block.cid, upload.cid])).toEqual([block.data.length, undefined])
})

it('joins through the one live bootstrap peer, which has an RSA key like the public ones', async () => {
  const dead = `${(await serve(() => {})).address}/p2p/${await newId()}`
  const provider = await announce([dead, ...(await dhtServer(undefined, 'RSA'))])
  expect(provider.peers).toEqual([expect.stringMatching(/^Qm/)])
})

it('fails to announce if no bootstrap peer answers', async () => {
  const dead = `${(await serve(() => {})).address}/p2p/${await newId()}`
  await expect(announce([dead])).rejects.toThrow('cannot dial any bootstrap peer')
})

it('dials a private bootstrap peer, but not the private provider that it names', async () => {
  const bootstrap = await dhtServer()
  const provider = await announce(bootstrap)
  expect(await failureWith({ bootstrap })).toMatchObject({
    unreachable: [{ node: provider.id, reason: 'private-address' }],
  })
  expect(provider.peers).toHaveLength(1)
})

it('uses a streamed provider at once, and ends the lookup with the pin', async () => {
  const source = await startNode(await tempFolder())
  await source.blockPut(stream([block]))
  const { id, addresses } = await source.id()
  const closed = Promise.withResolvers<void>()
  const router = await serve((_, res: ServerResponse) => {
    res.on('close', closed.resolve).setHeader('content-type', 'application/x-ndjson')
    res.write(`${JSON.stringify({ ID: id, Addrs: addresses })}\n`)
  })
  const node = await fetching({ routers: [(await serve(() => {})).url, router.url], allow_private_addresses: true })
  await node.pin(pinOf(block.cid), { maySearch })
  await expect(closed.promise).resolves.toBeUndefined()
})

it('fetches a DAG over reused HTTP connections, despite lying and silent providers', async () => {
  const { root, blocks } = await dagOf(100)
  const honest = await serve(({ url }, res) =>
    res.end(blocks.find(({ cid }) => url === `/ipfs/${cid}?format=raw`)?.data),
  )
  const providers = [
    await gateway(() => {}),
    await gateway((_, res) => res.end('lie')),
    { ID: await newId(), Addrs: [`${honest.address}/http`] },
  ]
  const node = await fetching({ routers: [await routerOf(providers)], allow_private_addresses: true })
  await node.pin(pinOf(root.cid), { maySearch })
  expect(await node.blockSizes(blocks.map(({ cid }) => cid))).toEqual(blocks.map((one) => one.data.length))
  expect(honest.connections).toBeLessThan(20)
})

it('reports wrong and oversized blocks', async () => {
  const providers = await Promise.all(
    ['lie', Buffer.alloc(2 ** 21 + 1)].map((body) => gateway((_, res) => res.end(body))),
  )
  const report = JSON.stringify(
    await failureWith({ routers: [await routerOf(providers)], allow_private_addresses: true }, 2),
  )
  expect(report).toContain('does not match')
  expect(report).toContain('larger than')
})

it('calls no private address that a router names', async () => {
  const inner = await serve(() => {})
  const providers = await Promise.all(
    ['', '/ws', '/http'].map(async (end) => ({ ID: await newId(), Addrs: [inner.address + end] })),
  )
  const unreachable = providers.map(() => ({ reason: 'private-address' }))
  expect(await failureWith({ routers: [await routerOf(providers)] }, 3)).toMatchObject({ unreachable })
  expect(inner.connections).toBe(0)
})

it('follows no redirect to a private address', async () => {
  const inner = await serve(() => {})
  const router = await serve((_, res) => res.writeHead(302, { location: inner.url }).end())
  expect(await failureWith({ routers: [router.url] })).toMatchObject({ errors: [expect.stringContaining('private')] })
  expect(inner.connections).toBe(0)
})

it.each([
  ['alice', false, 'private-address'],
  ['alice', true, undefined],
  ['admin', false, undefined],
])('a private origin of %s, with allow_private_addresses %s, is refused as %s', async (account, allows, reason) => {
  const origin = await startNode(await tempFolder())
  const node = await fetching({ allow_private_addresses: allows })
  const pin = withRequesters(pinOf(block.cid, { origins: (await origin.id()).addresses }), [account], undefined)
  const report = Promise.withResolvers<SearchReport>()
  const pinned = node.pin(pin, { onSearch: report.resolve })
  expect((await report.promise).origins?.[0]?.reason).toBe(reason)
  expect(await node.swarmPeers()).toHaveLength(reason ? 0 : 1)
  // An origin that connects by itself delivers in any case.
  await origin.blockPut(stream([block]))
  await origin.connectSwarms((await node.id()).addresses)
  await pinned
})

it('joins the DHT through a node that is connected already', async () => {
  const bootstrap = await dhtServer()
  await announce(bootstrap)
  const node = await fetching({ bootstrap, allow_private_addresses: true })
  await node.connectSwarms(bootstrap)
  await expect(node.pin(pinOf(block.cid), { maySearch })).resolves.toBeUndefined()
})

it('fails with a way out if no peer can resolve a path', async () => {
  const clock = new VirtualClock()
  const node = await startNode(
    await tempFolder(),
    { network: 'fetching', routers: [], bootstrap: [], ipfs_request_timeout: '20s' },
    clock,
  )
  const root = CID.createV1(cbor.code, CID.parse(block.cid).multihash)
  const resolved = node.resolve(`/ipfs/${root}/file`)
  await Promise.all([expect(resolved).rejects.toThrow('directories within 20s. Check the path'), clock.advance(20_000)])
})
