import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { Turns } from '../../src/capacity/turns.ts'

/** Each round retries the named pins at once, and returns those that ran. None fits. */
function setup(sizes: Record<string, number | undefined>) {
  const clock = new VirtualClock()
  const turns = new Turns(clock)
  const pins = Object.entries(sizes).map(([cid, size]) => ({ cid, size, fillings: 1 }))
  const round = (cids = Object.keys(sizes)) => {
    const running = pins.filter((pin) => cids.includes(pin.cid) && turns.take({ ...pin }))
    for (const pin of running) {
      pin.fillings++
      turns.end({ hasFit: false })
    }
    return running.map(({ cid }) => cid).join()
  }
  return { clock, round }
}

it('each pin gets a turn, the smallest first, although larger ones always retry just before it', () => {
  const { round } = setup({ large: 5, unknown: undefined, huge: 9, small: 1 })
  const order = Array.from({ length: 8 }, () => round())
  expect(order.slice(0, 2)).toEqual(['large', 'small'])
  expect(new Set(order).size).toBe(4)
})

it('a pin that holds up no other is tried each time', () => {
  const { round } = setup({ large: 5 })
  expect([round(), round()]).toEqual(['large', 'large'])
})

it('a pin that has moved away loses its turn', async () => {
  const { clock, round } = setup({ large: 5, small: 1 })
  expect([round(), round(['large'])]).toEqual(['large', ''])
  await clock.advance(11 * 60_000)
  expect(round(['large'])).toBe('large')
})
