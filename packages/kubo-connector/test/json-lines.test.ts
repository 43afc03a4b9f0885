import { describe, expect, it } from 'vitest'
import { JsonLines } from '../src/json-lines.ts'

describe('newline-delimited JSON', () => {
  const read = (...chunks: Uint8Array[]) => {
    const lines = new JsonLines()
    return [...chunks.flatMap((chunk) => lines.push(chunk)), ...lines.end()]
  }
  const bytes = (text: string) => new TextEncoder().encode(text)

  it('can be split anywhere, even inside a character', () => {
    const whole = bytes('{"a":"ü"}\n\n{"b":2}')
    for (let i = 0; i <= whole.length; i++) {
      expect(read(whole.subarray(0, i), whole.subarray(i))).toEqual([{ a: 'ü' }, { b: 2 }])
    }
  })

  it('can be empty', () => {
    expect(read()).toEqual([])
    expect(read(bytes('\n'), bytes(' \n'))).toEqual([])
  })

  it('rejects invalid JSON and overlong lines', () => {
    expect(() => read(bytes('{"a":1}\n{"b"'))).toThrow('IPFS sent invalid JSON')
    const chunks = Array.from({ length: 6 }, () => bytes('x'.repeat(1024 * 1024)))
    expect(() => read(...chunks)).toThrow('line that is too long')
  })
})
