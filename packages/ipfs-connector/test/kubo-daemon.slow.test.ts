import { statfs } from 'node:fs/promises'
import { type HoldNode, IpfsPinStatus, pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/ipfs-connector'
import { rawBlock, stream, tree } from '@cluster/ipfs-connector/testing'
import { systemClock } from '@cluster/runtime'
import { eventually, Kubo, kuboMissing, MemoryLogger, skipFor } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { startNode, tempFolder } from './nodes.ts'

const missing = await kuboMissing()
const recursive = (cid: string) => ({ cid, maxDepth: -1 })

const open = async () => {
  const daemon = await Kubo.start()
  const log = new MemoryLogger()
  const config = ipfsHttpConfig.parse({ node_multiaddress: daemon.api })
  const kubo = new KuboConnector({ config, clock: systemClock, log })
  onTestFinished(async () => {
    await kubo.stop()
    await daemon[Symbol.asyncDispose]()
  })
  return { daemon, kubo, log }
}

describe('a real Kubo', skipFor(missing), () => {
  it('fails running pins when killed, and is used again after a restart', async () => {
    const { daemon, kubo, log } = await open()
    const content = tree('survives')
    await kubo.blockPut(stream(content.blocks))
    await kubo.pin(pinOf(content.root))
    const stuck = Array.from({ length: 20 }, (_, i) => kubo.pin(pinOf(rawBlock(`nobody ${i}`).cid)))
    const ends = Promise.allSettled(stuck)
    await eventually(async () => expect((await kubo.id()).id).toBeDefined())
    await daemon.kill('SIGKILL')
    for (const end of await ends) expect(end).toMatchObject({ reason: { code: 'IPFS_UNREACHABLE' } })
    await expect(kubo.pinLsCid(recursive(content.root))).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })

    await daemon.restart()
    expect(await eventually(() => kubo.pinLsCid(recursive(content.root)))).toBe(IpfsPinStatus.recursive)
    const logged = log.lines.filter(({ level }) => level === 'warn' || level === 'info').map(({ text }) => text)
    expect(logged).toEqual(['IPFS is unreachable: retrying once a second', 'IPFS is reachable again'])
  })

  it('reports its free disk space', async () => {
    const { daemon, kubo } = await open()
    const { bavail, bsize } = await statfs(daemon.folder)
    const difference = Number(await kubo.freeBytes()) - bavail * bsize
    // Allow some tolerance, since other processes write to the disk at the same time.
    expect(Math.abs(difference)).toBeLessThan(2 ** 30)
  })

  it.each([
    { what: 'small blocks', size: 1, collects: true },
    { what: '20 MB', size: 2 ** 20, collects: true },
    { what: '20 MB', size: 2 ** 20, collects: false },
  ])('holds $what until released (concurrent garbage collection: $collects)', async ({ size, collects }) => {
    const { daemon, kubo } = await open()
    const content = tree('held')
    const others = Array.from({ length: 20 }, (_, i) => rawBlock(`held ${i}`.padEnd(size)))
    const nodes: HoldNode[] = []
    const onHold = async (held: readonly HoldNode[]) => void nodes.push(...held)
    // Kubo delays the collection until the import has finished.
    const garbage = collects ? daemon.ipfs('repo', 'gc') : undefined
    await kubo.blockPut(stream([...content.blocks, ...others]), { onHold })
    await garbage
    await daemon.ipfs('repo', 'gc')
    expect(nodes.flatMap(({ links }) => links).toSorted()).toEqual(
      [content.root, ...others.map(({ cid }) => cid)].toSorted(),
    )
    await kubo.pin(pinOf(content.root), { isOffline: true })
    for (const { cid } of nodes) await kubo.unpin(cid)
    await daemon.ipfs('repo', 'gc')
    for (const { cid } of content.blocks) expect(await kubo.blockGet(cid, { isOffline: true })).toBeDefined()
    for (const { cid } of others)
      await expect(kubo.blockGet(cid, { isOffline: true })).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
  })

  it('accepts an incomplete DAG without holding it', async () => {
    const { kubo } = await open()
    const content = tree('a part')
    const root = content.blocks.filter(({ cid }) => cid === content.root)
    const onHold = async () => expect.unreachable()
    await kubo.blockPut(stream(root), { onHold })
    expect(await kubo.blockGet(content.root, { isOffline: true })).toBeDefined()
  })

  it('stops pinning when the request is aborted', async () => {
    const { daemon, kubo } = await open()
    const controller = new AbortController()
    const { cid } = rawBlock('nobody has it')
    const pin = kubo.pin(pinOf(cid), { signal: controller.signal })
    await eventually(async () => expect(await daemon.ipfs('bitswap', 'wantlist')).toContain(cid))
    controller.abort(new RangeError('enough'))
    await expect(pin).rejects.toThrow('enough')
    await eventually(async () => expect(await daemon.ipfs('bitswap', 'wantlist')).not.toContain(cid))
  })

  it('pins local content in one request, and fails for missing or incomplete content', async () => {
    const { kubo } = await open()
    const [whole, broken, other] = [tree('whole'), tree('broken'), rawBlock('other')]
    await kubo.blockPut(stream([...whole.blocks, ...broken.blocks.slice(1), other]))
    await kubo.pinLocal([whole.root, other.cid])
    expect(await kubo.pinLsCid(recursive(whole.root))).toBe(IpfsPinStatus.recursive)
    expect(await kubo.pinLsCid(recursive(other.cid))).toBe(IpfsPinStatus.recursive)
    await expect(kubo.pinLocal([whole.root, rawBlock('nobody').cid])).rejects.toMatchObject({ code: 'IPFS_FAILED' })
    await expect(kubo.pinLocal([broken.root])).rejects.toMatchObject({ code: 'IPFS_NO_PROGRESS' })
    expect(await kubo.pinLsCid(recursive(broken.root))).toBe(IpfsPinStatus.unpinned)
  })

  // Kubo answers a want-have for a small block with the block itself.
  it.each([20, 200_000])('exchanges blocks of %i bytes with an embedded node, both ways', async (size) => {
    const { kubo } = await open()
    const embedded = await startNode(await tempFolder())
    await embedded.connectSwarms((await kubo.id()).addresses)
    await eventually(async () => expect(await kubo.swarmPeers()).toEqual([(await embedded.id()).id]))

    const [here, there] = [tree('from embedded'.padEnd(size), 100), tree('from Kubo'.padEnd(size), 100)]
    await embedded.blockPut(stream(here.blocks))
    await kubo.blockPut(stream(there.blocks))
    await Promise.all([kubo.pin(pinOf(here.root)), embedded.pin(pinOf(there.root))])
    expect(await kubo.pinLsCid(recursive(here.root))).toBe(IpfsPinStatus.recursive)
    expect(await embedded.pinLsCid(recursive(there.root))).toBe(IpfsPinStatus.recursive)

    const later = tree('from Kubo, later'.padEnd(size), 20)
    const pin = embedded.pin(pinOf(later.root))
    await kubo.blockPut(stream(later.blocks))
    await pin
  })
})
