import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { Walker } from '../src/walker.ts'
import { cidOfNode, encodeNode } from '../src/wire.ts'

const nodeOf = (priority: number, size: number, links: readonly string[] = []) =>
  encodeNode(links, { priority, elements: [{ key: '/k', value: new Uint8Array(size) }], tombstones: [] })

test.each([
  [100, 40],
  [500_000, 4],
])('a node of %d bytes with 40 links to such nodes starts %d fetches', async (size, fetches) => {
  const below = Array.from({ length: 40 }, (_, n) => n.toString(16).padStart(64, '0'))
  const head = nodeOf(1, size, below)
  let started = 0
  const fetch = (cid: unknown) => {
    if (`${cid}` === `${cidOfNode(head.id)}`) return Promise.resolve(head.bytes)
    started++
    return new Promise<Uint8Array>(() => {})
  }
  const dag = { has: () => false, missing: new Set<string>() }
  const deps = { dag, transport: { fetch }, onProgress() {}, clock: new VirtualClock(), logger: new MemoryLogger() }
  new Walker(deps).fetchHeads([head.id])
  await settle()
  expect(started).toBe(fetches)
})
