import { expect, it } from 'vitest'
import { withoutLoopback, withPeerId, withPortMapping } from '../src/index.ts'

const P1 = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
const P2 = '12D3KooWFBFCDQzAkQSwPZLV883pKdsmb6urQ3sMjfJHUxn5GCVv'

it('an address that a peer says it has leads to that peer, whatever else it names', () => {
  const plain = '/ip4/10.0.0.1/tcp/9096'
  expect(withPeerId(plain, P1)).toBe(`${plain}/p2p/${P1}`)
  expect(withPeerId(`${plain}/p2p/${P1}`, P1)).toBe(`${plain}/p2p/${P1}`)
  // Through a relay; and by one who would be taken for another.
  expect(withPeerId(`${plain}/p2p/${P2}/p2p-circuit`, P1)).toBe(`${plain}/p2p/${P2}/p2p-circuit/p2p/${P1}`)
  expect(withPeerId(`${plain}/p2p/${P2}`, P1)).toBe(`${plain}/p2p/${P2}/p2p/${P1}`)
})

it('the loopback of another machine leads nowhere, unless a peer has no other address', () => {
  const [local, public4, public6] = ['/ip4/127.0.0.1/tcp/9096', '/ip4/192.0.2.1/tcp/9096', '/ip6/3fff::1/tcp/9096']
  expect(withoutLoopback([local, public4, '/ip6/::1/tcp/9096', public6])).toEqual([public4, public6])
  expect(withoutLoopback([local])).toEqual([local])
})

it('a peer that names no address of the machine it is seen at may be behind a port mapping there', () => {
  const told = [`/ip4/127.0.0.1/tcp/9096/p2p/${P1}`, `/ip4/172.17.0.2/tcp/9096/p2p/${P1}`]
  expect(withPortMapping(told, ['/ip4/192.0.2.1/tcp/54321'])).toEqual([`/ip4/192.0.2.1/tcp/9096/p2p/${P1}`])
  expect(withPortMapping(told, ['/ip4/172.17.0.2/tcp/54321', '/ip4/127.0.0.1/tcp/54321'])).toEqual([])
})
