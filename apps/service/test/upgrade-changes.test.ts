import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { loadConfig } from '../src/config/load.ts'
import { warn } from '../src/doctor/finding.ts'
import { changeFindings } from '../src/upgrade/changes.ts'
import { ephemeralKindOf } from '../src/upgrade/ephemeral.ts'
import { upgradedPeer } from './upgraded-peer.ts'

const peerOf: typeof upgradedPeer = (settings, version = '1.1.0') => upgradedPeer(settings, version)

it.each([
  ['1.3.0', ['FAIL', 'WARN']],
  ['2.0.0', []],
])('runs every check of release 2.0.0 only for earlier data, even if one throws: %s', async (version, levels) => {
  const { folder } = upgradedPeer({}, version)
  const loaded = await loadConfig({ folder, env: {}, logger: new MemoryLogger() })
  const findings = changeFindings({ ...loaded, folder, self: undefined, env: {} }, [
    { release: '2.0.0', check: () => Promise.reject(new Error('unreadable')) },
    { release: '2.0.0', check: () => warn('subject', 'text', 'fix') },
  ])
  expect(await Array.fromAsync(findings, ({ level }) => level)).toEqual(levels)
})

describe('a peer that its tags kept free of pins', () => {
  const gateway = { 'informer.tags.tags': { role: 'gateway' } }

  it('is told to remove its tags, where it has set them', async () => {
    expect(await peerOf(gateway).lines('tags')).toEqual([expect.stringMatching(/^WARN.*informer.tags.tags to \{\}/)])
    expect(await peerOf({}).lines('tags', { CLUSTER_TAGS_TAGS: 'role:gateway' })).toEqual([
      expect.stringContaining("CLUSTER_TAGS_TAGS='{}'"),
    ])
    expect(await peerOf(gateway).lines('tags', { CLUSTER_TAGS_TAGS: '{}' })).toEqual([])
  })

  it.each([
    ['of the first release', 1],
    ['1.0.0', 1],
    ['1.2.0', 0],
    ['1.10.0', 0],
  ])('after version %s gets %d warnings', async (version, count) => {
    expect(await peerOf(gateway, version).lines('tags')).toHaveLength(count)
  })

  it.each([
    ['has a group', { 'informer.tags.tags': { role: 'gateway', group: 'a' } }],
    ['has no tags', { 'informer.tags.tags': {} }],
    ['is allocated by another tag', { ...gateway, 'allocator.balanced.allocate_by': ['tag:role', 'freespace'] }],
    ['lacks another tag too', { ...gateway, 'allocator.balanced.allocate_by': ['tag:group', 'tag:rack'] }],
  ])('is not one that %s', async (_, settings) => {
    expect(await peerOf(settings).lines('tags')).toEqual([])
  })
})

describe('an embedded node', () => {
  const ANY = { CLUSTER_EMBEDDED_REPLACES: 'any' }

  /** The peer first started at second 1,000. */
  function embedded(startedAt: number, createdAt: number) {
    const peer = peerOf({ ipfs_connector: { embedded: {} } })
    peer.write('cluster.lock', '', startedAt)
    for (const name of ['ipfs/key', 'ipfs/repo/CURRENT']) peer.write(name, '', createdAt)
    return peer
  }

  it('whose directory was empty at the last restart is told to declare it ephemeral', async () => {
    const { lines } = embedded(2_000, 2_001)
    expect(await lines('IPFS')).toEqual([expect.stringMatching(/^WARN.*was empty.*CLUSTER_EMBEDDED_REPLACES=any/)])
    expect(await lines('IPFS', ANY)).toEqual([])
  })

  it.each([999, 2_000])('that has kept its repository is not mentioned, with a start at %d', async (startedAt) => {
    expect(await embedded(startedAt, 1_001).lines('IPFS')).toEqual([])
  })

  it('that would not start fails the check', async () => {
    const { folder, lines } = embedded(999, 1_001)
    rmSync(join(folder, 'ipfs'), { recursive: true })
    expect(await lines('IPFS')).toEqual([expect.stringMatching(/^FAIL.*CLUSTER_EMBEDDED_REPLACES=any/)])
    expect(await lines('IPFS', ANY)).toEqual([])
  })

  const mountinfo = [
    '1 0 0:50 / / rw - overlay overlay rw',
    '2 1 8:16 / /data rw shared:1 - ext4 /dev/sdb rw',
    '3 2 8:1 /var/lib/kubelet/pods/p/volumes/kubernetes.io~empty-dir/blocks /data/ipfs rw - ext4 /dev/sda1 rw',
    '4 2 0:51 / /data/in\\040memory rw - tmpfs tmpfs rw',
    '5 2 0:52 / /data/hidden rw - tmpfs tmpfs rw',
    '6 5 8:32 / /data/hidden rw - xfs /dev/sdc rw',
  ].join('\n')

  it.each([
    ['/ipfs', 'overlay'],
    ['/data/ipfs', 'emptyDir'],
    ['/data/in memory/ipfs', 'tmpfs'],
    ['/data/ipfs2', undefined],
    ['/data/hidden', undefined],
  ])('in %s has the ephemeral storage %s', (path, kind) => {
    expect(ephemeralKindOf(path, mountinfo)).toBe(kind)
  })
})

describe('the exit code of --wait', () => {
  const [B, C] = [
    '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA',
    'QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N',
  ]
  const crdt = (trusted = '*') => ({ consensus: { crdt: { cluster_name: 'test', trusted_peers: [trusted] } } })

  it.each([
    ['two crdt peers', crdt(), [B, B], 1],
    ['two trusted crdt peers and a stranger', crdt(B), [B, C], 1],
    ['one crdt peer', crdt(), [], 0],
    ['three crdt peers', crdt(), [B, C], 0],
    ['a follower', { ...crdt(), 'cluster.follower_mode': true }, [B], 0],
    ['a factor of 1', { ...crdt(), 'cluster.replication_factor_min': 1, 'cluster.replication_factor_max': 2 }, [B], 0],
    ['two raft peers', {}, [B], 0],
  ])('is named only if it changes: %s', async (_, settings, others, count) => {
    const { write, lines } = peerOf(settings)
    write('peerstore', others.map((peer, i) => `/ip4/127.0.0.1/tcp/${9_000 + i}/p2p/${peer}\n`).join(''))
    expect(await lines('replication')).toHaveLength(count)
  })
})
