import { type Pin, pinOf } from '@cluster/interface'
import { fromHex, pinFromJson, toHex, vectors } from '@cluster/pinset/harness'
import { describe, expect, test } from 'vitest'
import { decodeLogOp, encodeLogOp } from '../../src/log/log-op.ts'
import { traceOf } from '../../src/log/trace-context.ts'

/**
 * Parses a newly submitted pin from the JSON that Go peers write for it. Unlike a stored pin, a submitted pin includes
 * the mode and the user allocations.
 */
const submitted = (json: unknown): Pin => {
  const { user_allocations: userAllocations } = json as { user_allocations: string[] | null }
  return { ...pinFromJson(json), userAllocations: userAllocations ?? [] }
}

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

describe('log commands', () => {
  for (const vector of vectors('logop')) {
    const op = (vector.value as { p?: number } | null)?.p
    if (vector.reject === true || op === 7) {
      test(`${vector.name}: is rejected, since Go ignores it`, () => {
        expect(() => decodeLogOp(fromHex(vector.hex))).toThrow()
      })
      continue
    }
    test(`${vector.name}: decodes to what Go reads`, () => {
      const decoded = decodeLogOp(fromHex(vector.hex))
      expect(decoded.type).toBe(op === 2 ? 'unpin' : 'pin')
      if (vector.pinJson !== undefined) expect(decoded.pin).toEqual(submitted(vector.pinJson))
    })
    test(`${vector.name}: round-trips through the explicit encoding`, () => {
      const decoded = decodeLogOp(fromHex(vector.hex))
      expect(decodeLogOp(encodeLogOp(decoded))).toEqual(decoded)
    })
  }

  test('carry the trace of the request that wrote them, as in Go', () => {
    const traced = vectors('logop').find(({ hex }) => hex.includes(toHex(new TextEncoder().encode('TraceID'))))
    const span = /a17384a7.*?c0(?=a174)/.exec(traced?.hex ?? '')?.[0] ?? 'none'
    const trace = '00-0102030405060708090a0b0c0d0e0f10-0102030405060708-01'
    expect(traceOf(fromHex(traced?.hex ?? ''))).toBe(trace)
    const encoded = encodeLogOp({ type: 'pin', pin: pinOf(CID), trace })
    expect(toHex(encoded)).toContain(span)
    expect(traceOf(encoded)).toBe(trace)
    expect(traceOf(encodeLogOp({ type: 'pin', pin: pinOf(CID) }))).toBeUndefined()
    expect(decodeLogOp(Uint8Array.from(encoded)).pin.cid).toBe(CID)
  })

  for (const vector of vectors('carry')) {
    const { entries, fresh } = vector.value as { entries: string[]; fresh: { type: number; pin: unknown }[] }
    test(`${vector.name}: each entry is decoded independently`, () => {
      const decoded = entries.map((hex) => decodeLogOp(fromHex(hex)))
      expect(decoded.map(({ pin }) => pin)).toEqual(fresh.map(({ pin }) => submitted(pin)))
    })
  }

  for (const vector of vectors('carry-live')) {
    const { entries } = vector.value as { entries: { index: number; command: string; hex: string }[] }
    test.each(entries)(
      `${vector.name}: entry $index ($command) is decoded independently, and round-trips`,
      ({ hex }) => {
        const decoded = decodeLogOp(fromHex(hex))
        expect(decoded.type).toBe('pin')
        expect(decodeLogOp(encodeLogOp(decoded))).toEqual(decoded)
      },
    )
  }

  const EXPLICIT = /^carry (explicit nil resets|duplicate metadata key|explicit nil mode and depth)$/
  for (const { name, value } of vectors('carry').filter((vector) => EXPLICIT.test(vector.name))) {
    test(`${name}: is encoded exactly in the form that resets a Go peer's fields`, () => {
      const hex = (value as { entries: string[] }).entries.at(-1) ?? ''
      expect(toHex(encodeLogOp(decodeLogOp(fromHex(hex))))).toBe(hex)
    })
  }

  test('are not encoded if no peer could decode them', () => {
    expect(() => encodeLogOp({ type: 'pin', pin: pinOf('no cid') })).toThrow()
    const pin = pinOf('QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmmq', { origins: ['no multiaddress'] })
    expect(() => encodeLogOp({ type: 'pin', pin })).toThrow()
  })
})
