import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it } from 'vitest'
import { isDialable, listenObstacle } from '../src/addresses.ts'
import { startPeer } from './hosts.ts'

const TCP = '/ip4/127.0.0.1/tcp/0'
const WS = `${TCP}/ws`

describe('WebSockets', () => {
  it.each([[[WS]], [[TCP, WS]]])('carry the private network to a peer that listens on %j', async (listen) => {
    await using server = await startPeer({ listen })
    await using client = await startPeer()
    const address = multiaddr(server.addresses().find((one) => one.includes('/ws/')))
    await expect(client.host.services.ping.ping(address)).resolves.toBeTypeOf('number')
    await using stranger = await startPeer({ secret: new Uint8Array(32) })
    await expect(stranger.host.dial(address)).rejects.toMatchObject({ code: 'SECRET_MISMATCH' })
  })

  it('do not stop a peer that can listen on TCP, and the log names the address', async () => {
    await using other = await startPeer()
    const taken = `${other.addresses()[0]?.replace(/\/p2p\/.*/, '')}/ws`
    await using peer = await startPeer({ listen: [TCP, taken, `${TCP}/wss`] })
    expect(peer.addresses()).toHaveLength(1)
    expect(JSON.stringify(peer.logger)).toContain(`cannot listen on ${taken}: EADDRINUSE`)
  })

  it('explain a failed handshake', async () => {
    await using other = await startPeer()
    await using peer = await startPeer()
    const address = multiaddr(other.addresses()[0]?.replace('/p2p/', '/tls/ws/p2p/'))
    await expect(peer.host.dial(address)).rejects.toThrow(/WebSocket handshake failed|Could not connect to wss:/)
  })
})

it.each([
  ['/dns4/a.example/tcp/443/wss', true, 'certificate'],
  ['/ip4/10.0.0.1/tcp/443/tls/sni/a.example/ws', true, 'certificate'],
  ['/ip4/10.0.0.1/tcp/9096/ws', true, 'port'],
  ['/ip6/::/tcp/9096/ws', true, undefined],
  ['/ip4/10.0.0.1/tcp/1/p2p/R/p2p-circuit/p2p/P', true, 'transport'],
  ['/ip4/10.0.0.1/udp/9096/quic-v1/webtransport', false, 'transport'],
])('%s: dialable %s, obstacle to listening %s', (address, dialable, obstacle) => {
  expect([isDialable(address), listenObstacle(address, ['/ip4/0.0.0.0/tcp/9096'])]).toEqual([dialable, obstacle])
})
