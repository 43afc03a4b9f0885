/**
 * Measures encoding and decoding speed, compared with JSON and with a plain copy of the same bytes.
 * Run: node --conditions=@cluster/source packages/msgpack/bench/codec.ts
 */

import { deepStrictEqual } from 'node:assert'
import { array, bytes, field, nullable, struct, text, uint } from '../src/index.ts'

const entry = struct('hashicorp', {
  index: field('Index', uint()),
  term: field('Term', uint()),
  type: field('Type', uint()),
  data: field('Data', nullable(bytes())),
})
const message = struct('hashicorp', { leader: field('Leader', text()), entries: field('Entries', array(entry)) })
const value = {
  leader: '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M',
  entries: Array.from({ length: 64 }, (_, i) => ({
    index: 1e6 + i,
    term: 7,
    type: 0,
    data: new Uint8Array(300).fill(i),
  })),
}
const encoded = message.encode(value)
const json = JSON.stringify(value, (_, v) => (v instanceof Uint8Array ? Buffer.from(v).toString('base64') : v))

/** Nanoseconds per run, best of several rounds. */
const measure = (run: () => unknown): number => {
  let best = Number.POSITIVE_INFINITY
  for (let round = 0; round < 15; round++) {
    const start = process.hrtime.bigint()
    for (let i = 0; i < 500; i++) run()
    best = Math.min(best, Number(process.hrtime.bigint() - start) / 500)
  }
  return best
}

const copy = measure(() => encoded.slice())
const rows = {
  'copy the bytes': copy,
  encode: measure(() => message.encode(value)),
  decode: measure(() => message.decode(encoded)),
  'JSON.stringify with base64': measure(() =>
    JSON.stringify(value, (_, v) => (v instanceof Uint8Array ? Buffer.from(v).toString('base64') : v)),
  ),
  'JSON.parse': measure(() => JSON.parse(json)),
}
deepStrictEqual(message.decode(encoded), value)
console.log(`an append message of 64 entries of 300 bytes (${encoded.length} bytes)`)
for (const [name, ns] of Object.entries(rows)) {
  console.log(`${name.padEnd(28)} ${(ns / 1000).toFixed(1).padStart(8)} us  ${(ns / copy).toFixed(1)}x copy`)
}
