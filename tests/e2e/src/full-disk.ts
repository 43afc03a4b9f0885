import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdir, readFile, rm, statfs, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { Kubo } from '@cluster/testkit'
import { expect } from 'vitest'
import { within } from './checks.ts'
import { TestCluster } from './cluster.ts'
import type { Peer } from './peer.ts'
import { addText, allocations, cidOf, pin, pinnedEverywhere, unpin } from './pins.ts'
import { fillDisk, getJson, MB, noiseFile } from './small-disk.ts'

/** Peers that each have a small file system, for their state and their IPFS node. Needs root. */
export class SmallDisks implements AsyncDisposable {
  readonly cluster: TestCluster
  readonly #stack = new AsyncDisposableStack()

  private constructor(cluster: TestCluster) {
    this.cluster = this.#stack.use(cluster)
  }

  static async create(): Promise<SmallDisks> {
    return new SmallDisks(await TestCluster.create())
  }

  /** Mounts a file system, and returns its directory. */
  async mount(name: string, bytes: number): Promise<string> {
    const disk = join(this.cluster.folder, name)
    await mkdir(disk)
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${bytes}`, 'tmpfs', disk])
    this.#stack.defer(() => void execFileSync('umount', ['--lazy', disk]))
    return disk
  }

  /** Starts a Kubo whose repository is on `disk`. */
  async kuboOn(disk: string, prepare?: (repo: string) => Promise<void>): Promise<Kubo> {
    const kubo = this.#stack.use(await Kubo.start())
    const repo = join(disk, 'kubo')
    await kubo.kill('SIGTERM')
    await cp(kubo.folder, repo, { recursive: true })
    await rm(kubo.folder, { recursive: true })
    await symlink(repo, kubo.folder)
    await prepare?.(repo)
    await kubo.restart()
    return kubo
  }

  async addPeer(name: string, kind: Kind, bytes: number): Promise<{ peer: Peer; disk: string }> {
    const disk = await this.mount(name, bytes)
    const ipfs = kind === 'kubo' ? { kubo: (await this.kuboOn(disk)).api } : 'embedded'
    return { disk, peer: await this.cluster.addPeer({ name, ipfs, folder: join(disk, 'peer') }) }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync()
  }
}

type Kind = 'kubo' | 'embedded'

const freeOn = (disk: string): Promise<number> => statfs(disk).then(({ bavail, bsize }) => bavail * bsize)

async function upload(peer: Peer, file: string): Promise<Response> {
  const body = new FormData()
  body.append('file', new Blob([await readFile(file)]), 'file')
  return fetch(`${peer.restUrl}/add?stream-channels=false`, { method: 'POST', body })
}

export async function expectOversizedUploadToStop(kind: Kind): Promise<void> {
  await using disks = await SmallDisks.create()
  const { cluster } = disks
  const members = await Promise.all(['a', 'b', 'c'].map((name) => disks.addPeer(name, kind, 120 * MB)))
  const { peers } = cluster
  const [first, second] = peers
  if (first === undefined || second === undefined) throw new RangeError('three peers')
  for (const peer of peers) await peer.configure({ 'informer.disk.reserve_bytes': 50 * MB })
  await cluster.startFixed()
  const small = await addText(second, 'small', 'small')
  await pinnedEverywhere(second, small, peers)

  let isUploading = true
  const writing = (async () => {
    for (let n = 0; isUploading; n++) await pin(second, small, `?name=${n}`)
  })()
  const large = await noiseFile(cluster, 'large', 160 * MB)
  // Without a distinct size, the peers find out only as they fill up.
  const added = upload(first, large).finally(() => (isUploading = false))
  const [late] = await Promise.all([added, writing])
  expect([late.status, await late.text()]).toEqual([507, expect.stringMatching(/after taking \d\d[.\d]* MB/)])
  const { code, stdout } = await first.ctl('add', await noiseFile(cluster, 'other', 160 * MB))
  expect(code).not.toBe(0)
  for (const { id } of peers) expect(stdout).toContain(`peer ${id} has no space for this upload of at least`)
  expect(stdout).toContain('reserve of 50 MB')

  await within(30_000, peers, async () => {
    for (const { disk } of members) expect(await freeOn(disk), 'the blocks are released').toBeGreaterThan(90 * MB)
  })
  await pinnedEverywhere(first, await within(10_000, peers, () => addText(first, 'later', 'later')), peers)
  for (const peer of peers) expect(peer.log).not.toMatch(/restarting the peer|fatal error|no space left on device/i)
}

/** The peer is alone, because with other peers it would collect no garbage for a minute after a restart. */
export async function expectFullPeerToRecover(kind: Kind): Promise<void> {
  await using disks = await SmallDisks.create()
  const { peer, disk } = await disks.addPeer('a', kind, 120 * MB)
  const ballast = join(peer.setup.folder, 'raft', 'ballast')
  await disks.cluster.startFixed()
  const kept = await addText(peer, 'kept', 'kept')
  const large = (await peer.ctlOk('add', '-Q', await noiseFile(disks.cluster, 'large', 30 * MB))).trim()
  await pinnedEverywhere(peer, large, [peer])
  await peer.stop()
  fillDisk(disk)

  peer.start()
  await peer.ready()
  expect(await peer.ctlOk('cat', kept)).toBe('kept')
  // The ballast's space does not count as free. A few kB may: its last page, and what the stores shed as they reopen.
  await expect(pin(peer, cidOf('new'))).rejects.toThrow(/507.*state disk .* has [\d.]+ k?B free.* reserve of 3 MB/)
  expect((await upload(peer, await noiseFile(disks.cluster, 'tiny', 10))).status).toBe(507)
  expect((await peer.service(['doctor'])).stdout).toMatch(/FAIL {2}state disk/)
  await within(10_000, [peer], async () =>
    expect(await getJson(peer, '/health/alerts')).toContainEqual(
      expect.objectContaining({ name: 'state_disk_low', value: expect.stringContaining('state disk') }),
    ),
  )
  await unpin(peer, large)
  expect(await allocations(peer)).toEqual(new Set([kept]))
  await within(20_000, [peer], async () => {
    await peer.ctlOk('ipfs', 'gc')
    expect(existsSync(ballast), 'the ballast is restored').toBe(true)
  })
  await within(10_000, [peer], () => addText(peer, 'later', 'later'))

  await within(10_000, [peer], async () => expect((await readFile(ballast)).length).toBe(15 * MB))
  fillDisk(disk)
  await within(20_000, [peer], async () => {
    await unpin(peer, kept).catch(() => undefined)
    expect(existsSync(ballast), 'the ballast is released while the peer runs').toBe(false)
    expect(await allocations(peer)).not.toContain(kept)
  })
  await peer.ready()
}
