import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it } from 'vitest'
import { announceFilter } from '../src/announced.ts'
import { startPeer } from './hosts.ts'

it('a host does not dial its own address, whichever peer id it is given', async () => {
  await using peer = await startPeer()
  await using other = await startPeer()
  const [address = ''] = peer.addresses()
  const dialled = peer.host.dial(multiaddr(address.replace(peer.id, other.id)))
  await expect(dialled).rejects.toMatchObject({ name: 'DialDeniedError' })
})

describe('announced addresses', () => {
  it('omit excluded addresses and networks', () => {
    const shown = announceFilter(['/ip4/10.0.0.0/ipcidr/8', '/ip6/fd00::/ipcidr/8', '/ip4/192.0.2.1/tcp/9096'])
    const peer = '/p2p/12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
    const kept = ['/ip4/192.0.2.1/tcp/9097', '/ip4/11.0.0.1/tcp/9096', '/ip6/3fff::1/tcp/9096', '/dns4/a.example/tcp/1']
    const hidden = ['/ip4/10.1.2.3/tcp/9096', '/ip6/fd12::1/tcp/9096', '/ip4/192.0.2.1/tcp/9096']
    const all = [...kept, ...hidden].map((address) => multiaddr(address + peer))
    expect(announceFilter([])(all)).toEqual(all)
    expect(shown(all).map(String)).toEqual(kept.map((address) => address + peer))
  })

  it('are filtered on a running host', async () => {
    await using peer = await startPeer({ noAnnounce: ['/ip4/127.0.0.0/ipcidr/8'] })
    expect(peer.addresses()).toEqual([])
  })
})
