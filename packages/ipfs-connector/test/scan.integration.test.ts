import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Block, pinOf, type ScanOptions } from '@cluster/interface'
import { node, rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { expect, it, onTestFinished } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import { packBytes, spyOnFiles, startNode, stored, tempFolder } from './nodes.ts'

/** A repository with three packs of four blocks each. */
async function threePacks(blockBytes = 100_000) {
  const folder = await tempFolder()
  const repo = await Repo.open(folder, Number.MAX_SAFE_INTEGER, () => {}, { packBytes: 4 * blockBytes })
  onTestFinished(() => repo.close())
  const blockOf = (name: string) => rawBlock(`<${name}>`.padEnd(blockBytes))
  const blocks = Array.from({ length: 12 }, (_, i) => blockOf(`${i}`))
  for (const block of blocks) await repo.put([stored(block)])
  await repo.sync()
  const pathOf = (pack: number) => join(folder, `packs/0000000${pack}.pack`)
  async function flip(pack: number, at: (bytes: Buffer) => number) {
    const bytes = await readFile(pathOf(pack))
    bytes.writeUInt8(bytes.readUInt8(at(bytes)) ^ 1, at(bytes))
    await writeFile(pathOf(pack), bytes, { flag: 'r+' })
  }
  async function scan({ from = [], onRead = async () => {} }: Partial<ScanOptions> = {}) {
    const [intact, bad] = [[] as string[], [] as string[]]
    const isComplete = await repo.scan({
      from,
      onRead,
      onIntact: (cid) => intact.push(cid),
      onBad: (cid) => bad.push(cid),
    })
    return { isComplete, intact, bad }
  }
  return { folder, repo, blocks, blockOf, pathOf, flip, scan }
}
const cidsOf = (blocks: readonly Block[]) => blocks.map(({ cid }) => cid)

it.each([100, 100_000, 300_000])('reads each byte of the packs once, with blocks of %i bytes', async (bytes) => {
  const { folder, blocks, scan } = await threePacks(bytes)
  const read = await spyOnFiles('read')
  expect(await scan()).toEqual({ isComplete: true, intact: cidsOf(blocks), bad: [] })
  expect(read.mock.calls.reduce((sum, [, , length]) => sum + Number(length), 0)).toBe(await packBytes(folder))
})

it('resumes at any position', async () => {
  const { blocks, scan } = await threePacks(200_000)
  const positions: (readonly number[])[] = []
  await scan({ onRead: async (_, position) => void positions.push(position) })
  expect(positions).toHaveLength(12)
  for (const [i, from] of positions.entries())
    expect((await scan({ from })).intact).toEqual(cidsOf(blocks.slice(i + 1)))
})

it('finds the blocks of a deleted pack, and a flipped bit behind a corrupt header', async () => {
  const { blocks, pathOf, flip, scan } = await threePacks()
  await flip(1, (bytes) => bytes.indexOf('<1>') - 5)
  await flip(1, (bytes) => bytes.indexOf('<2>'))
  await rm(pathOf(2))
  const bad = cidsOf(blocks.filter((_, i) => i === 2 || (i >= 4 && i < 8)))
  expect(await scan()).toEqual({ isComplete: true, bad, intact: cidsOf(blocks).filter((cid) => !bad.includes(cid)) })
})

it.each([1, 2, 3])('finds a flipped bit that a compaction moves out of pack %i meanwhile', async (pack) => {
  const { repo, blocks, flip, scan } = await threePacks()
  const at = 4 * pack - 1
  await flip(pack, (bytes) => bytes.indexOf(`<${at}>`))
  const [garbage] = blocks.splice(at - 1, 1).map(stored)
  async function compact() {
    {
      using sweep = await repo.sweeper.begin(new AbortController().signal)
      for await (const keys of sweep.candidates((key) => key === garbage?.key)) await repo.remove(keys)
    }
    await repo.sweeper.compact(true)
  }
  let compacted: Promise<void> | undefined
  const { isComplete, intact, bad } = await scan({ onRead: () => (compacted ??= compact()) })
  expect([isComplete, new Set(bad)]).toEqual([true, new Set([blocks[at - 1]?.cid])])
  expect(new Set([...intact, ...bad])).toEqual(new Set(cidsOf(blocks)))
})

it('ends although blocks keep arriving', async () => {
  const { repo, blocks, blockOf, scan } = await threePacks()
  const onRead: ScanOptions['onRead'] = (_, position) => repo.put([stored(blockOf(`${position}`))])
  expect(await scan({ onRead })).toMatchObject({ isComplete: true, intact: cidsOf(blocks) })
})

it('finds a block that the index lacks without reading the leaves', async () => {
  const connector = await startNode(await tempFolder())
  const [raw, dagPb, missing] = [rawBlock('raw'), node({}), rawBlock('missing')]
  const root = node({ raw, dagPb, missing })
  await connector.blockPut(stream([raw, dagPb, root]))
  const read = await spyOnFiles('read')
  const found = await connector.readBack(pinOf(root.cid), { isWhole: true, skipsLeaves: true })
  expect(found).toMatchObject({ bad: 1, why: `block ${missing.cid} is missing` })
  expect(read).toHaveBeenCalledTimes(1)
})
