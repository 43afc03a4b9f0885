import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { loadConfig } from '../src/config/load.ts'
import { warn } from '../src/doctor/finding.ts'
import { changeFindings } from '../src/upgrade/changes.ts'
import { upgradedPeer } from './upgraded-peer.ts'

it.each([
  ['of the first release', ['FAIL', 'WARN']],
  ['1.3.0', ['FAIL', 'WARN']],
  ['2.0.0', []],
  ['10.0.0', []],
])('runs every check of release 2.0.0 only for earlier data, even if one throws: %s', async (version, levels) => {
  const { folder } = upgradedPeer({}, version)
  const loaded = await loadConfig({ folder, env: {}, logger: new MemoryLogger() })
  const findings = changeFindings({ ...loaded, folder, self: undefined, env: {} }, [
    { release: '2.0.0', check: () => Promise.reject(new Error('unreadable')) },
    { release: '2.0.0', check: () => warn('subject', 'text', 'fix') },
  ])
  expect(await Array.fromAsync(findings, ({ level }) => level)).toEqual(levels)
})

it.each([
  ['1.3.0', [expect.stringMatching(/^WARN.*before 2\.0\.0.*#from-an-older-release/s)]],
  ['2.0.0', []],
])('says whether the data of %s skips the changes of 2.0.0', async (version, expected) => {
  expect(await upgradedPeer({}, version).lines('upgrade')).toEqual(expected)
})

it('an embedded node that would not start fails the check', async () => {
  const { folder, write, lines } = upgradedPeer({ ipfs_connector: { embedded: {} } }, '1.1.0')
  for (const name of ['ipfs/key', 'ipfs/repo/CURRENT']) write(name, '')
  expect(await lines('IPFS')).toEqual([])
  rmSync(join(folder, 'ipfs'), { recursive: true })
  expect(await lines('IPFS')).toEqual([expect.stringMatching(/^FAIL.*CLUSTER_EMBEDDED_REPLACES=any/)])
  expect(await lines('IPFS', { CLUSTER_EMBEDDED_REPLACES: 'any' })).toEqual([])
})
