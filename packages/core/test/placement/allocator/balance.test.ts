import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { FailureDomains } from '../../../src/holdings/domains.ts'
import { Balance, withPeerReplaced } from '../../../src/placement/allocator/balance.ts'

interface Options {
  /** The size of each pin. By default, 1. */
  readonly sizes?: readonly number[]
  readonly full?: readonly string[]
  readonly racks?: Record<string, string>
}

/** Moves each pin once if that helps. Returns the final allocations and the number of moves. */
function settled(
  pins: readonly (readonly string[])[],
  space: Record<string, number>,
  groups: Record<string, string>,
  { sizes = [], full = [], racks = {} }: Options = {},
) {
  const loadsOf = (of: readonly (readonly string[])[]) =>
    new Map(
      Object.keys(space).map((peer) => {
        const held = of.flatMap((pin, i) => (pin.includes(peer) ? [sizes[i] ?? 1] : []))
        return [peer, { pins: held.length, bytes: held.reduce((a, b) => a + b, 0) }]
      }),
    )
  const balance = new Balance({
    loads: loadsOf(pins),
    space: new Map(Object.entries(space)),
    full: new Set(full),
    domains: new FailureDomains(
      new Map(Object.entries(groups).map(([peer, group]) => [peer, [group, racks[peer] ?? '']])),
      Object.keys(space),
    ),
  })
  let moves = 0
  const after = pins.map((pin, i) => {
    const move = balance.best(pin, sizes[i] ?? 1)
    if (move === undefined) return pin
    balance.apply(move, sizes[i] ?? 1)
    moves++
    return withPeerReplaced(pin, move.from, move.to)
  })
  const loads = loadsOf(after)
  const counts = new Map([...loads].map(([peer, load]) => [peer, load.pins]))
  return { after, moves, loads, counts, planned: balance.shares }
}

describe('rebalancing', () => {
  it('fills a new, empty peer', () => {
    const pins = Array.from({ length: 300 }, (_, i) => (i % 2 === 0 ? ['a', 'b'] : ['b', 'a']))
    const { counts, moves } = settled(pins, { a: 1, b: 1, c: 1 }, {})
    expect(counts.get('c')).toBeGreaterThan(180)
    expect(moves).toBe(counts.get('c'))
  })

  it('gives a larger disk more pins', () => {
    const pins = Array.from({ length: 400 }, () => ['a'])
    const { counts } = settled(pins, { a: 1, b: 3 }, {})
    expect(counts.get('b')).toBeGreaterThan(280)
    expect(counts.get('b')).toBeLessThanOrEqual(300)
  })

  it('keeps the replicas of a pin in different groups', () => {
    const pins = Array.from({ length: 100 }, () => ['a', 'b'])
    const { after } = settled(pins, { a: 1, b: 1, c: 1 }, { a: 'east', b: 'west', c: 'west' })
    for (const pin of after) expect(pin).toContain('a')
  })

  it('tells apart racks of the same name in different regions', () => {
    const pins = Array.from({ length: 20 }, () => ['a', 'b', 'c', 'd'])
    const regions = { a: 'east', b: 'east', c: 'west', d: 'west', e: 'east' }
    const racks = { a: '1', b: '2', c: '1', d: '2', e: '2' }
    const { after, moves } = settled(pins, { a: 1, b: 1, c: 1, d: 1, e: 1 }, regions, { racks })
    expect(moves).toBeGreaterThan(0)
    for (const pin of after) expect(pin).toEqual(expect.arrayContaining(['a', 'c', 'd']))
  })

  it('moves nothing to a full peer', () => {
    const pins = Array.from({ length: 20 }, () => ['a'])
    expect(settled(pins, { a: 1, b: 1 }, {}, { full: ['b'] }).moves).toBe(0)
  })

  const peers = ['a', 'b', 'c', 'd', 'e']
  const pinsOf = fc.array(fc.subarray(peers, { minLength: 1, maxLength: 4 }), { maxLength: 100 })
  const spaces = fc.record(Object.fromEntries(peers.map((peer) => [peer, fc.integer({ min: 1, max: 20 })])))
  it('performs the planned moves, keeps the replica count, and terminates', async () => {
    await fc.assert(
      fc.property(pinsOf, spaces, fc.array(fc.nat(1_000_000), { minLength: 100 }), (pins, space, sizes) => {
        let now = settled(pins, space, {}, { sizes })
        for (const { peer, planned, plannedBytes } of now.planned)
          expect(now.loads.get(peer)).toEqual({ pins: planned, bytes: plannedBytes })
        for (const [i, pin] of now.after.entries()) expect(new Set(pin).size).toBe(pins[i]?.length)
        for (let i = 0; i < 20 && now.moves > 0; i++) now = settled(now.after, space, {}, { sizes })
        expect(now.moves).toBe(0)
      }),
    )
  })
})
