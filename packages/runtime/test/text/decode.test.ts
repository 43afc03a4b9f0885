import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeLossy, decodeText, Utf8Stream } from '../../src/text/decode.ts'

const utf16be = (text: string) => Buffer.from(text, 'utf16le').swap16()

describe('decodeText', () => {
  const text = '{"name": "Größe 大"}\n'
  it.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a mark', Buffer.from(`\ufeff${text}`)],
    ['UTF-16 as Windows writes it', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16 without a mark', Buffer.from(text, 'utf16le')],
    ['UTF-16, big-endian', utf16be(`\ufeff${text}`)],
    ['UTF-16, big-endian, without a mark', utf16be(text)],
  ])('reads %s', (_name, bytes) => {
    expect(decodeText(bytes)).toBe(text)
    expect(decodeLossy(bytes)).toBe(text)
  })

  it('rejects other encodings with the line and the cause', () => {
    expect(() => decodeText(Buffer.from('{\n"name": "caf\xe9"\n}', 'latin1'))).toThrow('line 2: the text is not UTF-8')
    // UTF-32 in both orders, gzip, and half a character of UTF-16.
    for (const hex of ['fffe00007b000000', '0000feff0000007b', '1f8b0800', 'fffe7b007d'])
      expect(() => decodeText(Buffer.from(hex, 'hex'))).toThrow('line 1: the text is not UTF-8')
    expect(decodeLossy(Buffer.from('caf\xe9', 'latin1'))).toBe('caf\ufffd')
  })
})

it('the result does not depend on chunking', async () => {
  const encode = { utf8: Buffer.from, utf16le: (text: string) => Buffer.from(text, 'utf16le'), utf16be }
  await fc.assert(
    fc.property(
      fc.json(),
      fc.constantFrom('utf8' as const, 'utf16le' as const, 'utf16be' as const),
      fc.integer({ min: 1, max: 9 }),
      (json, encoding, size) => {
        const bytes = encode[encoding](`\ufeff${json}`)
        const stream = new Utf8Stream()
        const pieces: Uint8Array[] = []
        for (let at = 0; at < bytes.length; at += size) pieces.push(stream.push(bytes.subarray(at, at + size)))
        pieces.push(stream.end())
        expect(Buffer.concat(pieces).toString().replace('\ufeff', '')).toBe(json)
        expect(decodeText(bytes)).toBe(json)
      },
    ),
  )
})
