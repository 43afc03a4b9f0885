import { keyOf } from '@cluster/connector-kit'
import { rawBlock } from '@cluster/connector-kit/testing'
import { settle, VirtualClock } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { Fetcher } from '../src/fetcher.ts'
import { Source } from '../src/source.ts'

const { data, cid: text } = rawBlock('wanted')
const cid = CID.parse(text)

/** Starts a fetch in which node a gets the want-block, and b and c get want-haves. */
async function startFetch() {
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
  const reports = (source: Source, has: boolean) => fetcher.receive(source, { blocks: [], presences: [{ cid, has }] })
  const [a, b, c] = [connect('a'), connect('b'), connect('c')]
  const caller = new AbortController()
  const block = fetcher.fetch(cid, caller.signal, async (data) => data)
  expect(await asked()).toEqual(['a block', 'b have', 'c have'])
  return { clock, fetcher, connect, asked, reports, a, b, c, caller, block }
}

it('fetches a block from one node that has it, and cancels the other wants', async () => {
  const { fetcher, asked, reports, a, b, c, block } = await startFetch()
  for (const source of [b, c]) reports(source, true)
  expect(await asked()).toEqual([])
  fetcher.receive(a, { blocks: [{ cid, data }], presences: [] })
  expect(await block).toBe(data)
  expect(await asked()).toEqual(['b cancel', 'c cancel'])
})

it('switches nodes immediately if the first lacks the block or disconnects', async () => {
  const { fetcher, asked, reports, a, b, c } = await startFetch()
  reports(a, false)
  for (const source of [b, c]) reports(source, true)
  expect(await asked()).toEqual(['a cancel', 'b block'])
  fetcher.remove(b)
  expect(await asked()).toEqual(['c block'])
})

it('abandons an unresponsive node after a second, and does not pick it first next time', async () => {
  const { clock, fetcher, asked, reports, b, caller } = await startFetch()
  reports(b, true)
  await clock.advance(1_000)
  expect(await asked()).toEqual(['a cancel', 'b block', 'c have'])
  void fetcher.fetch(CID.parse(rawBlock('next').cid), caller.signal, async (data) => data)
  expect(await asked()).toContain('a have')
})

it('waits for a block that is still arriving, up to a timeout', async () => {
  const { clock, asked, reports, a, b, c } = await startFetch()
  for (const source of [b, c]) reports(source, true)
  const trickle = async (seconds: number) => {
    for (let i = 0; i < 2 * seconds; i++) {
      a.onData()
      await clock.advance(500)
    }
    return asked()
  }
  expect(await trickle(30)).toEqual([])
  expect(await trickle(1)).toEqual(['a cancel', 'b block'])
})

it('sends the want to a node that connects later', async () => {
  const { connect, asked } = await startFetch()
  connect('d')
  expect(await asked()).toEqual(['d have'])
})

it('resends wants until the caller aborts', async () => {
  const { clock, asked, caller, block } = await startFetch()
  await clock.advance(1_000)
  expect(await asked()).toEqual(['a block', 'b have', 'c have'])
  caller.abort(new Error('enough'))
  await expect(block).rejects.toThrow('enough')
  await clock.advance(60_000)
  expect(await asked()).toEqual(['a cancel', 'b cancel', 'c cancel'])
})

it('resolves when the block is added locally', async () => {
  const { fetcher, block } = await startFetch()
  fetcher.offer(keyOf(cid), data)
  expect(await block).toBe(data)
})

it('fails a fetch whose block cannot be used, and not the stream that delivered it', async () => {
  const { fetcher, a, caller } = await startFetch()
  const other = rawBlock('other')
  const block = { cid: CID.parse(other.cid), data: other.data }
  const fetched = fetcher.fetch(block.cid, caller.signal, () => {
    throw new Error('the disk is full')
  })
  fetcher.receive(a, { blocks: [block], presences: [] })
  await expect(fetched).rejects.toThrow('the disk is full')
})
