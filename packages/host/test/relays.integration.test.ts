import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { eventually } from '@cluster/testkit'
import { peerIdFromString } from '@libp2p/peer-id'
import { byteStream } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { RelayOptions } from '../src/index.ts'
import { startPeer, type TestPeer } from './hosts.ts'

const OPEN: RelayOptions = { hop: true, isMember: () => true, isTrusted: () => true }
const SINK = '/test/sink'

/** A relay, and two peers that are connected to it and know no address of each other. */
async function triangle(rules: Partial<RelayOptions> = {}, listen: readonly string[] = []) {
  const stack = new AsyncDisposableStack()
  const relay = stack.use(await startPeer({}, { relay: { ...OPEN, ...rules } }))
  const hidden = async () => {
    const peer = stack.use(await startPeer({ listen }, { relay: OPEN }))
    await Promise.all([once(peer.host, 'peer:identify'), peer.host.dial(relay.host.getMultiaddrs())])
    return peer
  }
  return { relay, a: await hidden(), b: await hidden(), [Symbol.asyncDispose]: () => stack.disposeAsync() }
}

const connectionsOf = (from: TestPeer, to: TestPeer) => from.host.getConnections(peerIdFromString(to.id))

describe('a relay', () => {
  it("carries more between members than libp2p's default limit", async () => {
    await using peers = await triangle()
    const { a, b } = peers
    const sent = randomBytes(2_000_000)
    const received = Promise.withResolvers<Uint8Array>()
    await b.host.handle(SINK, async (stream) => {
      received.resolve((await byteStream(stream).read({ bytes: sent.length })).subarray())
    })
    expect(await a.relays?.dial(b.id)).toMatchObject({ direct: false, limits: undefined })
    await byteStream(await a.connections.openStream(b.id, SINK)).write(sent)
    expect(sent.equals(await received.promise)).toBe(true)
    expect(b.addresses()).toEqual([])
  })

  it('serves neither a stranger nor a circuit to one', async () => {
    let stranger = ''
    await using peers = await triangle({ isMember: (peer) => peer !== stranger })
    const { a, b } = peers
    stranger = b.id
    expect([await a.relays?.dial(b.id), await b.relays?.dial(a.id)]).toEqual([undefined, undefined])
    stranger = ''
    expect(await b.relays?.dial(a.id)).toBeDefined()
  })

  it('needs a trusted member at one end', async () => {
    let trusted = ''
    await using peers = await triangle({ isTrusted: (peer) => peer === trusted })
    const { a, b } = peers
    expect(await a.relays?.dial(b.id)).toBeUndefined()
    trusted = b.id
    expect(await a.relays?.dial(b.id)).toBeDefined()
  })

  it('is off without enable_relay_hop', async () => {
    await using peers = await triangle({ hop: false })
    expect(await peers.a.relays?.dial(peers.b.id)).toBeUndefined()
  })

  it('is recorded as needed once dials have failed, and not for a member that only dials out', async () => {
    await using peers = await triangle()
    const { relay, a, b } = peers
    const changed = new Promise<void>((resolve) => a.relays?.onChange(resolve))
    await a.relays?.dial(b.id)
    await changed
    expect([a.relays?.status.relayed, a.relays?.undialed]).toEqual([[b.id], [b.id]])
    expect([relay.relays?.status.relayed, relay.relays?.undialed]).toEqual([[], [a.id, b.id]])
  })

  it('is recorded as needed without waiting for every dial to time out', async () => {
    await using peers = await triangle()
    const { a, b } = peers
    let dials = 0
    const silent = Array.from({ length: 4 }, () => createServer(() => dials++).listen(0, '127.0.0.1'))
    for (const server of silent) onTestFinished(() => void server.close())
    await Promise.all(silent.map((server) => once(server, 'listening')))
    const ports = silent.map((server) => (server.address() as AddressInfo).port) // a listening TCP server has an AddressInfo
    await a.book.learn(ports.map((port) => `/ip4/127.0.0.1/tcp/${port}/p2p/${b.id}`))
    await Promise.all([new Promise<void>((resolve) => a.relays?.onChange(resolve)), a.relays?.dial(b.id)])
    expect(dials).toBeLessThan(silent.length)
  })

  it('gives way to a direct connection as soon as one is possible, and is not recorded as needed', async () => {
    await using peers = await triangle({}, ['/ip4/127.0.0.1/tcp/0'])
    const { relay, a, b } = peers
    await a.book.learn(b.addresses())
    await a.host.dial(multiaddr(`${relay.addresses()[0]}/p2p-circuit/p2p/${b.id}`))
    expect(a.relays?.status.relayed).toEqual([])
    await eventually(() => expect(connectionsOf(a, b).some(({ direct }) => direct)).toBe(true))
    expect((await a.connections.connect(b.id)).direct).toBe(true)
    expect(a.relays?.wasRelayed(b.id)).toBe(false)
  })
})
