import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { rawBlock } from '@cluster/ipfs-connector/testing'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Repo, type RepoOptions } from '../src/embedded/repo.ts'
import { Database } from '../src/embedded/store/database.ts'
import { spyOnFiles, stored, tempFolder } from './nodes.ts'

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
