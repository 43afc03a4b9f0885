import { expect, it } from 'vitest'
import { upgradedPeer } from './upgraded-peer.ts'

const disk = { metric_ttl: '30s', metric_type: 'freespace' }

it.each([
  ['Kubo', { 'informer.disk': disk }, 1],
  ['Kubo and the setting', { 'informer.disk': { ...disk, gc_when_full: false } }, 0],
  ['an embedded node', { 'informer.disk': disk, ipfs_connector: { embedded: {} } }, 0],
])('upgrade-check says that a full peer stops collecting garbage: with %s', async (_, settings, count) => {
  expect(await upgradedPeer(settings, '1.3.0').lines('garbage')).toHaveLength(count)
})
