import { describe, expect, it } from 'vitest'
import { allocateBuffer, assertNotFreed, borrowBuffers, releaseBuffer } from '../src/buffers.ts'

const BYTES = 256 * 1024
const filled = () => allocateBuffer(BYTES).fill(7)

describe('an owned buffer', () => {
  it('is empty in every view after its release, and refuses further use', () => {
    const buffer = filled()
    const part = buffer.subarray(10, 20)
    releaseBuffer(part)
    expect([buffer.length, part.length]).toEqual([0, 0])
    expect(() => assertNotFreed(part)).toThrow('after its owner had released it')
    expect(() => borrowBuffers([buffer])).toThrow('after its owner had released it')
  })

  it('stays whole until its last loan ends, however often the others are ended', () => {
    const buffer = filled()
    const [first, second] = [borrowBuffers([buffer]), borrowBuffers([buffer.subarray(5)])]
    releaseBuffer(buffer)
    first[Symbol.dispose]()
    first[Symbol.dispose]()
    expect(buffer.equals(filled())).toBe(true)
    second[Symbol.dispose]()
    expect(buffer.length).toBe(0)
  })

  it('outlasts a loan that ends before its release', () => {
    const buffer = filled()
    borrowBuffers([buffer])[Symbol.dispose]()
    expect(buffer.length).toBe(BYTES)
  })

  it('is not kept by a loan that was refused', () => {
    const [kept, freed] = [filled(), filled()]
    releaseBuffer(freed)
    expect(() => borrowBuffers([kept, freed])).toThrow()
    releaseBuffer(kept)
    expect(kept.length).toBe(0)
  })
})

it("never frees a caller's own memory, and does not take an empty block for a freed one", () => {
  const foreign = new Uint8Array(BYTES)
  releaseBuffer(foreign)
  expect(foreign.length).toBe(BYTES)
  expect(() => assertNotFreed(new Uint8Array())).not.toThrow()
})
