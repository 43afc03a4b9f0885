import { rawBlock } from '@cluster/ipfs-connector/testing'
import { settle, VirtualClock } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { keyOf } from '../../src/dag/block-key.ts'
import { Fetcher } from '../../src/embedded/bitswap/fetcher.ts'
import { Source } from '../../src/embedded/bitswap/source.ts'

const { data, cid: text } = rawBlock('wanted')
const cid = CID.parse(text)

/** A search in which node a was asked for the block, and b and c whether they have it. */
async function search() {
  const clock = new VirtualClock()
  const fetcher = new Fetcher(clock)
  const sent: string[] = []
  const connect = (name: string) => {
    const source = new Source(
      async ({ wants = [] }) => void sent.push(...wants.map(({ kind }) => `${name} ${kind}`)),
      clock,
    )
    fetcher.add(source)
    return source
  }
  const asked = () => settle().then(() => sent.splice(0).sort())
  const says = (source: Source, has: boolean) => fetcher.receive(source, { blocks: [], presences: [{ cid, has }] })
  const [a, b, c] = [connect('a'), connect('b'), connect('c')]
  const caller = new AbortController()
  const block = fetcher.fetch(cid, caller.signal)
  expect(await asked()).toEqual(['a block', 'b have', 'c have'])
  return { clock, fetcher, connect, asked, says, a, b, c, caller, block }
}

it('gets a block from one of the nodes that have it, and tells the others', async () => {
  const { fetcher, asked, says, a, b, c, block } = await search()
  for (const source of [b, c]) says(source, true)
  expect(await asked()).toEqual([])
  fetcher.receive(a, { blocks: [{ cid, data }], presences: [] })
  expect(await block).toBe(data)
  expect(await asked()).toEqual(['b cancel', 'c cancel'])
})

it('turns to another node at once if the first lacks the block or goes away', async () => {
  const { fetcher, asked, says, a, b, c } = await search()
  says(a, false)
  for (const source of [b, c]) says(source, true)
  expect(await asked()).toEqual(['a cancel', 'b block'])
  fetcher.remove(b)
  expect(await asked()).toEqual(['c block'])
})

it('leaves a silent node after a second, and does not begin with it next time', async () => {
  const { clock, fetcher, asked, says, b, caller } = await search()
  says(b, true)
  await clock.advance(1_000)
  expect(await asked()).toEqual(['a cancel', 'b block', 'c have'])
  void fetcher.fetch(CID.parse(rawBlock('next').cid), caller.signal)
  expect(await asked()).toContain('a have')
})

it('waits for a block whose bytes are coming, but not for ever', async () => {
  const { clock, asked, says, a, b, c } = await search()
  for (const source of [b, c]) says(source, true)
  const trickle = async (seconds: number) => {
    for (let i = 0; i < 2 * seconds; i++) {
      a.heard()
      await clock.advance(500)
    }
    return asked()
  }
  expect(await trickle(30)).toEqual([])
  expect(await trickle(1)).toEqual(['a cancel', 'b block'])
})

it('asks a node that connects later', async () => {
  const { connect, asked } = await search()
  connect('d')
  expect(await asked()).toEqual(['d have'])
})

it('asks again until the caller gives up', async () => {
  const { clock, asked, caller, block } = await search()
  await clock.advance(1_000)
  expect(await asked()).toEqual(['a block', 'b have', 'c have'])
  caller.abort(new Error('enough'))
  await expect(block).rejects.toThrow('enough')
  await clock.advance(60_000)
  expect(await asked()).toEqual(['a cancel', 'b cancel', 'c cancel'])
})

it('ends when the block is added here', async () => {
  const { fetcher, block } = await search()
  fetcher.offer(keyOf(cid), data)
  expect(await block).toBe(data)
})
