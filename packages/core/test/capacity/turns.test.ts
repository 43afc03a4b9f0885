import { expect, it } from 'vitest'
import { Turns } from '../../src/capacity/turns.ts'

it('a pin that fits gets its turn, although larger ones always retry just before it', () => {
  const turns = new Turns()
  const round = () => {
    const running = ['large', 'huge', 'small'].filter((cid) => turns.take(cid))
    for (const cid of running) turns.end(cid, { hasFit: cid === 'small' })
    return running
  }
  expect([round(), round(), round()]).toEqual([['large'], ['huge'], ['small']])
})

it('a pin that holds up no other is tried each time', () => {
  const turns = new Turns()
  turns.take('large')
  turns.end('large', { hasFit: false })
  expect(turns.take('large')).toBe(true)
})
