import { expect, it } from 'vitest'
import { withoutLoopback, withPeerId, withPortMapping } from '../src/index.ts'

const P1 = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
const P2 = '12D3KooWFBFCDQzAkQSwPZLV883pKdsmb6urQ3sMjfJHUxn5GCVv'

it('an announced address always ends in the id of the announcing peer', () => {
  const plain = '/ip4/10.0.0.1/tcp/9096'
  expect(withPeerId(plain, P1)).toBe(`${plain}/p2p/${P1}`)
  expect(withPeerId(`${plain}/p2p/${P1}`, P1)).toBe(`${plain}/p2p/${P1}`)
  // The id is appended even if the address already contains another peer's id. The first case below is a relay address,
  // and the second is an attempt to impersonate the other peer.
  expect(withPeerId(`${plain}/p2p/${P2}/p2p-circuit`, P1)).toBe(`${plain}/p2p/${P2}/p2p-circuit/p2p/${P1}`)
  expect(withPeerId(`${plain}/p2p/${P2}`, P1)).toBe(`${plain}/p2p/${P2}/p2p/${P1}`)
})

it('drops loopback addresses unless a peer has no others', () => {
  const [local, public4, public6] = ['/ip4/127.0.0.1/tcp/9096', '/ip4/192.0.2.1/tcp/9096', '/ip6/3fff::1/tcp/9096']
  expect(withoutLoopback([local, public4, '/ip6/::1/tcp/9096', public6])).toEqual([public4, public6])
  expect(withoutLoopback([local])).toEqual([local])
})

it('guesses a port mapping if a peer is observed at an IP that it does not announce', () => {
  const announced = [`/ip4/127.0.0.1/tcp/9096/p2p/${P1}`, `/ip4/172.17.0.2/tcp/9096/p2p/${P1}`]
  expect(withPortMapping(announced, ['/ip4/192.0.2.1/tcp/54321'])).toEqual([`/ip4/192.0.2.1/tcp/9096/p2p/${P1}`])
  expect(withPortMapping(announced, ['/ip4/172.17.0.2/tcp/54321', '/ip4/127.0.0.1/tcp/54321'])).toEqual([])
})
