import { execFileSync, spawnSync } from 'node:child_process'
import { cp, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { Kubo } from '@cluster/testkit'
import { it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { expectOversizedPinsToMove } from '../src/small-disk.ts'

it("a pin that does not fit on Kubo's disk moves to a peer with space and leaves no blocks behind", async ({
  skip,
}) => {
  await using stack = new AsyncDisposableStack()
  const start = async () => stack.use(await Kubo.start())
  const kubos = await Promise.all([start(), start(), start()])
  const [, small] = kubos
  const cluster = await TestCluster.create()
  const copy = join(cluster.folder, 'repository')
  await small.kill('SIGTERM')
  await cp(small.folder, copy, { recursive: true })
  const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=24m', 'tmpfs', small.folder], { encoding: 'utf8' })
  if (mounted.status === 0)
    stack.defer(async () => {
      await small.kill()
      execFileSync('umount', [small.folder])
    })
  stack.use(cluster)
  if (mounted.status !== 0) skip(`cannot mount a tmpfs: ${mounted.error?.message ?? mounted.stderr.trim()}`)
  await cp(copy, small.folder, { recursive: true })
  await small.restart()
  for (const kubo of kubos) await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await cluster.startFixed()
  await expectOversizedPinsToMove(cluster, async () => {
    const { blocks, bfree, bsize } = await statfs(small.folder)
    return (blocks - bfree) * bsize
  })
})
