import { execFileSync, spawnSync } from 'node:child_process'
import { cp, mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Kubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { pin } from '../src/pins.ts'
import { getJson, MB, noiseFile, statusOf } from '../src/small-disk.ts'

it.for(['Kubo', 'the embedded node'])(
  'a peer is replaced while the disk of %s is read-only, serves reads, and then gets pins again',
  async (kind, { skip }) => {
    await using stack = new AsyncDisposableStack()
    const kubo = kind === 'Kubo' ? stack.use(await Kubo.start()) : undefined
    const cluster = stack.use(await TestCluster.create())
    const source = await cluster.addPeer()
    const broken = await cluster.addPeer(kubo && { ipfs: { kubo: kubo.api } })
    const spare = await cluster.addPeer()
    const { peers } = cluster
    for (const peer of peers) await peer.configure({ 'cluster.monitor_ping_interval': '1s' })

    const disk = kubo ? join(kubo.folder, 'blocks') : join(broken.setup.folder, 'ipfs', 'repo')
    const copy = join(cluster.folder, 'copy')
    await mkdir(disk, { recursive: true })
    await cp(disk, copy, { recursive: true })
    const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=48m', 'tmpfs', disk], { encoding: 'utf8' })
    if (mounted.status !== 0) skip(`cannot mount a tmpfs: ${mounted.error?.message ?? mounted.stderr.trim()}`)
    stack.defer(() => void execFileSync('umount', ['--lazy', '--recursive', disk]))
    await cp(copy, disk, { recursive: true })
    await cluster.startFixed()

    const store = async (name: string, bytes: number) =>
      (await source.ctlOk('add', '-Q', '--local', '--no-pin', await noiseFile(cluster, name, bytes))).trim()
    const on = (...wanted: Peer[]) => `?replication=${wanted.length}&user-allocations=${wanted.map(({ id }) => id)}`
    const pinnedOn = (cid: string, ...holders: Peer[]) =>
      within(30_000, peers, async () => {
        const { allocations, peer_map } = await statusOf(source, cid)
        expect(allocations.toSorted()).toEqual(holders.map(({ id }) => id).toSorted())
        for (const { id } of holders) expect(peer_map[id]).toMatchObject({ status: 'pinned' })
      })
    const pinOnAll = (cid: string) => fetch(`${source.restUrl}/pins/${cid}?replication=3`, { method: 'POST' })

    const old = (
      await broken.ctlOk(
        'add',
        '-Q',
        '--rmin=1',
        '--rmax=1',
        `--allocations=${broken.id}`,
        await noiseFile(cluster, 'old', 1_000),
      )
    ).trim()
    await pinnedOn(old, broken)
    if (kubo === undefined) {
      // A file that is open stays writable under the mount below. After a start, the node needs a new pack.
      await broken.stop()
      broken.start()
      await broken.ready()
      await pinnedOn(old, broken)
    }
    const large = await store('large', 6 * MB)
    const later = await store('later', 1_000)

    // The kernel refuses to remount a file system with files that are open for writing, so mount it again on top.
    execFileSync('mount', ['--bind', '-o', 'ro', disk, disk])
    try {
      await pin(source, large, on(source, broken))
      await pinnedOn(large, source, spare)
      await within(15_000, peers, async () =>
        expect(await getJson(spare, '/health/alerts')).toContainEqual(
          expect.objectContaining({
            name: 'ipfs_read_only',
            peer: broken.id,
            value: expect.stringMatching(/read-only file system/i),
          }),
        ),
      )
      expect(await (await pinOnAll(later)).text()).toContain('its IPFS repository cannot be written')
      expect(await statusOf(source, old)).toMatchObject({ replicas: { confirmed: 1 } })
      await pin(source, old, on(broken, spare))
      await pinnedOn(old, broken, spare)
    } finally {
      execFileSync('umount', ['--lazy', disk])
    }
    await within(30_000, peers, async () => expect((await pinOnAll(later)).status).toBe(200))
    await pinnedOn(later, ...peers)
  },
)
