import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, it, onTestFinished } from 'vitest'
import { blocksPathOf, flatfsSyncOf, locateBlocks, repoDirIn } from '../src/block-location.ts'

const mounting = (blocks: object) => ({
  type: 'mount',
  mounts: [
    { mountpoint: '/', type: 'levelds', path: 'datastore' },
    { mountpoint: '/blocks', ...blocks },
  ],
})
const flatfs = (path: string) => mounting({ type: 'measure', child: { type: 'flatfs', path } })
const configOf = (Spec: unknown, PeerID = 'kubo') => ({ Identity: { PeerID }, Datastore: { Spec } })

it.each([
  ['the default datastore', flatfs('blocks'), 'repository'],
  ['one datastore for everything', { type: 'measure', child: { type: 'badgerds', path: 'badgerds' } }, 'repository'],
  ['an absolute path in the repository', flatfs('/no/such/repo/blocks'), 'repository'],
  ['an absolute path elsewhere', flatfs('/mnt/blocks'), 'unknown'],
  ['a path that leaves the repository', flatfs('a/../../blocks'), 'unknown'],
  ['S3', mounting({ type: 'measure', child: { type: 's3ds', bucket: 'blocks' } }), 'unknown'],
])('locates the blocks of a remote Kubo with %s', async (_, spec, expected) => {
  expect(await locateBlocks(configOf(spec), '/no/such/repo')).toBe(expected)
})

it('uses a local directory only if it has the blocks of the same Kubo', async () => {
  const repo = await mkdtemp(join(tmpdir(), 'kubo-repo-'))
  onTestFinished(() => rm(repo, { recursive: true }))
  const folder = join(repo, 'blocks')
  await writeFile(join(repo, 'config'), JSON.stringify(configOf(undefined)))
  await mkdir(folder)
  expect(await locateBlocks(configOf(flatfs('blocks')), repo), 'the mount is not visible').toBe('unknown')
  await writeFile(join(folder, 'SHARDING'), '')
  expect(await locateBlocks(configOf(flatfs('blocks')), repo)).toEqual({ folder, repo })
  expect(await locateBlocks(configOf(flatfs('blocks'), 'another'), repo)).toBe('repository')
  expect(await locateBlocks(undefined, repo)).toBe('repository')
  expect(await locateBlocks(configOf(flatfs('blocks')), '/no/such/repo', repo), '--repo-dir').toEqual({ folder, repo })
})

it.each([
  ['', ['daemon', '--repo-dir', '/no/such/repo'], 'unknown'],
  ['', ['daemon', '--repo-dir=.'], 'unknown'],
  ['/no/such/repo', ['--repo-dir=/no/such/other', 'daemon'], 'unknown'],
  ['/no/such/repo', ['--repo-dir=/no/such/repo/', 'daemon'], 'repository'],
  ['/no/such/repo', ['daemon', '--repo-dir='], 'repository'],
])('with IPFS_PATH=%s and %j, the disk of a remote Kubo is: %s', async (ipfsPath, args, expected) => {
  expect(await locateBlocks(configOf(flatfs('blocks')), ipfsPath, repoDirIn(['ipfs', ...args]))).toBe(expected)
})

it('accepts any JSON as a datastore spec', async () => {
  const { spec } = fc.letrec((tie) => ({
    spec: fc.oneof(
      fc.jsonValue(),
      fc.record({ child: tie('spec') }),
      fc.jsonValue().map((json) => mounting(Object(json))),
    ),
  }))
  await fc.assert(fc.property(spec, (json) => ['string', 'undefined'].includes(typeof blocksPathOf(json))))
})

it.each([
  [false, mounting({ type: 'flatfs', path: 'blocks', sync: false })],
  [false, mounting({ type: 'measure', child: { type: 'flatfs', path: 'blocks', sync: false } })],
  [true, mounting({ type: 'flatfs', path: 'blocks', sync: true })],
  [undefined, { type: 'measure', child: { type: 'badgerds', path: 'badgerds', syncWrites: false } }],
  [undefined, undefined],
])('only flatfs has the setting sync: %s for %j', (expected, spec) => {
  expect(flatfsSyncOf(configOf(spec))).toBe(expected)
})
