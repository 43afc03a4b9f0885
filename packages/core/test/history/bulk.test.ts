import { type BulkLine, type CidText, ClusterError, pinOf, type RestoredPin } from '@cluster/interface'
import { memoryHistoryStores } from '@cluster/replica'
import { cidOf, each } from '@cluster/testkit'
import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { BATCH_MAX } from '../../src/claims/bulk/plan.ts'
import { ReadAhead } from '../../src/claims/bulk/read-ahead.ts'
import { Peers } from './peers.ts'

const [a, b] = [cidOf('a'), cidOf('b')]
const pin = (cid: CidText, options = {}): BulkLine => ({ type: 'pin', pin: pinOf(cid, options) })
const unpin = (cid: CidText): BulkLine => ({ type: 'unpin', cid })
const many = (count: number): CidText[] => Array.from({ length: count }, (_, n) => cidOf(`${n}`))

const followerOf = (peers: Peers): number => (peers.at(0).raft.isLeader ? 1 : 0)
const bulk = (peers: Peers, lines: Iterable<BulkLine>, at = 0, options = {}) =>
  peers.all(peers.at(at).cluster.bulk(each(lines), options))
const namesOf = async (peers: Peers, at = 0) =>
  new Map((await peers.all(peers.at(at).state.list())).map(({ cid, name }) => [cid, name]))
const writesOf = ({ calls }: Peers) => calls.filter((name) => /^Consensus\.(Write|Log)/.test(name))
const errorsOf = (results: readonly RestoredPin[]) => results.map(({ error }) => error).filter((error) => error !== '')

describe('a stream of changes', () => {
  it('has the effect and the results of its lines in order, through a follower', async () => {
    const peers = await Peers.start(3)
    const at = followerOf(peers)
    const cid = fc.constantFrom(...many(5))
    const line = fc.oneof(
      cid.map(unpin),
      fc.tuple(cid, fc.constantFrom('x', 'y')).map(([cid, name]) => pin(cid, { name })),
    )
    const model = new Map<CidText, string>()
    const expected = (line: BulkLine) => {
      if (line.type !== 'pin') return { cid: line.cid, change: model.delete(line.cid) ? 'remove' : 'keep', error: '' }
      const { cid, name } = line.pin
      const change = model.has(cid) ? 'change' : 'add'
      model.set(cid, name)
      return { cid, change, error: '' }
    }
    await fc.assert(
      fc.property(fc.array(line, { maxLength: 12 }), async (lines) => {
        expect(await bulk(peers, lines, at)).toMatchObject(lines.map(expected))
        expect(await namesOf(peers, at)).toEqual(model)
      }),
      { numRuns: 20, endOnFailure: true },
    )
  })

  it('reports an unchanged pin as kept in a dry run', async () => {
    const peers = await Peers.start(3)
    const once = { name: 'x', metadata: { k: 'v' }, replicationFactorMin: 1, replicationFactorMax: 1 }
    await bulk(peers, [pin(a, once), pin(b)])
    const lines = [pin(a, once), pin(b), pin(a, { ...once, name: 'y' }), pin(cidOf('c'))]
    const results = await bulk(peers, lines, 0, { isDryRun: true })
    expect(results.map(({ change, what }) => `${change} ${what}`)).toEqual(['keep ', 'keep ', 'change name', 'add '])
  })

  it('takes one call to the leader per batch, and its unpins are one operation', async () => {
    const peers = await Peers.start(3)
    const at = followerOf(peers)
    const cids = many(100)
    await bulk(
      peers,
      cids.map((cid) => pin(cid)),
      at,
    )
    const results = await bulk(peers, cids.map(unpin), at)
    expect(writesOf(peers)).toEqual(['Consensus.Write', 'Consensus.Write'])
    const { cluster } = peers.at(at)
    expect(await peers.run(cluster.operations())).toMatchObject([{ unpinned: 100, heldUntil: expect.any(Number) }])
    await peers.all(cluster.undo(results[0]?.operation ?? ''))
    expect((await namesOf(peers, at)).size).toBe(100)
  })

  it('is written one by one if the leader has no batches', async () => {
    const peers = await Peers.start(3)
    peers.unknown.add('Consensus.Write').add('Consensus.LogEntries')
    const at = followerOf(peers)
    expect(errorsOf(await bulk(peers, [pin(a), pin(b), unpin(a)], at))).toEqual([])
    expect([...(await namesOf(peers, at)).keys()]).toEqual([b])
  })

  it('commits large pins, and their unpins, in smaller batches', async () => {
    const peers = await Peers.start(3)
    const at = followerOf(peers)
    const cids = many(80)
    const metadata = { note: 'x'.repeat(60_000) }
    for (const lines of [cids.map((cid) => pin(cid, { metadata })), cids.map(unpin)])
      expect(errorsOf(await bulk(peers, lines, at))).toEqual([])
    expect(new Set(writesOf(peers))).toEqual(new Set(['Consensus.Write']))
    expect(writesOf(peers).length).toBeLessThan(cids.length / 4)
  })

  it.each(['in batches', 'one by one'])('waits while the log is full, when it writes %s', async (how) => {
    const peers = await Peers.start(3)
    if (how === 'one by one') peers.unknown.add('Consensus.Write').add('Consensus.LogEntries')
    const { raft } = peers.at([0, 1, 2].find((i) => peers.at(i).raft.isLeader) ?? 0)
    const full = vi.spyOn(raft, 'propose').mockRejectedValue(new ClusterError('BUSY', { queue: 'raft log', limit: 1 }))
    peers.clock.schedule(20_000, () => full.mockRestore())
    expect(errorsOf(await bulk(peers, [pin(a), pin(b)], followerOf(peers)))).toEqual([])
  })

  it('unpins nothing if a later update has no source, unless an earlier line may provide it', async () => {
    const peers = await Peers.start(1)
    const source = cidOf('source')
    await bulk(peers, [pin(a)])
    expect(errorsOf(await bulk(peers, [unpin(a), pin(b, { pinUpdate: source })]))).toHaveLength(2)
    expect([...(await namesOf(peers)).keys()]).toEqual([a])
    expect(errorsOf(await bulk(peers, [unpin(a), pin(source), pin(b, { pinUpdate: source })]))).toEqual([])
  })

  it('fails only the pin that cannot be encoded', async () => {
    const peers = await Peers.start(1)
    const results = await bulk(peers, [pin(a, { origins: ['nonsense'] }), pin(b)], 0, { maxRemovals: 0 })
    expect(results).toMatchObject([{ code: 'PIN_INVALID' }, { error: '' }])
    expect([...(await namesOf(peers)).keys()]).toEqual([b])
  })

  it('keeps the pins of a truncated input, and removes nothing', async () => {
    const peers = await Peers.start(1)
    await bulk(peers, [pin(a)])
    function* truncated() {
      yield pin(b)
      yield* Array(2 * BATCH_MAX).fill(unpin(a))
      throw new Error('truncated')
    }
    await expect(bulk(peers, truncated())).rejects.toThrow('truncated')
    expect((await namesOf(peers)).size).toBe(2)
  })

  it.each<BulkLine>([
    { type: 'invalid', cid: '', error: 'not JSON' },
    pin(b, { replicationFactorMin: 2, replicationFactorMax: 2 }),
  ])('removes nothing if a line fails, however much later (%#)', async (failing) => {
    const peers = await Peers.start(1)
    await bulk(peers, [pin(a)])
    const results = await bulk(peers, [unpin(a), ...many(2 * BATCH_MAX).map(unpin), failing])
    expect(errorsOf(results)).toEqual(['not removed, because 1 pin of the input failed', expect.any(String)])
    expect((await namesOf(peers)).size).toBe(1)
  })

  it('checks a pin against the unpin before it', async () => {
    const peers = await Peers.start(1)
    await bulk(peers, [pin(a), pin(b)])
    const direct = (cid: CidText) => [unpin(cid), pin(cid, { mode: 'direct' })]
    expect(errorsOf(await bulk(peers, direct(a)))).toEqual([expect.stringContaining('would drop the content')])
    expect(errorsOf(await bulk(peers, direct(b), 0, { purges: true }))).toEqual([])
  })

  it('reports the failed batch and ends when the leader is unreachable', async () => {
    const peers = await Peers.start(3)
    peers.blocked.add('Consensus.Write')
    const results: RestoredPin[] = []
    const run = async () => {
      for await (const batch of peers.at(followerOf(peers)).cluster.bulk(each([pin(a), pin(a)]))) results.push(...batch)
    }
    const outcome = expect(run()).rejects.toMatchObject({ code: 'PEER_UNREACHABLE' })
    await peers.pass(20_000)
    await outcome
    expect(results).toMatchObject([{ code: 'PEER_UNREACHABLE' }])
  })

  it('reads one batch ahead, and the whole input only if its results are not taken', async () => {
    const peers = await Peers.start(1)
    const cids = many(4 * BATCH_MAX)
    let read = 0
    function* lines() {
      for (const cid of cids) {
        read++
        yield pin(cid)
      }
    }
    const results = peers.at(0).cluster.bulk(each(lines()), { isDryRun: true })[Symbol.asyncIterator]()
    const first = await peers.run(results.next())
    await peers.pass(500)
    expect(read).toBeLessThanOrEqual(2 * BATCH_MAX)
    await peers.pass(1_000)
    expect(read).toBe(cids.length)
    const rest = await peers.all({ [Symbol.asyncIterator]: () => results })
    expect([...first.value, ...rest].map(({ cid }) => cid)).toEqual(cids)
  })
})

it('reading ahead returns every item once and in order, whenever it spools', async () => {
  const actions = fc.array(fc.constantFrom('next', 'spool', 'stop', 'wait'), { maxLength: 40 })
  await fc.assert(
    fc.property(fc.nat(40), actions, async (count, actions) => {
      const items = Array.from({ length: count }, (_, n) => n)
      await using readAhead = new ReadAhead(memoryHistoryStores(), each(items), { batchMax: 3 })
      const batches: (readonly number[])[] = []
      for (const action of actions) {
        if (action === 'next') batches.push(await readAhead.next())
        else if (action === 'wait') await Promise.resolve()
        else readAhead.spool(action === 'spool')
      }
      while (batches.at(-1)?.length !== 0) batches.push(await readAhead.next())
      expect(batches.flat()).toEqual(items)
      expect(Math.max(...batches.map(({ length }) => length))).toBeLessThanOrEqual(3)
    }),
  )
})
