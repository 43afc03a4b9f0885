import { type Pin, PinType, pinOf } from '@cluster/interface'
import { MemoryState } from '@cluster/pinset/harness'
import { cidOf } from '@cluster/testkit'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { AllocationCounts, SAMPLE_MAX } from '../../src/holdings/allocation-counts.ts'

const pin = (n: number, peers: number): Pin => ({
  ...pinOf(cidOf(`${n}`)),
  allocations: ['a', 'b', 'c'].slice(0, peers),
})

function watch(state: MemoryState) {
  const counts = new AllocationCounts(state)
  state.onChange((changes) => counts.apply(changes))
  return async () => (await counts.list({})).toSorted()
}

it('follows writes, also those during its scan, and snapshots', () =>
  fc.assert(
    fc.asyncProperty(fc.array(fc.tuple(fc.nat(5), fc.nat(6)), { size: 'medium' }), async (steps) => {
      const state = new MemoryState(1)
      state.pin(pin(0, 1), pin(1, 2), pin(2, 3))
      const list = watch(state)
      for (const [n, action] of steps) {
        if (action <= 3) state.pin(pin(n, action))
        else if (action === 4) state.unpin(cidOf(`${n}`))
        else if (action === 5) state.replace([pin(n, 1), pin(n + 1, 2), pin(n + 2, 3)])
        else void list()
        await Promise.resolve()
      }
      expect(await list()).toEqual(
        [...new Set(state.pins.values().map(({ allocations }) => allocations.length))].sort(),
      )
    }),
  ))

it('scans again only when it has run out of examples', async () => {
  const state = new MemoryState(SAMPLE_MAX)
  const list = watch(state)
  await list()
  const scans = vi.spyOn(state, 'list')
  const many = Array.from({ length: SAMPLE_MAX }, (_, n) => pin(n, 1))
  state.pin(...many, pin(-1, 1), pin(-2, 2), { ...pin(-3, 0), type: PinType.meta })
  state.unpin(...many.slice(1).map(({ cid }) => cid))
  expect([await list(), scans.mock.calls.length]).toEqual([[1, 2], 0])
  state.pin(pin(0, 2))
  expect([await list(), scans.mock.calls.length]).toEqual([[1, 2], 1])
  state.pin(pin(-1, 2))
  expect([await list(), scans.mock.calls.length]).toEqual([[2], 1])
})
