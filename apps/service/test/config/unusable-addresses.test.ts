import { expect, it } from 'vitest'
import { readConfig } from '../../src/config/load.ts'
import { unusableAddressWarnings } from '../../src/config/unusable-addresses.ts'
import { goReleases } from './go-releases.ts'
import { changed } from './golden-file.ts'

it.each(goReleases())('does not warn about the addresses that Go %s wrote', (_release, file) => {
  expect(unusableAddressWarnings(readConfig(file, 'service.json', '/conf', {}).config)).toEqual([])
})

it('names each address that cannot be used, with its setting', () => {
  const quic = '/ip4/192.0.2.1/udp/9096/quic-v1'
  const peer = `${quic}/p2p/12D3KooWMRpsLz2Fo9tK9u4EQhqgksvT7ohkAjogSNBKNpDq7uCX`
  const file = changed({
    'cluster.listen_multiaddress': ['/ip4/0.0.0.0/tcp/9096', '/ip4/0.0.0.0/tcp/9097/ws', '/ip4/0.0.0.0/tcp/443/wss'],
    'cluster.announce_multiaddress': ['/dns4/peer.example/tcp/443/wss', quic],
    'cluster.peer_addresses': [peer],
  })
  expect(readConfig(file, 'service.json', '/conf', {}).warnings.map(({ text }) => text)).toEqual([
    'cluster.listen_multiaddress: cannot use /ip4/0.0.0.0/tcp/443/wss: a peer has no TLS certificate',
    `cluster.announce_multiaddress: cannot use ${quic}: only TCP and WebSocket are supported`,
    `cluster.peer_addresses: cannot use ${peer}: only TCP and WebSocket are supported`,
  ])
})

it.each(['/ip4/127.0.0.1/tcp/9096', '/dnsaddr/peers.example', '/unix/run/peer.sock'])(
  'skips the peer address %s with one warning',
  (address) => {
    const good = '/ip4/127.0.0.1/tcp/9096/p2p/12D3KooWMRpsLz2Fo9tK9u4EQhqgksvT7ohkAjogSNBKNpDq7uCX'
    const { config, warnings } = readConfig(
      changed({ 'cluster.peer_addresses': [address, good] }),
      'service.json',
      '/conf',
      {},
    )
    expect(config.cluster.peer_addresses).toEqual([good])
    expect(warnings).toMatchObject([{ text: expect.stringContaining(`cluster.peer_addresses: skipping ${address}`) }])
  },
)
