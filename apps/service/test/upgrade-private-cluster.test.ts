import { expect, test } from 'vitest'
import { upgradedPeer } from './upgraded-peer.ts'

test.each([
  ['Kubo', {}, 0],
  ['a public embedded node', { ipfs_connector: { embedded: { network: 'public' } } }, 0],
  ['a private embedded node', { ipfs_connector: { embedded: {} } }, 1],
])('with %s, upgrade-check says whether new public peers need consent', async (_, settings, count) => {
  const lines = await upgradedPeer(settings, '2.0.0').lines('new peers')
  expect(lines).toEqual(Array(count).fill(expect.stringMatching(/^WARN.*admits no peer.*public-backups allow/s)))
})
