import { randomBytes } from 'node:crypto'
import { cp, mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { RaftFolder } from '@cluster/consensus-raft'
import { type IpfsConnector, IpfsPinStatus, pinOf } from '@cluster/interface'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { checkRepository } from '@cluster/replica'
import { eventually, FakeIpfs } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { createPeer } from '../../src/node/create-peer.ts'

/** A peer's directory, in which `ipfs` stands for the mount point of a disk. */
async function machine() {
  const folder = await mkdtemp(join(tmpdir(), 'repository-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const at = (path: string) => join(folder, path)
  const node = (settings = {}) =>
    new EmbeddedConnector({
      config: embeddedConfig.parse({ folder: at('ipfs'), listen_multiaddress: '/ip4/127.0.0.1/tcp/0', ...settings }),
    })
  async function start(ipfs: IpfsConnector = node()) {
    const { cluster, stop } = await createPeer({ ipfs, folder })
    onTestFinished(stop)
    async function add(content: string | Uint8Array): Promise<string> {
      const cid = (await Array.fromAsync(cluster.add({ path: 'file', content }))).at(-1)?.cid ?? ''
      await eventually(async () => expect(await cluster.replicaHealth()).toMatchObject({ unavailable: 0 }))
      return cid
    }
    const read = async (cid: string) => String(await buffer((await cluster.fileAt(`/ipfs/${cid}`)).read()))
    return { cluster, stop, ipfs, add, read }
  }
  return {
    at,
    node,
    start,
    unmount: (disk = 'disk') => rename(at('ipfs'), at(disk)).then(() => mkdir(at('ipfs'))),
    mount: () => rm(at('ipfs'), { recursive: true }).then(() => rename(at('disk'), at('ipfs'))),
    asEarlierRelease: () =>
      Promise.all(['ipfs/repo/packs/ID', 'raft/pinned/REPOSITORY'].map((path) => rm(at(path), { force: true }))),
  }
}
type Machine = Awaited<ReturnType<typeof machine>>

async function usedMachine() {
  const made = await machine()
  const { add, stop, ipfs } = await made.start()
  const [cid, id] = [await add('only copy'), ipfs.repositoryId?.()]
  await stop()
  return { ...made, cid, id }
}

const refusal = (isMissing: boolean) => ({ code: 'WRONG_REPOSITORY', data: { isMissing } })

it.each<[string, (machine: Machine) => Promise<unknown>]>([
  ['a stop', async () => {}],
  ['an upgrade', ({ asEarlierRelease }) => asEarlierRelease()],
  ['a cleanup of the state', ({ at }) => new RaftFolder(at('raft')).replace(6)],
  ['a run with Kubo', async ({ start }) => (await start(new FakeIpfs())).stop()],
])('does not start without its repository after %s, and creates nothing in its place', async (_, before) => {
  const peer = await usedMachine()
  await before(peer)
  await peer.unmount()
  await expect(peer.start()).rejects.toMatchObject(refusal(true))
  expect(await readdir(peer.at('ipfs'))).toEqual([])
  await peer.mount()
  expect(await (await peer.start()).ipfs.pinLsCid(pinOf(peer.cid))).toBe(IpfsPinStatus.recursive)
})

it('does not start on another repository, even one of an earlier release', async () => {
  const { at, node, start, unmount } = await usedMachine()
  await unmount()
  const other = node()
  await other.start().then(() => other.stop())
  await expect(start()).rejects.toMatchObject(refusal(false))
  await rm(at('ipfs/repo/packs/ID'))
  await expect(start()).rejects.toMatchObject(refusal(false))
})

it('takes back a repository that it has given up, under a new ID', async () => {
  const { node, start, unmount, mount, cid, id } = await usedMachine()
  await unmount()
  const between = await start(node({ replaces: id }))
  const replaces = between.ipfs.repositoryId?.()
  await between.stop()
  await mount()
  const { ipfs, read } = await start(node({ replaces }))
  expect(await read(cid)).toBe('only copy')
  expect(ipfs.repositoryId?.()).not.toBe(id)
})

it('recognizes its repository without the key and the index', async () => {
  const { at, start, cid, id } = await usedMachine()
  await rm(at('ipfs/key'))
  for (const name of await readdir(at('ipfs/repo'))) if (name !== 'packs') await rm(at(`ipfs/repo/${name}`))
  const { ipfs, read } = await start()
  expect([ipfs.repositoryId?.(), await read(cid)]).toEqual([id, 'only copy'])
})

it('creates a repository for a peer that has only used Kubo', async () => {
  const { start } = await machine()
  await (await start(new FakeIpfs())).stop()
  await (await start()).add('new')
})

it.each([false, true])('accepts one new disk, which has nothing to protect (upgraded: %s)', async (isUpgraded) => {
  const { node, start, unmount, asEarlierRelease, id } = await usedMachine()
  if (isUpgraded) await asEarlierRelease()
  const replaces = isUpgraded ? 'unknown' : id
  await unmount()
  await (await start(node({ replaces }))).stop()
  const { cluster, stop } = await start()
  expect(await cluster.repoGc()).toMatchObject([{ error: '' }])
  await stop()
  await unmount('second disk')
  await expect(start(node({ replaces }))).rejects.toMatchObject(refusal(true))
})

it('accepts every new disk if its storage is declared ephemeral, and keeps a repository that has survived', async () => {
  const { node, start, unmount, asEarlierRelease } = await usedMachine()
  await asEarlierRelease()
  const ids = new Set<string | undefined>()
  for (const lost of ['first', 'second', undefined]) {
    if (lost) await unmount(lost)
    const { cluster, ipfs, stop } = await start(node({ replaces: 'any' }))
    ids.add(ipfs.repositoryId?.())
    expect(await cluster.repoGc()).toMatchObject([{ error: '' }])
    await stop()
  }
  expect(ids.size).toBe(2)
})

it('does not take empty directories for the repository of an earlier release', async () => {
  const { at, start, unmount, asEarlierRelease } = await usedMachine()
  await asEarlierRelease()
  await unmount()
  await mkdir(at('ipfs/repo/packs'), { recursive: true })
  await expect(start()).rejects.toMatchObject(refusal(true))
})

it('reads an ID that an editor has saved or a user has pasted', async () => {
  const { at, node, unmount, id } = await usedMachine()
  const check = (settings = {}) => checkRepository(node(settings), new RaftFolder(at('raft')))
  for (const file of ['ipfs/repo/packs/ID', 'raft/pinned/REPOSITORY']) await writeFile(at(file), `\ufeff${id}\r\n`)
  expect(await check()).toEqual({ id, isReplaced: false })
  await unmount()
  expect(await check({ replaces: ` ${id?.toUpperCase()}\r` })).toEqual({ id, isReplaced: true })
})

it.each([false, true])(
  'stores and confirms nothing while its disk is away (another is there: %s)',
  async (hasOther) => {
    const { at, start, unmount, mount, cid } = await usedMachine()
    const { ipfs, add, read } = await start()
    await add('opens a pack')
    await unmount()
    if (hasOther) await cp(at('disk'), at('ipfs'), { recursive: true })
    const before = await readdir(at('ipfs'), { recursive: true })
    await expect(add('refused')).rejects.toThrow('has been unmounted')
    for (const confirm of [
      () => ipfs.id(),
      () => ipfs.pin(pinOf(cid)),
      () => ipfs.pinLsCid(pinOf(cid)),
      () => Array.fromAsync(ipfs.pinLs()),
      () => ipfs.blockSizes?.([cid]),
    ])
      await expect(confirm()).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
    expect(await readdir(at('ipfs'), { recursive: true })).toEqual(before)
    await mount()
    await ipfs.blockPut(stream([rawBlock('accepted')]))
    expect(await read(cid)).toBe('only copy')
  },
)

it('collects garbage beside a corrupt leaf of an only replica, and keeps the rest of it', async () => {
  const { at, start, cid: other } = await usedMachine()
  const { cluster, ipfs, add } = await start()
  const content = randomBytes(600_000)
  const cid = await add(content)
  const pack = await readFile(at('ipfs/repo/packs/00000002.pack'))
  const hit = pack.indexOf(content.subarray(0, 32))
  await writeFile(at('ipfs/repo/packs/00000002.pack'), pack.fill(0, hit, hit + 32), { flag: 'r+' })
  const readBack = () => ipfs.readBack?.(pinOf(cid), { isWhole: true })
  expect(await readBack()).toMatchObject({ bad: 1 })
  await eventually(async () => expect(await cluster.replicaHealth()).toMatchObject({ unavailable: 1 }))
  expect(await ipfs.pinLsCid(pinOf(other))).toBe(IpfsPinStatus.recursive)
  for (const isForced of [false, true]) {
    const garbage = rawBlock('garbage')
    await ipfs.blockPut(stream([garbage]))
    expect(await cluster.repoGc({ isForced })).toMatchObject([{ error: '' }])
    expect(await ipfs.blockSizes?.([garbage.cid])).toEqual([undefined])
    expect(await readBack()).toMatchObject({ bad: 1 })
  }
  for (const name of await readdir(at('ipfs/repo/packs')))
    expect((await readFile(at(`ipfs/repo/packs/${name}`))).includes('garbage')).toBe(false)
})
