import { eventually, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import { WriteBuffer } from '../src/write-buffer.ts'

let clock: VirtualClock
let logger: MemoryLogger
let written: Record<string, number>[]
let buffer: WriteBuffer<number>
let write: (values: ReadonlyMap<string, number>) => Promise<void>

beforeEach(() => {
  clock = new VirtualClock()
  logger = new MemoryLogger()
  written = []
  write = async (values) => void written.push(Object.fromEntries(values))
  buffer = new WriteBuffer({ clock, logger, waitMs: 100, max: 3, write: (values) => write(values) })
})

describe('buffered values', () => {
  it('are written in one batch after a delay, with the last value of each CID', async () => {
    buffer.put('a', 1)
    buffer.put('b', 2)
    buffer.put('a', 3)
    await clock.advance(99)
    expect(written).toEqual([])
    expect([buffer.get('a'), buffer.has('c')]).toEqual([3, false])
    await clock.advance(1)
    await eventually(() => expect(written).toEqual([{ a: 3, b: 2 }]))
    expect(buffer.isEmpty).toBe(true)
  })

  it('are readable until their write completes, and the newest wins', async () => {
    let end = () => {}
    write = () =>
      new Promise((resolve) => {
        end = resolve
      })
    buffer.put('a', 1)
    const flushed = buffer.flush()
    await settle()
    await settle()
    expect(buffer.get('a')).toBe(1)
    buffer.put('a', 2)
    end()
    await flushed
    expect(buffer.get('a')).toBe(2)
  })

  it('apply backpressure when the buffer is full', async () => {
    for (const cid of ['a', 'b']) buffer.put(cid, 1)
    await buffer.room()
    expect(written).toEqual([])
    buffer.put('c', 1)
    await buffer.room()
    expect(written).toEqual([{ a: 1, b: 1, c: 1 }])
  })

  it('stay buffered if a write fails, which is logged and reported to the next caller', async () => {
    const works = write
    write = () => Promise.reject(new Error('the disk is full'))
    buffer.put('a', 1)
    await clock.advance(100)
    await eventually(() => expect(logger.lines).toHaveLength(1))
    expect(logger.lines[0]).toMatchObject({ level: 'error', fields: { err: { message: 'the disk is full' } } })
    buffer.put('b', 1)
    await expect(buffer.room()).rejects.toThrow('the disk is full')
    buffer.put('a', 2)
    write = works
    await buffer.room()
    expect(written).toEqual([{ a: 2, b: 1 }])
  })
})
