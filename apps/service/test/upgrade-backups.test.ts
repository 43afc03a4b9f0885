import { expect, it } from 'vitest'
import { upgradedPeer } from './upgraded-peer.ts'

it.each([
  ['Kubo', {}, {}, 1],
  ['a public embedded node', { ipfs_connector: { embedded: { network: 'public' } } }, {}, 1],
  ['Kubo in a private swarm', {}, { CLUSTER_IPFSHTTP_PRIVATESWARM: 'true' }, 0],
  ['an embedded node without `network`', { ipfs_connector: { embedded: {} } }, {}, 0],
])('upgrade-check tells a stopped peer whether it will refuse backups: %s', async (_, settings, env, count) => {
  const lines = await upgradedPeer(settings).lines('backups', env)
  expect(lines).toEqual(Array(count).fill(expect.stringMatching(/^WARN.*refuse `save`.*public-backups allow/s)))
})
