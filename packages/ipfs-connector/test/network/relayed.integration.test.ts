import { once } from 'node:events'
import { rawBlock } from '@cluster/ipfs-connector/testing'
import { eventually, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { lpStream } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Exchange, type ExchangeOptions } from '../../src/embedded/exchange.ts'
import { AddressGuard } from '../../src/embedded/network/address-guard.ts'
import { Dialer } from '../../src/embedded/network/dialer.ts'
import { limitStrangers } from '../../src/embedded/strangers.ts'
import { trustAll } from '../nodes.ts'

const { signal } = new AbortController()
const BLOCK = rawBlock('relayed')
const OPEN = { hop: true, isMember: () => true, isTrusted: () => true }

async function start(options: Partial<ExchangeOptions> = {}) {
  const clock = new VirtualClock()
  const node = await Exchange.start({
    repo: { get: async () => BLOCK.data, has: async () => true, put: async () => {} },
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
  return Object.assign(node, { clock, address: node.addresses[0] ?? '' })
}

/** A node without relays of its own, and a provider that claims a private address, behind a relay without limits. */
async function behindRelay() {
  const [node, relay, provider] = await Promise.all([
    start({ network: 'fetching' }),
    start({ relay: OPEN }),
    start({ relay: OPEN, announce: ['/ip4/10.0.0.1/tcp/1'] }),
  ])
  await Promise.all([once(relay.libp2p, 'peer:identify'), provider.connect(relay.address, signal)])
  const dialer = new Dialer(node.libp2p, new AddressGuard(true), node.clock)
  const dial = (...first: string[]) =>
    dialer.dialStranger(provider.libp2p.peerId, [...first, `${relay.address}/p2p-circuit`])
  return { node, relay, provider, dial }
}

/** Records the TCP dials that a node makes from now on, and lets none of them open a socket. */
function interceptDials({ components }: Exchange): () => string[] {
  const tcp = components.transportManager.dialTransportForMultiaddr(multiaddr('/ip4/127.0.0.1/tcp/1'))
  if (tcp === undefined) throw new Error('the node has no TCP transport')
  const dial = vi.spyOn(tcp, 'dial').mockRejectedValue(new Error('intercepted'))
  return () => dial.mock.calls.map(([address]) => `${address}`.replace(/\/p2p\/.*/, ''))
}

it('fetches through a relay after another has refused, and keeps that relay connected', async () => {
  const { node, relay, provider, dial } = await behindRelay()
  const [refusing, fresh] = await Promise.all([start(), start()])
  limitStrangers(node.libp2p, { isTrusted: () => false, clock: node.clock, max: 4 })
  await dial(`${refusing.address}/p2p-circuit`)
  expect(await node.fetchForWalk(CID.parse(BLOCK.cid), true, signal, new Set([provider.id]))).toEqual({ size: 7 })
  await node.clock.advance(1)
  for (let i = 0; i < 3; i++) await node.libp2p.dial(multiaddr(fresh.address), { force: true })
  expect(node.peers).toEqual([relay.id, provider.id, fresh.id])
})

it('dials no address that a relayed stranger claims through identify', async () => {
  const { node, provider, dial } = await behindRelay()
  await dial()
  const dialed = interceptDials(node)
  await eventually(async () =>
    `${(await node.libp2p.peerStore.get(provider.libp2p.peerId)).addresses[0]?.multiaddr}`.includes('10.0.0.1'),
  )
  await node.clock.advance(60_000)
  expect(dialed()).toEqual([])
})

it('punches holes only to public addresses', async () => {
  const { node, provider, dial } = await behindRelay()
  await dial()
  const dialed = interceptDials(node)
  await eventually(() => provider.peers.includes(node.id))
  const messages = lpStream(await provider.libp2p.dialProtocol(node.libp2p.peerId, '/libp2p/dcutr'))
  const offered = ['/ip4/10.0.0.1', '/ip6/2002:7f00:1::', '/ip4/224.0.0.1', '/dns4/localhost', '/ip4/11.0.0.1']
  const fields = offered.map((host) => multiaddr(`${host}/tcp/1`).bytes).map((bytes) => [0x12, bytes.length, ...bytes])
  const [connect, sync] = [Buffer.of(0x08, 100, ...fields.flat()), Buffer.of(0x08, 0xac, 0x02)]
  await messages.write(connect)
  await messages.read()
  await messages.write(sync)
  await eventually(() => expect(dialed()).toEqual(['/ip4/11.0.0.1/tcp/1']))
})
