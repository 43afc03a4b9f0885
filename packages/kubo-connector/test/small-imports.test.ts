import { rawBlock, stream } from '@cluster/connector-kit/testing'
import { type Block, type BlockPutOptions, type HoldNode, pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { eventually, FakeKubo, settle, VirtualClock } from '@cluster/testkit'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { describe, expect, it, onTestFinished } from 'vitest'

const files = (count: number, bytes = 10_000) =>
  Array.from({ length: count }, (_, i) => rawBlock(`file ${i}`.padEnd(bytes)))
const cidsOf = (blocks: readonly Block[]) => blocks.map(({ cid }) => cid)
const FIRST = rawBlock('the first upload')

async function open() {
  const fake = await FakeKubo.start()
  const clock = new VirtualClock()
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: fake.api }), clock })
  onTestFinished(async () => {
    await kubo.stop()
    await fake[Symbol.asyncDispose]()
  })
  const nodes: HoldNode[] = []
  const ends: Promise<void>[] = []
  const onHold: BlockPutOptions['onHold'] = async (held, requestEnded) => {
    nodes.push(...held)
    ends.push(requestEnded)
  }
  const put = (block: Block, signal?: AbortSignal) =>
    kubo.blockPut(stream([block]), { onHold, ...(signal && { signal }) })
  /** Starts an upload that Kubo never answers, so that the next ones form a group. Returns a function that cancels it. */
  const occupy = async () => {
    const control = new AbortController()
    fake.fail('dag/import', { type: 'hang' }, 1)
    const hanging = put(FIRST, control.signal).catch(() => {})
    await eventually(() => fake.inFlight.get('dag/import') === 1)
    return async () => {
      await settle()
      control.abort()
      await hanging
    }
  }
  /** The blocks that are left after Kubo's own garbage collection. */
  const survivors = (blocks: readonly Block[]) => {
    fake.repo.collect()
    return blocks.filter(({ cid }) => fake.repo.local(CID.parse(cid)) !== undefined)
  }
  const counts = () => Object.fromEntries([...fake.counts].filter(([command]) => command !== 'version'))
  return { fake, kubo, clock, nodes, ends, onHold, put, occupy, survivors, counts }
}

const statusesOf = async (puts: readonly Promise<void>[]) =>
  (await Promise.allSettled(puts)).map(({ status }) => status)

describe('a lone small upload', () => {
  it('waits for no timer, and takes five requests on one connection per pool until it is pinned', async () => {
    const { fake, kubo, nodes, put, counts } = await open()
    for (const block of files(10)) {
      await put(block)
      await kubo.pin(pinOf(block.cid), { isOffline: true })
      for (const { cid } of nodes.splice(0)) await kubo.unpin(cid)
    }
    expect(counts()).toEqual({ 'dag/import': 10, 'pin/ls': 20, 'pin/add': 10, 'pin/rm': 10 })
    expect(fake.connections).toBe(2)
  })

  it('is checked for missing blocks before it is pinned, once its temporary pin is gone', async () => {
    const { fake, kubo, nodes, put } = await open()
    await put(FIRST)
    for (const { cid } of nodes) await kubo.unpin(cid)
    fake.repo.collect()
    await expect(kubo.pin(pinOf(FIRST.cid), { isOffline: true })).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
  })

  it('is checked for missing blocks when its first pin request has failed', async () => {
    const { fake, kubo, put } = await open()
    await put(FIRST)
    fake.contents.set(FIRST.cid, { type: 'missing' })
    await expect(kubo.pinLocal([FIRST.cid])).rejects.toThrow()
    await expect(kubo.pin(pinOf(FIRST.cid), { isOffline: true })).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
  })
})

describe('concurrent small uploads', () => {
  it('share one request and one temporary pin, after that of the first', async () => {
    const { nodes, ends, put, survivors, counts } = await open()
    const blocks = files(16)
    await Promise.all(blocks.map((block) => put(block)))
    await Promise.all(ends)
    expect(counts()).toEqual({ 'dag/import': 2 })
    expect(nodes.map(({ links }) => links)).toEqual([cidsOf(blocks.slice(0, 1)), cidsOf(blocks.slice(1))])
    expect(survivors(blocks)).toEqual(blocks)
  })

  it.each([
    { count: 130, bytes: 100, groups: [64, 64, 2] },
    { count: 12, bytes: 250_000, groups: [9, 3] },
  ])('form groups of a bounded size: $count of $bytes bytes', async ({ count, bytes, groups }) => {
    const { nodes, put, occupy } = await open()
    const vacate = await occupy()
    await Promise.all([...files(count, bytes).map((block) => put(block)), vacate()])
    expect(nodes.slice(1).map(({ links }) => links.length)).toEqual(groups)
  })

  it('report to their own callbacks', async () => {
    const { kubo, nodes, put } = await open()
    const others: HoldNode[] = []
    const onHold = async (held: readonly HoldNode[]) => void others.push(...held)
    const blocks = files(3)
    await Promise.all([...blocks.map((block) => put(block)), kubo.blockPut(stream([FIRST]), { onHold })])
    expect(nodes.flatMap(({ links }) => links)).toEqual(cidsOf(blocks))
    expect(others.flatMap(({ links }) => links)).toEqual([FIRST.cid])
  })

  it('do not wait for a slow source or a large upload', async () => {
    const { fake, kubo, onHold, put } = await open()
    const control = new AbortController()
    async function* stalled(blocks: readonly Block[]) {
      yield* blocks
      await new Promise(() => {})
    }
    const slow = [files(1), files(1, 300_000), files(65, 10)].map((blocks) =>
      kubo.blockPut(stalled(blocks), { onHold, signal: control.signal }),
    )
    await eventually(() => fake.inFlight.get('dag/import') === 2)
    await put(FIRST)
    control.abort()
    expect(await statusesOf(slow)).toEqual(['rejected', 'rejected', 'rejected'])
  })

  it('wait at most a second for a request that hangs', async () => {
    const { clock, put, occupy } = await open()
    await occupy()
    const puts = files(2).map((block) => put(block))
    await settle()
    await clock.advance(1_000)
    expect(await statusesOf(puts)).toEqual(['fulfilled', 'fulfilled'])
  })

  it('all fail if Kubo is unreachable, without another temporary pin for each', async () => {
    const { fake, nodes, put } = await open()
    await fake.stopListening()
    for (const failure of await Promise.allSettled(files(5).map((block) => put(block))))
      expect(failure).toMatchObject({ reason: { code: 'IPFS_UNREACHABLE' } })
    expect(nodes).toHaveLength(2)
  })
})

describe('the other uploads of a group are stored and protected', () => {
  const [one = FIRST, two = FIRST, three = FIRST] = files(3)

  it('if one has a block that does not match its CID', async () => {
    const { put, occupy, survivors } = await open()
    const vacate = await occupy()
    const puts = statusesOf([put(one), put({ cid: two.cid, data: FIRST.data }), put(three)])
    await vacate()
    expect(await puts).toEqual(['fulfilled', 'rejected', 'fulfilled'])
    expect(survivors([one, two, three])).toEqual([one, three])
  })

  it('if one links to a missing block', async () => {
    const { nodes, put, occupy, survivors } = await open()
    const data = dagCbor.encode([CID.parse(two.cid)])
    const incomplete = { cid: CID.createV1(dagCbor.code, await sha256.digest(data)).toString(), data }
    const vacate = await occupy()
    await Promise.all([put(one), put(incomplete), vacate()])
    expect(nodes.at(-1)?.links).toEqual([one.cid])
    expect(survivors([one])).toEqual([one])
  })

  it('if Kubo cannot pin their shared node', async () => {
    const { fake, put, occupy, survivors } = await open()
    const vacate = await occupy()
    const body = '{"Root":{"PinErrorMsg":"cannot decode"}}\n{"Stats":{"BlockCount":3}}\n'
    fake.fail('dag/import', { type: 'answer', status: 200, body }, 1)
    await Promise.all([put(one), put(two), vacate()])
    expect(survivors([one, two])).toEqual([one, two])
  })

  it('if their shared request hangs', async () => {
    const { fake, clock, put, occupy, survivors } = await open()
    const vacate = await occupy()
    fake.fail('dag/import', { type: 'hang' }, 1)
    const puts = Promise.all([put(one), put(two), vacate()])
    await eventually(() => fake.counts.get('dag/import') === 2)
    await clock.advance(10_000)
    await puts
    expect(survivors([one, two])).toEqual([one, two])
  })

  it('if one is cancelled while it waits, which is then not sent', async () => {
    const { put, occupy, survivors } = await open()
    const control = new AbortController()
    const vacate = await occupy()
    const [cancelled, other] = [put(one, control.signal), put(two)]
    await settle()
    control.abort(new RangeError('the client has left'))
    await expect(cancelled).rejects.toThrow('the client has left')
    await Promise.all([other, vacate()])
    expect(survivors([one, two])).toEqual([two])
  })

  it('if one is cancelled during their request', async () => {
    const { fake, kubo, survivors, counts } = await open()
    const control = new AbortController()
    const onHold = async ([node]: readonly HoldNode[]) => void (node?.links.length === 2 && control.abort())
    const puts = [{ block: one }, { block: two, signal: control.signal }, { block: three }].map(({ block, signal }) =>
      kubo.blockPut(stream([block]), { onHold, ...(signal && { signal }) }),
    )
    expect(await statusesOf(puts)).toEqual(['fulfilled', 'rejected', 'fulfilled'])
    await eventually(() => fake.inFlight.get('dag/import') === 0)
    expect(counts()).toEqual({ 'dag/import': 2 })
    expect(survivors([three])).toEqual([three])
  })
})

it('the request of a group is cancelled when all its uploads are', async () => {
  const { fake, ends, put, occupy } = await open()
  const control = new AbortController()
  const vacate = await occupy()
  fake.fail('dag/import', { type: 'hang' }, 1)
  const puts = statusesOf(files(2).map((block) => put(block, control.signal)))
  await vacate()
  await eventually(() => fake.counts.get('dag/import') === 2)
  control.abort()
  expect(await puts).toEqual(['rejected', 'rejected'])
  await Promise.all(ends)
  await eventually(() => fake.inFlight.get('dag/import') === 0)
})
