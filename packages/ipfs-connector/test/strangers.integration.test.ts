import { rawBlock } from '@cluster/ipfs-connector/testing'
import { eventually, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished } from 'vitest'
import { Exchange, type ExchangeOptions } from '../src/embedded/exchange.ts'
import { limitStrangers, STRANGER_CONNECTIONS_MAX } from '../src/embedded/strangers.ts'
import { stored, trustAll } from './nodes.ts'

const { signal } = new AbortController()
const cidOf = (text: string) => CID.parse(rawBlock(text).cid)

/** The clock stands still, so no want is ever resent. `lookups` has the blocks that other nodes made it look up. */
async function start(texts: readonly string[], options: Partial<ExchangeOptions> = {}) {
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
    network: 'public',
    ...options,
  })
  if (options.network === undefined) trustAll(node)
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

it('a public node serves no stranger until it may', async () => {
  let isAllowed = false
  const node = await start(['early', 'late'], { network: 'public', mayServeStrangers: () => isAllowed })
  const stranger = await start([])
  await stranger.connect(node.address, signal)
  stranger.want('early')
  await hasResponded(node)
  expect(node.lookups).toEqual([])
  isAllowed = true
  expect(await stranger.want('late')).toEqual({ size: 4 })
})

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

it('a new stranger displaces the one that has been idle longest, and never a member', async () => {
  const node = await start([])
  const [member, busy, idle, fresh, last] = await Promise.all([start([]), start([]), start([]), start([]), start([])])
  const markBusy = limitStrangers(node.libp2p, { isTrusted: (id) => id === member.id, clock: node.clock, max: 2 })
  const dial = async ({ address }: { address: string }, afterMs: number) => {
    await node.clock.advance(afterMs)
    await node.dialSource(address, new Set(), signal)
  }
  markBusy(busy.id)
  for (const other of [member, busy, idle]) await dial(other, 1_000)
  await dial(fresh, 60_000)
  await eventually(() => expect(node.peers).toEqual([member.id, busy.id, fresh.id]))
  await dial(last, 1_000)
  await eventually(() => expect(node.peers).toEqual([member.id, fresh.id, last.id]))
})

it('a reader, a provider and a node that was just asked outlast newer connections that carry no blocks', async () => {
  const node = await start(['served'], { network: 'public' })
  const [reader, provider, asked, asking, crowd] = await Promise.all([
    start([]),
    start(['fetched']),
    start([]),
    start([]),
    start([]),
  ])
  const strangers = new Set<string>()
  await node.dialSource(provider.address, strangers, signal)
  await node.clock.advance(60_000)
  await node.want('fetched', strangers)
  await node.dialSource(asked.address, new Set(), signal)
  for (const other of [reader, asking]) await other.connect(node.address, signal)
  await Promise.all([reader, asking].map((other) => other.release(node.id)))
  void asking.want('absent')
  await reader.want('served')
  const [kept, closed] = [[provider, asked, reader], [asking]].map((nodes) =>
    nodes.flatMap(({ libp2p }) => node.libp2p.getConnections(libp2p.peerId)),
  )
  await node.clock.advance(1_000)
  for (let i = 0; i < STRANGER_CONNECTIONS_MAX; i++)
    await node.libp2p.dial(crowd.libp2p.getMultiaddrs(), { force: true })
  expect(kept?.map(({ status }) => status)).toEqual(['open', 'open', 'open'])
  expect(closed?.map(({ status }) => status)).toEqual(['aborted'])
})
