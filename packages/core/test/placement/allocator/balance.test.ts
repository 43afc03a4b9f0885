import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Balance, withPeerReplaced } from '../../../src/placement/allocator/balance.ts'

/** Moves pins until no move helps. Returns the final allocations and the number of moves. */
function settled(pins: readonly (readonly string[])[], space: Record<string, number>, groups: Record<string, string>) {
  const peers = Object.keys(space)
  const countOf = (of: readonly (readonly string[])[]) =>
    new Map(peers.map((peer) => [peer, of.filter((pin) => pin.includes(peer)).length]))
  const facts = (of: readonly (readonly string[])[]) => ({
    pins: countOf(of),
    space: new Map(Object.entries(space)),
    groups: [new Map(Object.entries(groups))],
  })
  const balance = new Balance(facts(pins))
  let moves = 0
  const after = pins.map((pin) => {
    const move = balance.move(pin)
    if (move === undefined) return pin
    moves++
    return withPeerReplaced(pin, move.from, move.to)
  })
  return { after, moves, counts: countOf(after), planned: balance.shares, facts: facts(after) }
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

  const peers = ['a', 'b', 'c', 'd', 'e']
  const pinsOf = fc.array(fc.subarray(peers, { minLength: 1, maxLength: 4 }), { maxLength: 100 })
  const spaces = fc.record(Object.fromEntries(peers.map((peer) => [peer, fc.integer({ min: 1, max: 20 })])))
  it('performs the planned moves, keeps the replica count, and terminates', () => {
    fc.assert(
      fc.property(pinsOf, spaces, (pins, space) => {
        let now = settled(pins, space, {})
        for (const { peer, planned } of now.planned) expect(now.counts.get(peer)).toBe(planned)
        for (const [i, pin] of now.after.entries()) expect(new Set(pin).size).toBe(pins[i]?.length)
        for (let i = 0; i < 20 && now.moves > 0; i++) now = settled(now.after, space, {})
        expect(now.moves).toBe(0)
      }),
    )
  })
})
