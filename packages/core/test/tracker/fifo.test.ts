import { describe, expect, it } from 'vitest'
import { Fifo } from '../../src/tracker/fifo.ts'

describe('a keyed FIFO queue', () => {
  it('returns members in insertion order, without the deleted ones', () => {
    const fifo = new Fifo<string, number>()
    for (const [i, key] of [...'abcde'].entries()) fifo.push(key, i)
    expect(fifo.shift()).toBe(0)
    fifo.delete('c')
    expect(fifo.shift()).toBe(1)
    fifo.push('a', 9)
    expect([...fifo]).toEqual([3, 4, 9])
    expect([fifo.shift(), fifo.shift(), fifo.shift(), fifo.shift()]).toEqual([3, 4, 9, undefined])
    fifo.push('z', 7)
    expect(fifo.shift()).toBe(7)
  })

  it('stays fast when it is long', () => {
    const fifo = new Fifo<number, number>()
    const length = 300_000
    for (let i = 0; i < length; i++) fifo.push(i, i)
    let sum = 0
    // If each shift walked over the previously deleted entries, this would take minutes.
    for (let i = 0; i < length; i++) sum += fifo.shift() ?? 0
    expect(sum).toBe((length * (length - 1)) / 2)
  })
})
