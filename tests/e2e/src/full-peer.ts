import { execFileSync, spawnSync } from 'node:child_process'
import { appendFile, mkdir, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, type TestContext } from 'vitest'
import { within } from './checks.ts'
import type { TestCluster } from './cluster.ts'
import { getJson, MB, noiseFile, statusOf } from './small-disk.ts'

const FILES = 6

/** Mounts a 24 MB file system, or skips the test. `release` must end the process that uses it. */
export async function mountSmallDisk(
  folder: string,
  release: () => Promise<unknown>,
  { skip }: Pick<TestContext, 'skip'>,
): Promise<AsyncDisposable> {
  await mkdir(folder, { recursive: true })
  const { status, error, stderr } = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=24m', 'tmpfs', folder])
  if (status !== 0) skip(`cannot mount a tmpfs: ${error?.message ?? String(stderr).trim()}`)
  return {
    async [Symbol.asyncDispose]() {
      await release()
      execFileSync('umount', [folder])
    },
  }
}

/** Starts two peers, and fills the small disk of the second. Expects a rebalance to move pins from it to the first. */
export async function expectRebalanceToRelieve(cluster: TestCluster, disk: string): Promise<void> {
  const { peers } = cluster
  const [empty, small] = peers
  if (empty === undefined || small === undefined) throw new RangeError('two peers')
  for (const peer of peers) await peer.configure({ 'informer.disk.metric_ttl': '2s' })
  await small.configure({ 'informer.disk.reserve_bytes': 4 * MB })
  await cluster.startFixed()
  const expectWithSpace = async (count: number) => {
    for (const peer of peers) expect(await getJson(peer, '/monitor/metrics/freespace')).toHaveLength(count)
  }
  await within(20_000, peers, () => expectWithSpace(2))
  const files = await Promise.all(Array.from({ length: FILES }, (_, i) => noiseFile(cluster, `file ${i}`, 2 * MB)))
  const onSmall = ['--rmin', '1', '--rmax', '1', '--allocations', small.id]
  const cids = await Promise.all(files.map(async (file) => (await small.ctlOk('add', '-Q', ...onSmall, file)).trim()))
  // The peer may release a ballast, so the disk is filled at each look.
  await within(40_000, peers, async () => {
    const { bavail, bsize } = await statfs(disk)
    await appendFile(join(disk, 'other data'), Buffer.alloc(Math.max(0, bavail * bsize - 3 * MB)))
    await expectWithSpace(1)
    expect(await empty.ctlOk('rebalance', '--dry-run')).toContain(`${small.id} | ${FILES} pins -> 0 | 12 MB -> 0 B`)
  })
  await empty.ctlOk('moves', 'pause')
  const rebalance = empty.startCtl('rebalance')
  await within(10_000, peers, async () => expect(rebalance.stderr).toContain('moves resume'))
  expect(await small.ctlOk('moves')).toContain(`Waiting: ${FILES} pins (12 MB)`)
  await small.ctlOk('moves', 'resume')
  expect(await rebalance.ended).toMatchObject({ code: 0 })
  for (const cid of cids)
    expect(await statusOf(empty, cid)).toMatchObject({
      allocations: [empty.id],
      peer_map: { [empty.id]: { status: 'pinned' } },
    })
}
