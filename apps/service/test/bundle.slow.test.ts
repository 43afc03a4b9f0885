import { hash } from 'node:crypto'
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
  ['yaml', 'parseDocument'],
])('the bundle loads %s from a separate file', (name, exported) => {
  expect(source.includes(`require("./${name}.cjs")`)).toBe(true)
  expect(createRequire(import.meta.url)(join(DIST, `${name}.cjs`))[exported]).toBeTypeOf('function')
})

it('the bundle reads a DHT table whose keys hash to their prefixes', () => {
  expect(source.includes('dht-prefixes.bin')).toBe(true)
  const table = readFileSync(join(DIST, 'dht-prefixes.bin'))
  const key = Buffer.concat([Buffer.of(0x12, 32)], 34)
  for (const prefix of [0, 1, 0x1234, 0xffff]) {
    key.writeUInt32BE(table.readUInt32LE(4 * prefix), 2)
    expect(hash('sha256', key, 'buffer').readUInt16BE()).toBe(prefix)
  }
})
