import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { keyOf } from '@cluster/connector-kit'
import { IpfsPinStatus, pinOf } from '@cluster/interface'
import { node, rawBlock, stream, tree } from '@cluster/ipfs-connector/testing'
import { CID } from 'multiformats/cid'
import { describe, expect, it } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import { startNode, tempFolder } from './nodes.ts'

const recursive = (cid: string) => ({ cid, maxDepth: -1 })

describe('a node that is killed', () => {
  it('keeps every acknowledged pin intact and reports the correct size', async () => {
    const folder = await tempFolder()
    let pinned = -1
    for (const until of [10, 60]) {
      const script = join(import.meta.dirname, 'crash-writer.ts')
      const child = spawn(process.execPath, ['--conditions=@cluster/source', script, folder], {
        stdio: ['ignore', 'pipe', 'inherit'],
      })
      let count = 0
      for await (const line of createInterface({ input: child.stdout })) {
        pinned = Math.max(pinned, Number(line))
        if (++count === until) child.kill('SIGKILL')
      }
      if (child.exitCode === null && child.signalCode === null) await once(child, 'exit')
    }
    expect(pinned).toBeGreaterThanOrEqual(59)

    const repo = await Repo.open(join(folder, 'repo'), Number.MAX_SAFE_INTEGER)
    let bytes = 0
    // The writer may have got further than its last line.
    for (let i = 0; i <= pinned + 5; i++) {
      for (const { cid } of tree(`crash ${i}`, 20).blocks) bytes += (await repo.get(keyOf(CID.parse(cid))))?.length ?? 0
    }
    expect(repo.size).toBe(bytes)
    await repo.close()

    const embedded = await startNode(folder)
    for (let i = 0; i <= pinned; i++) {
      const { root, blocks } = tree(`crash ${i}`, 20)
      expect(await embedded.pinLsCid(recursive(root))).toBe(IpfsPinStatus.recursive)
      for (const { cid } of blocks) await embedded.blockGet(cid, { signal: AbortSignal.timeout(2_000) })
    }
  })
})

describe('two nodes', () => {
  it('reconnect after one was offline, and resume a pin', async () => {
    const [folderA, folderB] = [await tempFolder(), await tempFolder()]
    const first = await startNode(folderA)
    const { addresses } = await first.id()
    const listen_multiaddresses = addresses.map((address) => address.split('/p2p/')[0])
    const b = await startNode(folderB)
    await b.connectSwarms(addresses)
    const content = tree('after the break', 100)
    const pin = b.pin(pinOf(content.root))
    await first.stop()
    const again = await startNode(folderA, { listen_multiaddresses })
    await again.blockPut(stream(content.blocks))
    await pin
    expect(await b.pinLsCid(recursive(content.root))).toBe(IpfsPinStatus.recursive)
  })

  it('exchange blocks again that were just garbage-collected', async () => {
    const [a, b] = [await startNode(await tempFolder()), await startNode(await tempFolder())]
    const content = tree('thrown away', 50)
    await a.blockPut(stream(content.blocks))
    await b.connectSwarms((await a.id()).addresses)
    for (let i = 0; i < 2; i++) {
      await b.pin(pinOf(content.root))
      await b.unpin(content.root)
      expect((await Array.fromAsync(b.repoGc())).length).toBe(51)
    }
  })

  it('exchange a large file', async () => {
    const [a, b] = [await startNode(await tempFolder()), await startNode(await tempFolder())]
    const leaves = Array.from({ length: 200 }, (_, i) => rawBlock(`${i} `.repeat(60_000).slice(0, 262_144)))
    const root = node(Object.fromEntries(leaves.map((leaf, i) => [`leaf ${i}`, leaf])))
    await a.blockPut(stream([...leaves, root]))
    await b.connectSwarms((await a.id()).addresses)
    await b.pin(pinOf(root.cid))
    expect(await b.pinLsCid(recursive(root.cid))).toBe(IpfsPinStatus.recursive)
  })
})
