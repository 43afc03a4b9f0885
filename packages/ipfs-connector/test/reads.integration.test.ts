import crypto from 'node:crypto'
import { cp, readFile, rm, writeFile } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { cidOfKey } from '@cluster/connector-kit'
import { pinOf } from '@cluster/interface'
import { rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { ClassicLevel } from 'classic-level'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Repo, type RepoOptions } from '../src/embedded/repo.ts'
import { Database } from '../src/embedded/store/database.ts'
import { spyOnFiles, startNode, stored, tempFolder } from './nodes.ts'

const BYTES = 1_000
const texts = Array.from({ length: 20 }, (_, i) => `block ${i}`.padEnd(BYTES))
const blocks = texts.map((text) => stored(rawBlock(text)))
const keys = blocks.map(({ key }) => key)
const MISSING = stored(rawBlock('missing')).key

const textsOf = (run: readonly (Uint8Array | undefined)[]) => run.map((data) => data && Buffer.from(data).toString())

const open = async (folder: string, options?: RepoOptions) => {
  const damages: string[] = []
  const repo = await Repo.open(folder, Number.MAX_SAFE_INTEGER, (why) => damages.push(why), options)
  onTestFinished(() => repo.close())
  return { folder, repo, damages }
}

const filled = async (options?: RepoOptions) => {
  const opened = await open(await tempFolder(), options)
  for (const block of blocks) await opened.repo.put([block])
  await opened.repo.putPin('pinned', -1)
  return opened
}

const flipBit = async (folder: string, block: number, pack = 1): Promise<void> => {
  const file = join(folder, `packs/0000000${pack}.pack`)
  const bytes = await readFile(file)
  const at = bytes.indexOf(texts[block] ?? '') + BYTES / 2
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at)
  await writeFile(file, bytes)
}

describe('a run of blocks', () => {
  it.each([
    ['forwards', [0, 1, 2, 3], 1],
    ['backwards', [3, 2, 1, 0], 1],
    ['with small gaps and repeats', [0, 2, 2, 5], 1],
    ['in two places', [0, 19, 1, 18], 2],
  ])('%s takes one lookup, and one read for each place', async (_, order, reads) => {
    const { repo } = await filled()
    const read = await spyOnFiles('read')
    using lookup = vi.spyOn(Database.prototype, 'getMany')
    const wanted = order.map((i) => keys[i] ?? '')
    expect(textsOf(await repo.getRun(wanted, Infinity))).toEqual(order.map((i) => texts[i]))
    expect([lookup.mock.calls.length, read.mock.calls.length]).toEqual([1, reads])
  })

  it('spans packs', async () => {
    const { repo } = await filled({ packBytes: 3 * BYTES })
    expect(textsOf(await repo.getRun(keys, Infinity))).toEqual(texts)
  })

  it('ends before the block that exceeds the limit, and has 1 to 1,024 entries', async () => {
    const { repo } = await filled()
    const runs = await Promise.all([0, 3 * BYTES - 1, 3 * BYTES].map((max) => repo.getRun(keys, max)))
    expect(runs.map(({ length }) => length)).toEqual([1, 2, 3])
    expect(await repo.getRun(new Array(2_000).fill(MISSING), 0)).toHaveLength(1_024)
    expect(await repo.getRun([], 0)).toEqual([])
  })

  it('has gaps for missing and corrupt blocks, and reports the corrupt ones', async () => {
    const { folder, repo, damages } = await filled()
    await flipBit(folder, 1)
    const run = await repo.getRun([MISSING, ...keys.slice(0, 3)], Infinity)
    expect(textsOf(run)).toEqual([undefined, texts[0], undefined, texts[2]])
    expect(damages).toEqual([expect.stringContaining('does not match its hash')])
  })

  it('loses only the block with an unreadable sector', async () => {
    const { repo, damages } = await filled()
    const read = await spyOnFiles('read')
    const error = Object.assign(new Error('i/o error'), { code: 'EIO' })
    read.mockRejectedValueOnce(error).mockRejectedValueOnce(error)
    expect(textsOf(await repo.getRun(keys, Infinity))).toEqual(texts.with(0, '').map((text) => text || undefined))
    expect(damages).toHaveLength(1)
  })
})

describe('the checksum of a block', () => {
  const hashesOf = async (work: () => Promise<unknown>): Promise<number> => {
    const hash = vi.spyOn(crypto, 'hash')
    syncBuiltinESMExports()
    try {
      await work()
      return hash.mock.calls.filter(([, data]) => typeof data !== 'string' && data.byteLength === BYTES).length
    } finally {
      hash.mockRestore()
      syncBuiltinESMExports()
    }
  }
  const hashesToRead = (repo: Repo) =>
    hashesOf(async () => expect(textsOf(await repo.getRun(keys, Infinity))).toEqual(texts))

  const scan = async (repo: Repo): Promise<string[]> => {
    const bad: string[] = []
    await repo.scan({ from: [], onRead: async () => {}, onBad: (cid) => bad.push(cid) })
    return bad
  }

  const compact = async (repo: Repo): Promise<void> => {
    const garbage = stored(rawBlock('garbage'))
    await repo.put([garbage])
    {
      using sweep = await repo.sweeper.begin(new AbortController().signal)
      for await (const found of sweep.candidates((key) => key === garbage.key)) await repo.remove(found)
    }
    await repo.sweeper.compact(true)
  }

  /** A repository whose index entries are changed. Their fields are pack, offset, length, leafSince and checksum. */
  const withEntries = async (change: (fields: string[], all: string[][]) => string[]) => {
    const { folder, repo } = await filled()
    await repo.close()
    const level = new ClassicLevel(folder)
    const names = keys.map((key) => `!at!${key}`)
    const all = (await level.getMany(names)).map((value = '') => value.split(' ').slice(0, -1))
    for (const [i, name] of names.entries()) {
      const text = change(all[i] ?? [], all).join(' ')
      await level.put(name, `${text} ${crc32(name + text).toString(36)}`)
    }
    await level.close()
    return await open(folder)
  }

  const histories: [string, number, () => ReturnType<typeof open>][] = [
    ['was just stored', 0, filled],
    ['was stored before a restart', 0, () => withEntries((fields) => fields)],
    ['was stored by 1.2.0', keys.length, () => withEntries((fields) => fields.slice(0, 4))],
    ['has a wrong checksum', keys.length, () => withEntries((fields) => fields.with(4, '1'))],
    [
      'was recovered after a crash',
      0,
      async () => {
        const [{ folder, repo }, killed] = [await open(await tempFolder()), await tempFolder()]
        await repo.put(blocks)
        await cp(folder, killed, { recursive: true })
        return await open(killed)
      },
    ],
  ]

  it.each(histories)('that %s leaves %i hashes to a reader, and lets no flipped bit pass', async (_, hashes, start) => {
    const { folder, repo, damages } = await start()
    expect([await hashesToRead(repo), damages]).toEqual([hashes, []])
    expect(await hashesOf(() => repo.get(keys[0] ?? ''))).toBe(hashes / keys.length)
    expect(await hashesOf(() => scan(repo))).toBe(keys.length)
    for (const block of [0, 1, 2]) await flipBit(folder, block)
    expect(await repo.get(keys[0] ?? '')).toBeUndefined()
    expect(textsOf(await repo.getRun(keys.slice(1, 2), Infinity))).toEqual([undefined])
    expect(await scan(repo)).toEqual(keys.slice(0, 3).map((key) => `${cidOfKey(key)}`))
  })

  it('moves with the block, and does not come to cover a bit that flipped before', async () => {
    const { folder, repo } = await filled()
    await flipBit(folder, 0)
    await compact(repo)
    await rm(join(folder, 'packs/00000001.pack'), { force: true })
    const read = async () => expect(textsOf(await repo.getRun(keys, Infinity))).toEqual([undefined, ...texts.slice(1)])
    expect(await hashesOf(read)).toBe(1)
  })

  it('exposes an entry that points at another block', async () => {
    const { repo } = await withEntries((fields, [first]) => fields.with(1, first?.[1] ?? ''))
    expect(textsOf(await repo.getRun(keys.slice(0, 2), Infinity))).toEqual([texts[0], undefined])
  })

  it.each(['scanBlocks', 'readBack'])('does not deceive %s, and is not believed afterwards', async (check) => {
    const folder = await tempFolder()
    const node = await startNode(folder)
    const { cid } = rawBlock('right')
    await node.blockPut(stream([{ cid, data: Buffer.from('wrong') }]), { isHashed: true })
    const reported: string[] = []
    node.onBadBlock((block) => reported.push(block.cid))
    if (check === 'readBack') await node.readBack(pinOf(cid))
    else await node.scanBlocks({ from: [], onRead: async () => {}, onBad: () => {} })
    expect(reported).toEqual([cid])
    await expect(node.blockGet(cid, { isOffline: true })).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
    await node.stop()
    const { repo } = await open(join(folder, 'repo'))
    expect(await repo.get(stored(rawBlock('right')).key)).toBeUndefined()
  })
})
