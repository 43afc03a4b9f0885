import { systemClock } from '@cluster/runtime'
import { describe, expect, it } from 'vitest'
import type { BlockDisk } from '../src/block-disk.ts'
import { readBack } from '../src/read-back.ts'
import { chainOf, countBlocks, dataOf, inline, stored } from './chains.ts'

describe('a chain of 100,000 blocks, of which every other one is inline', () => {
  const root = chainOf(100_000, (index) => (index % 2 === 0 ? inline : stored))

  it('is walked', async () => {
    expect(await countBlocks(root)).toBe(100_000)
  })

  it.each([
    { how: 'whole', options: { isWhole: true } },
    { how: 'as a sample', options: {} },
    { how: 'resumably', options: { isWhole: true, resumable: { from: [0, 0], onBlock: async () => {} } } },
  ])('is read back $how, each block once', async ({ options }) => {
    let reads = 0
    const disk: BlockDisk = {
      clock: systemClock,
      async read(cid) {
        reads++
        return dataOf(cid) ?? 'missing'
      },
      replace: async () => undefined,
      fetch: async () => undefined,
    }
    const result = await readBack(disk, { cid: root.toString(), maxDepth: -1 }, options)
    expect({ ...result, reads }).toMatchObject({ blocks: 50_000, bad: 0, reads: 50_000 })
  })
})
