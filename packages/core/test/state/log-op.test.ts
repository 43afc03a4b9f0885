import { type Pin, pinOf } from '@cluster/interface'
import { describe, expect, test } from 'vitest'
import { decodeLogOp, encodeLogOp } from '../../src/state/log-op.ts'
import { pinFromJson } from '../../src/state/read-pin-json.ts'
import { traceOf } from '../../src/state/trace-context.ts'
import { fromHex, toHex, vectors } from '../golden-vectors.ts'

/** Go's JSON of a pin that was not stored: the submitted mode and the user allocations are in it. */
const submitted = (json: unknown): Pin => {
  const { user_allocations: userAllocations } = json as { user_allocations: string[] | null }
  return { ...pinFromJson(json), userAllocations: userAllocations ?? [] }
}

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

describe('commands of the log', () => {
  for (const vector of vectors('logop')) {
    const op = (vector.value as { p?: number } | null)?.p
    if (vector.reject === true || op === 7) {
      test(`${vector.name}: is refused, as Go ignores it`, () => {
        expect(() => decodeLogOp(fromHex(vector.hex))).toThrow()
      })
      continue
    }
    test(`${vector.name}: decodes to what Go reads`, () => {
      const decoded = decodeLogOp(fromHex(vector.hex))
      expect(decoded.type).toBe(op === 2 ? 'unpin' : 'pin')
      if (vector.pinJson !== undefined) expect(decoded.pin).toEqual(submitted(vector.pinJson))
    })
    test(`${vector.name}: survives our own, explicit form`, () => {
      const decoded = decodeLogOp(fromHex(vector.hex))
      expect(decodeLogOp(encodeLogOp(decoded))).toEqual(decoded)
    })
  }

  test('tell which request has written them, as Go does', () => {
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
    test(`${vector.name}: each entry is read by itself`, () => {
      const decoded = entries.map((hex) => decodeLogOp(fromHex(hex)))
      expect(decoded.map(({ pin }) => pin)).toEqual(fresh.map(({ pin }) => submitted(pin)))
    })
  }

  for (const vector of vectors('carry-live')) {
    const { entries } = vector.value as { entries: { index: number; command: string; hex: string }[] }
    test.each(entries)(
      `${vector.name}: entry $index ($command) is read by itself, and survives our form`,
      ({ hex }) => {
        const decoded = decodeLogOp(fromHex(hex))
        expect(decoded.type).toBe('pin')
        expect(decodeLogOp(encodeLogOp(decoded))).toEqual(decoded)
      },
    )
  }

  const EXPLICIT = /^carry (explicit nil resets|duplicate metadata key|explicit nil mode and depth)$/
  for (const { name, value } of vectors('carry').filter((vector) => EXPLICIT.test(vector.name))) {
    test(`${name}: we write exactly the form that resets a Go peer`, () => {
      const hex = (value as { entries: string[] }).entries.at(-1) ?? ''
      expect(toHex(encodeLogOp(decodeLogOp(fromHex(hex))))).toBe(hex)
    })
  }

  test('what no peer could read is not encoded', () => {
    expect(() => encodeLogOp({ type: 'pin', pin: pinOf('no cid') })).toThrow()
    const pin = pinOf('QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmmq', { origins: ['no multiaddress'] })
    expect(() => encodeLogOp({ type: 'pin', pin })).toThrow()
  })
})
