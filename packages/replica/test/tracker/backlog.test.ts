import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Backlog } from '../../src/tracker/backlog.ts'
import { newOperation, type Operation, PLAIN_SHAPE } from '../../src/tracker/operation.ts'
import { waiting } from './waiting.ts'

const cids = fc.constantFrom(...'abcdefgh')
const accounts = fc.constantFrom('', 'ann', 'bjørn')
const times = fc.double({ noNaN: true })
const common = { account: accounts, createdAt: times, isBulk: fc.boolean() }
const shape = fc.oneof(
  fc.constant(PLAIN_SHAPE),
  fc.record({
    maxDepth: fc.integer({ min: -1, max: 2 }),
    needsRoot: fc.boolean(),
    pinUpdate: fc.option(cids, { nil: undefined }),
    origins: fc.array(fc.string({ unit: 'grapheme' }), { maxLength: 2 }),
  }),
)
const targets = fc.oneof(
  fc.record({ ...common, kind: fc.constantFrom('protect', 'unpin', 'remote') }),
  fc.record({ ...common, kind: fc.constant('pin'), shape, allocations: fc.constant([]) }),
)
const operations = fc
  .tuple(fc.boolean(), cids, targets, times, times)
  .map(([priority, ...fields]) => ({ ...newOperation(...fields), priority }))
const steps = fc.oneof(
  fc.record({ type: fc.constant('push'), operation: operations }),
  fc.record({ type: fc.constant('delete'), cid: cids }),
  fc.record({ type: fc.constant('renew'), cid: cids, createdAt: times }),
  fc.record({ type: fc.constant('shift'), account: accounts }),
)

describe('a backlog', () => {
  it('behaves like a Map under any sequence of operations', async () => {
    const agree = fc.property(fc.array(steps, { maxLength: 60, size: 'max' }), (all) => {
      const backlog = new Backlog()
      const model = new Map<string, Operation>()
      for (const step of all) {
        if (step.type === 'push' && !model.has(step.operation.cid)) {
          expect(backlog.push(step.operation)).toBe(true)
          model.set(step.operation.cid, step.operation)
        } else if (step.type === 'delete') {
          expect(backlog.delete(step.cid)).toBe(model.delete(step.cid))
        } else if (step.type === 'renew') {
          backlog.setCreatedAt(step.cid, step.createdAt)
          const known = model.get(step.cid)
          if (known !== undefined)
            model.set(step.cid, { ...known, target: { ...known.target, createdAt: step.createdAt } })
        } else if (step.type === 'shift') {
          const first = model.values().find(({ target }) => target.account === step.account)
          expect(backlog.shift(step.account)).toEqual(first)
          model.delete(first?.cid ?? '')
        }
        expect([backlog.size, ...backlog]).toEqual([model.size, ...model.values()])
        for (const cid of 'abcdefgh') expect(backlog.get(cid)).toEqual(model.get(cid))
      }
    })
    await fc.assert(agree, { numRuns: 50 })
  })

  it('continues an iteration after its next pages have been freed', () => {
    const backlog = new Backlog()
    for (let i = 0; i < 3_000; i++) backlog.push(waiting(`cid ${i}`, { ...PLAIN_SHAPE, origins: ['x'.repeat(1_000)] }))
    const list = backlog[Symbol.iterator]()
    list.next()
    for (let i = 0; i < 2_998; i++) backlog.shift('')
    expect(Array.from(list, ({ cid }) => cid)).toEqual(['cid 2998', 'cid 2999'])
  })

  it('rejects an operation that is too large for a record', () => {
    const backlog = new Backlog()
    expect(backlog.push(waiting('a', { ...PLAIN_SHAPE, origins: ['x'.repeat(5_000)] }))).toBe(false)
    expect(backlog.size).toBe(0)
  })

  it('stays bounded when one pin is repeatedly added and deleted behind another', () => {
    const backlog = new Backlog()
    backlog.push(waiting('stays'))
    let taken = 0
    for (; taken < 50_000 && backlog.push(waiting('a')); taken++) backlog.delete('a')
    expect(taken).toBeLessThan(11_000)
    expect(backlog.shift('')?.cid).toBe('stays')
    expect(backlog.push(waiting('a'))).toBe(true)
  })
})
