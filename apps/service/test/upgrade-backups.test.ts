import { emptyOverview } from '@cluster/interface/health'
import { expect, it } from 'vitest'
import { findingLine } from '../src/doctor/finding.ts'
import { findingFor } from '../src/upgrade/exposed-backups.ts'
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

it('upgrade-check advises to start a peer that is down, and not to accept public backups for it', () => {
  const [down, open] = [{ ...emptyOverview('a', 'attic'), error: 'no response' }, emptyOverview('b', 'kubo')]
  const [alone, both] = [[down], [down, open]].map((peers) => {
    const finding = findingFor(peers, '')
    return finding && findingLine(finding)
  })
  expect(alone).toMatch(/start attic once after the first peer is upgraded.*`save` is refused/s)
  expect(alone).not.toContain('public-backups')
  expect(both).toMatch(/node of kubo may serve.*start attic once.*public-backups allow/s)
})
