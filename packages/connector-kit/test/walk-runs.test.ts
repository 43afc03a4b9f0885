import { walkDag } from '@cluster/connector-kit'
import { node, rawBlock } from '@cluster/connector-kit/testing'
import { yieldToEventLoop } from '@cluster/runtime'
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
