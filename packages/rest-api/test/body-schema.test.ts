import { expect, it } from 'vitest'
import * as z from 'zod'
import { ZOD } from '../src/contract/body-zod.ts'

const texts = ZOD.dictionary(z.string())

it('a dictionary checks the value of every key, and names the key', () => {
  const { error } = texts.safeParse(JSON.parse('{"a":"","b":1,"__proto__":{}}'))
  expect(error?.issues.map(({ path }) => path)).toEqual([['b'], ['__proto__']])
})

it.each([null, ['a'], 'a', 1])('%j is not a dictionary', (value) => {
  expect(texts.safeParse(value).error?.issues).toMatchObject([{ message: expect.stringContaining('expected record') }])
})

it('a dictionary has the JSON Schema of a record', () => {
  expect(z.toJSONSchema(texts)).toEqual(z.toJSONSchema(z.record(z.string(), z.string())))
})
