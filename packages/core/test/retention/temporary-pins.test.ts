import { EventEmitter } from 'node:events'
import { type CidText, type HoldNode, pinOf } from '@cluster/interface'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { encode } from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { describe, expect, it, onTestFinished } from 'vitest'
import { TemporaryPins } from '../../src/retention/temporary-pins.ts'
import { Ledger } from '../../src/tracker/ledger.ts'
import { MemoryLedger } from '../../src/tracker/memory-ledger.ts'
import { cidOf } from '../support/cids.ts'
import { FakeIpfs } from '../support/fake-ipfs.ts'
import { MemoryState } from '../support/memory-state.ts'

const file = cidOf('a file')
const node: HoldNode = { cid: cidOf('its node'), links: [file] }
const ENDED = Promise.resolve()

const world = () => {
  const clock = new VirtualClock()
  const [ipfs, ledger, state] = [new FakeIpfs(), new MemoryLedger(), new MemoryState()]
  const busy = new Set<CidText>()
  const operations = Object.assign(new EventEmitter(), { has: (cid: CidText) => busy.has(cid) })
  const holds = () => {
    const deps = { self: 'me', ipfs, ledger: new Ledger(ledger), state, operations, clock, logger: new MemoryLogger() }
    const made = new TemporaryPins(deps)
    onTestFinished(() => made.stop())
    return made
  }
  const isKept = async (afterMs: number) => {
    await settle()
    await clock.advance(afterMs)
    return ipfs.journal.length === 0
  }
  return { clock, ipfs, ledger, state, busy, operations, holds, isKept }
}

describe('the temporary pin of an add', () => {
  it('is removed as soon as the real pin exists', async () => {
    const { ledger, state, busy, operations, holds, isKept } = world()
    const held = holds()
    await held.begin([node], ENDED)
    expect(await isKept(30_000)).toBe(true)
    busy.add(file)
    state.apply({ type: 'pin', pin: { ...pinOf(file), allocations: ['me'] } })
    expect(await isKept(600_000)).toBe(true)
    busy.delete(file)
    operations.emit('done', file)
    expect(await isKept(0)).toBe(false)
    expect(ledger.marks.size).toBe(0)
  })

  it('stays until IPFS has pinned all its links, in any order', async () => {
    const { ledger, state, operations, holds, isKept } = world()
    const [held, links] = [holds(), ['one', 'two', 'three'].map((name) => cidOf(name))]
    await held.begin([{ ...node, links }], ENDED)
    for (const link of links) state.apply({ type: 'pin', pin: { ...pinOf(link), allocations: ['me'] } })
    for (const link of links.toReversed()) {
      expect(await isKept(1_000)).toBe(true)
      await ledger.set(link, 'held')
      operations.emit('done', link)
    }
    expect(await isKept(0)).toBe(false)
  })

  it('stays at least until its own pin request has ended', async () => {
    const { holds, isKept } = world()
    const request = Promise.withResolvers<void>()
    await holds().begin([{ ...node, links: [] }], request.promise)
    expect(await isKept(600_000)).toBe(true)
    request.resolve()
    expect(await isKept(0)).toBe(false)
  })

  it('is removed after a minute if the add fails and no pin follows', async () => {
    const { holds, isKept } = world()
    await holds().begin([node], ENDED)
    expect(await isKept(58_000)).toBe(true)
    expect(await isKept(5_000)).toBe(false)
  })

  it('is removed after a crash and restart', async () => {
    const { ipfs, busy, operations, holds, isKept } = world()
    const killed = holds()
    await killed.begin([node], ENDED)
    await killed.stop()
    ipfs.blocks.set(node.cid, encode({ links: [CID.parse(file)] }))
    busy.add(file)
    const next = holds()
    await next.start()
    expect(await isKept(100_000)).toBe(true)
    busy.delete(file)
    operations.emit('done', file)
    expect(await isKept(0)).toBe(false)
  })

  it('is searched for in the background, so that a long ledger does not delay the start', async () => {
    const { ipfs, ledger, holds, isKept } = world()
    const read = Promise.withResolvers<void>()
    ledger.list = async function* () {
      await read.promise
      yield [[node.cid, 'adding']]
    }
    ipfs.blocks.set(node.cid, encode({ links: [] }))
    await holds().start()
    expect(await isKept(0)).toBe(true)
    read.resolve()
    expect(await isKept(0)).toBe(false)
  })

  it('is removed once IPFS is reachable again', async () => {
    const { ipfs, ledger, holds, isKept } = world()
    await holds().begin([node], ENDED)
    ipfs.away = true
    await isKept(100_000)
    expect(ledger.marks.get(node.cid)).toBe('adding')
    ipfs.away = false
    await isKept(5_000)
    expect(ledger.marks.size).toBe(0)
  })
})
