import { expect, it } from 'vitest'
import { siteNamesFinding } from '../src/upgrade/site-names.ts'
import { upgradedPeer } from './upgraded-peer.ts'

const OTHERS = [
  '12D3KooWGQmdpzHXCqLno4mMxWXKNFQHASBeF99gTm2JR8Vu5Bdc',
  '12D3KooWKRyzVWW6ChFjQjK4miCty85Niy49tpPV95XdKu1BcvMA',
]
const gateway = { 'api.gateway': { serve: 'published' } }

it.each([
  ['three peers', gateway, 2, 1],
  ['two peers', gateway, 1, 0],
  ['no gateway', {}, 2, 0],
  ['two crdt peers', { ...gateway, consensus: { crdt: {} } }, 1, 1],
])('upgrade-check says that a restarted gateway waits: with %s', async (_, settings, others, count) => {
  const { write, lines } = upgradedPeer(settings, '2.0.0')
  const addresses = OTHERS.slice(0, others).flatMap((id) =>
    [1, 2].map((port) => `/ip4/127.0.0.1/tcp/${port}/p2p/${id}\n`),
  )
  write('peerstore', addresses.join(''))
  expect(await lines('gateway')).toHaveLength(count)
})

it('upgrade-check names the sites whose name is one of several addresses', () => {
  const blog = { subdomain: 'blog', account: 'admin', name: 'blog' }
  const shop = { subdomain: 'shop', account: 'admin', name: 'shop' }
  expect(siteNamesFinding([blog, shop])).toBeUndefined()
  expect(siteNamesFinding([blog, shop, { host: 'example.org', account: 'admin', name: 'blog' }])?.text).toMatch(
    /: blog$/,
  )
})
