import { type BlockDisk, readBack, walkDag } from '@cluster/connector-kit'
import { node, rawBlock } from '@cluster/connector-kit/testing'
import { systemClock, unlessAborted, yieldToEventLoop } from '@cluster/runtime'
import { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'

it('a walk starts its visits in runs, even if they end one by one', async () => {
  const root = node(Object.fromEntries(Array.from({ length: 16 }, (_, i) => [i, rawBlock(`leaf ${i}`)])))
  const ends: (() => void)[] = []
  const visit = async (_: CID, __: string, isLeaf: boolean) => {
    if (isLeaf) await new Promise<void>((resolve) => ends.push(resolve))
    return root.data
  }
  const { signal } = new AbortController()
  const walking = walkDag({ root: CID.parse(root.cid), depth: -1, signal, visit, concurrency: 8 })
  const started = new Set<number>()
  await yieldToEventLoop()
  for (const end of ends) {
    started.add(ends.length)
    end()
    await yieldToEventLoop()
  }
  await walking
  expect([...started]).toEqual([8, 12, 16])
})

it('a repair goes on while it searches for 32 blocks that no node has', async () => {
  const leaves = Array.from({ length: 200 }, (_, i) => rawBlock(`leaf ${i}`))
  const root = node(Object.fromEntries(leaves.entries()))
  const unread = new Map([root, ...leaves.slice(0, -32)].map(({ cid, data }) => [cid, data]))
  const control = new AbortController()
  const disk: BlockDisk = {
    clock: systemClock,
    async read(cid) {
      const data = unread.get(cid.toString())
      unread.delete(cid.toString())
      if (unread.size === 0) control.abort(new Error('all others were read'))
      return data ?? 'missing'
    },
    replace: async () => undefined,
    fetch: (_, signal) => unlessAborted(new Promise<never>(() => {}), signal),
  }
  const options = { isWhole: true, copiesOf: () => ReadableStream.from([]), signal: control.signal }
  await expect(readBack(disk, { cid: root.cid, maxDepth: -1 }, options)).rejects.toThrow('all others were read')
})
