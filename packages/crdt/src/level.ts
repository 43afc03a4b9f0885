import type { AbstractChainedBatch, AbstractLevel } from 'abstract-level'

/** An abstract-level database with `keyEncoding: 'utf8'` and `valueEncoding: 'view'`, and with `getSync`. */
export type Level = AbstractLevel<string | Buffer | Uint8Array, string, Uint8Array>
export type Batch = AbstractChainedBatch<Level, string, Uint8Array>

/** The keys that start with `prefix`, which must end in an ASCII character. */
const under = (prefix: string): { gte: string; lt: string } => ({
  gte: prefix,
  lt: prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1),
})

const CHUNK = 256

/** Yields the entries whose keys start with `prefix`, without that prefix, from one snapshot. */
export async function* scan(level: Level, prefix: string): AsyncGenerator<readonly (readonly [string, Uint8Array])[]> {
  const iterator = level.iterator(under(prefix))
  try {
    for (let found = await iterator.nextv(CHUNK); found.length > 0; found = await iterator.nextv(CHUNK))
      yield found.map(([key, value]) => [key.slice(prefix.length), value])
  } finally {
    await iterator.close()
  }
}

export const NOTHING = new Uint8Array(0)
export const toJson = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value))
export const fromJson = <T>(bytes: Uint8Array): T => JSON.parse(Buffer.from(bytes).toString())
