import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { IMAGE_BYTES_MAX, PREVIEW_BYTES, previewKindOf } from '../src/page/preview-kind.ts'

const kindOf = (file: Buffer) => previewKindOf(file.subarray(0, PREVIEW_BYTES), BigInt(file.length))

test.each(['\x89PNG\r\n\x1a\n', '\xff\xd8\xff\xe0', 'GIF89a', 'RIFF\n\0\0\0WEBP', '\0\0\0 ftypavif'])(
  '%j starts an image, which is shown unless it is too large',
  (signature) => {
    const start = Buffer.from(signature, 'latin1')
    expect(previewKindOf(start, BigInt(IMAGE_BYTES_MAX)).kind).toBe('image')
    expect(previewKindOf(start, BigInt(IMAGE_BYTES_MAX + 1)).kind).toBe('large-image')
  },
)

test.each(['<svg xmlns="http://www.w3.org/2000/svg"/>', '<!doctype html><p>', ''])('%j is plain text', (text) =>
  expect(kindOf(Buffer.from(text))).toEqual({ kind: 'text', text, isTruncated: false }),
)

test('Windows line ends are line ends', () => expect(kindOf(Buffer.from('a\r\nb'))).toMatchObject({ text: 'a\nb' }))

test.each(['a\0b', 'caf\xe9', 'RIFF\0\0\0\0WAVE'])('%j has no preview', (bytes) =>
  expect(kindOf(Buffer.from(bytes, 'latin1')).kind).toBe('binary'),
)

test('a long text is cut between two characters', () =>
  fc.assert(
    fc.property(fc.nat(4), fc.constantFrom('a', 'ü', '€', '😀'), (shift, char) => {
      const whole = 'x'.repeat(shift) + char.repeat(PREVIEW_BYTES + 1)
      const preview = kindOf(Buffer.from(whole))
      const text = preview.kind === 'text' && preview.isTruncated ? preview.text : ''
      expect(whole.startsWith(text)).toBe(true)
      expect(PREVIEW_BYTES - Buffer.byteLength(text)).toBeOneOf([0, 1, 2, 3])
    }),
    { numRuns: 30 },
  ))
