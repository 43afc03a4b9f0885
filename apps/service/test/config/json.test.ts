import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { JsonError, parseJsonObject } from '../../src/config/json.ts'

function refusalOf(text: string): string {
  try {
    parseJsonObject(text)
  } catch (err) {
    if (err instanceof JsonError) return err.message
    throw err
  }
  return ''
}

it('parses like JSON.parse, or reports the position of the error without quoting any strings', async () => {
  const SECRET = 'hunter2'
  const object = fc.dictionary(fc.string(), fc.oneof(fc.jsonValue(), fc.constant(SECRET)))
  const slip = fc.constantFrom('', ',', '//', '"', '{', ']', "'", '\u201c', '\u00a0', '#', 'True')
  await fc.assert(
    fc.property(object, slip, fc.nat(), (value, inserted, place) => {
      const text = JSON.stringify(value, undefined, 2)
      const at = place % (text.length + 1)
      const written = text.slice(0, at) + inserted + text.slice(at)
      let expected: unknown
      try {
        expected = JSON.parse(written)
      } catch {
        const message = refusalOf(written)
        expect(message).toMatch(/^invalid JSON: .+ \(line \d+, column \d+\)$/)
        expect(message).not.toContain(SECRET)
        return
      }
      expect(parseJsonObject(written)).toEqual(expected)
    }),
  )
})
