import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const DIST = join(import.meta.dirname, '../dist')
const source = readFileSync(join(DIST, 'program.cjs'), 'utf8')

it.each([
  ['ajv-compiler', 'AjvCompiler'],
  ['fast-json-stringify-compiler', 'SerializerSelector'],
  ['light-my-request', 'inject'],
  ['pino', 'pino'],
  ['prom-client', 'Registry'],
  ['socks', 'SocksClient'],
  ['yaml', 'parseDocument'],
])('the bundle loads %s from a separate file', (name, exported) => {
  expect(source.includes(`require("./${name}.cjs")`)).toBe(true)
  expect(createRequire(import.meta.url)(join(DIST, `${name}.cjs`))[exported]).toBeTypeOf('function')
})
