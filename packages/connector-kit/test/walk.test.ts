import { describe, expect, it } from 'vitest'
import { type Walk, walkDag } from '../src/walk.ts'
import { chainOf, countBlocks, dataOf, inline, signal, stored } from './chains.ts'

it('follows inline blocks that are nested 32 levels deep, and refuses deeper ones', async () => {
  expect(await countBlocks(stored(chainOf(32, () => inline)))).toBe(33)
  await expect(countBlocks(stored(chainOf(33, () => inline)))).rejects.toMatchObject({ code: 'IPFS_REJECTED' })
})

describe('concurrent visits', () => {
  const children = Array.from({ length: 10 }, (_, index) => stored(index))
  const root = stored(...children)
  const walk = (visitChild: (index: number, signal: AbortSignal) => Promise<void>, options: Partial<Walk> = {}) => {
    let started = 0
    const visit: Walk['visit'] = async (cid, _key, _isLeaf, signal) => {
      if (cid !== root) await visitChild(started++, signal)
      return dataOf(cid)
    }
    return walkDag({ root, depth: -1, signal, visit, ...options })
  }

  it.each([0, 1, 2, 3, 4, 5])(
    'fail the walk if one throws %i microtasks after the others have ended',
    async (delay) => {
      const visitChild = async (index: number) => {
        if (index < children.length - 1) return
        for (let i = 0; i < delay; i++) await undefined
        throw new Error('the block is missing')
      }
      await expect(walk(visitChild)).rejects.toThrow('the block is missing')
    },
  )

  it('are aborted and awaited when one throws, and no more start', async () => {
    const ended: number[] = []
    const visitChild = async (index: number, signal: AbortSignal) => {
      if (index === 2) throw new Error('the first error')
      await new Promise((resolve) => signal.addEventListener('abort', () => setImmediate(resolve)))
      ended.push(index)
      throw new Error('aborted')
    }
    await expect(walk(visitChild, { concurrency: 3 })).rejects.toThrow('the first error')
    expect(ended).toEqual([0, 1])
  })

  it('end with the reason of the signal', async () => {
    const caller = new AbortController()
    const visitChild = async () => caller.abort(new Error('cancelled'))
    await expect(walk(visitChild, { signal: caller.signal })).rejects.toThrow('cancelled')
  })
})
