import { rawBlock } from '@cluster/ipfs-connector/testing'
import { eventually, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished } from 'vitest'
import { Exchange, type ExchangeOptions } from '../src/embedded/exchange.ts'
import { limitStrangers } from '../src/embedded/strangers.ts'
import { stored } from './nodes.ts'

const { signal } = new AbortController()
const cidOf = (text: string) => CID.parse(rawBlock(text).cid)

/** The clock stands still, so no want is ever resent. `lookups` has the blocks that other nodes made it look up. */
async function start(texts: readonly string[], options: Pick<ExchangeOptions, 'network' | 'peering'> = {}) {
  const blocks = new Map(texts.map((text) => [stored(rawBlock(text)).key, text]))
  const lookups: string[] = []
  const get = async (key: string) => {
    const text = blocks.get(key)
    if (text === undefined) return undefined
    lookups.push(text)
    return rawBlock(text).data
  }
  const clock = new VirtualClock()
  const node = await Exchange.start({
    repo: { get, has: async (key) => (await get(key)) !== undefined, put: async () => {} },
    privateKey: await generateKeyPair('Ed25519'),
    listen: ['/ip4/127.0.0.1/tcp/0'],
    announce: [],
    clock,
    logger: new MemoryLogger(),
    ...options,
  })
  onTestFinished(() => node.stop())
  const want = (text: string, strangers?: Set<string>) => {
    const block = node.fetchForWalk(cidOf(text), true, signal, strangers)
    block.catch(() => {})
    return block
  }
  return Object.assign(node, { address: node.addresses[0] ?? '', lookups, want, clock })
}

/** Resolves once `node` has opened a stream for its first response. */
const hasResponded = (node: Exchange) =>
  eventually(() => {
    const streams = node.libp2p.getConnections().flatMap(({ streams }) => streams)
    expect(streams.map(({ direction, protocol }) => direction + protocol)).toContain('outbound/ipfs/bitswap/1.2.0')
  })

it.each(['private', 'fetching'] as const)(
  'a %s node serves a want only once its sender is trusted',
  async (network) => {
    const [node, other] = await Promise.all([start(['secret'], { network }), start([])])
    await other.connect(node.address, signal)
    const block = other.want('secret')
    await hasResponded(node)
    expect(node.lookups).toEqual([])
    node.trust([other.id])
    expect(await block).toEqual({ size: 6 })
  },
)

it('a public node serves strangers, and a private one the nodes in `peering`', async () => {
  const reader = await start([])
  const open = await start(['open'], { network: 'public' })
  const listed = await start(['listed'], { network: 'private', peering: [reader.address] })
  for (const { address } of [open, listed]) await reader.connect(address, signal)
  expect(await Promise.all([reader.want('open'), reader.want('listed')])).toEqual([{ size: 4 }, { size: 6 }])
})

it.each(['fetching', 'public'] as const)('a %s node sends a stranger only the wants of its pin', async (network) => {
  const [node, provider] = await Promise.all([start([], { network }), start(['upload', 'pinned'])])
  const strangers = new Set<string>()
  const [upload, pinned] = [node.want('upload', new Set()), node.want('pinned', strangers)]
  await node.dialSource(provider.address, strangers, signal)
  await pinned
  expect(provider.lookups).not.toContain('upload')
  expect((await node.libp2p.peerStore.get(provider.libp2p.peerId)).tags.size).toBe(0)
  node.trust([provider.id])
  await upload
})

it('fetches from an origin that cannot be dialed but connects by itself, also a block that was wanted before', async () => {
  const [node, client] = await Promise.all([start([], { network: 'fetching' }), start(['file'])])
  const strangers = new Set<string>()
  const earlier = node.want('file')
  await expect(node.dialSource(`/ip4/127.0.0.1/udp/1/quic-v1/p2p/${client.id}`, strangers, signal)).rejects.toThrow()
  await client.connect(node.address, signal)
  await eventually(() => expect(node.hasStrangers).toBe(true))
  expect(await Promise.all([earlier, node.want('file', strangers)])).toEqual([{ size: 4 }, { size: 4 }])
})

it.each(['before', 'after'])(
  'a node that connects %s a broadcast gets that want, and then the others of its pin',
  async (when) => {
    const [node, client] = await Promise.all([start([], { network: 'fetching' }), start(['upload', 'root', 'leaf'])])
    const connect = () => client.connect(node.address, signal).then(() => eventually(() => node.hasStrangers))
    const strangers = new Set<string>()
    void node.want('upload', new Set())
    const blocks = [node.want('root', strangers), node.want('leaf', strangers)]
    if (when === 'before') await connect()
    node.broadcast(cidOf('root'), strangers)
    if (when === 'after') await connect()
    expect(await Promise.all(blocks)).toEqual([{ size: 4 }, { size: 4 }])
    expect(client.lookups).not.toContain('upload')
  },
)

it('a private node does not dial an unlisted origin', async () => {
  const [node, origin] = await Promise.all([start([], { network: 'private' }), start([])])
  await expect(node.dialSource(origin.address, new Set(), signal)).rejects.toThrow('peering')
  expect(node.peers).toEqual([])
})

it('a removed member gets no more blocks, and wants only while it hands its content over', async () => {
  const [node, removed] = await Promise.all([
    start(['secret'], { network: 'fetching' }),
    start(['last', 'later', 'own']),
  ])
  node.trust([removed.id])
  await node.connect(removed.address, signal)
  node.trust([])
  void removed.want('secret')
  await hasResponded(node)
  expect(node.lookups).toEqual([])
  await node.want('last')
  await node.clock.advance(600_000)
  void node.want('later')
  void node.want('own', new Set([removed.id]))
  await eventually(() => expect(removed.lookups).toContain('own'))
  expect(removed.lookups).not.toContain('later')
})

it('a handover continues on a new connection, for as long as blocks arrive', async () => {
  const [node, removed] = await Promise.all([start([], { network: 'fetching' }), start(['one', 'two'])])
  node.trust([removed.id])
  node.trust([])
  await removed.connect(node.address, signal)
  for (const text of ['one', 'two']) {
    await node.clock.advance(599_000)
    expect(await node.want(text)).toEqual({ size: 3 })
  }
})

it('a new stranger displaces the oldest idle one, and neither a member nor a source', async () => {
  const [node, member, source, idle, fresh] = await Promise.all([start([]), start([]), start([]), start([]), start([])])
  limitStrangers(node.libp2p, { isTrusted: (id) => id === member.id, sources: () => new Set([source.id]) }, 2)
  for (const { address } of [member, source, idle, fresh]) await node.dialSource(address, new Set(), signal)
  await eventually(() => expect(node.peers).toEqual([member.id, source.id, fresh.id]))
})
