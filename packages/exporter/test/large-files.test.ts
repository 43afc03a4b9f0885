import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { importZeros } from '@cluster/importer/harness'
import { expect, it } from 'vitest'
import { rangesOf, Store } from './store.ts'
import { LARGE_FILES } from './variants.ts'

const KUBO: Record<string, string> = JSON.parse(readFileSync(join(import.meta.dirname, 'golden/zeros.json'), 'utf8'))

it.each(LARGE_FILES.map((file) => [file.name, file] as const))(
  "a file gets Kubo's CID, and reads back: %s",
  async (name, { variant, size }) => {
    const store = new Store()
    const root = await importZeros(size, variant, store.put)
    expect(`${root}`).toBe(KUBO[name])
    expect((await store.node(root)).size).toBe(size)
    for (const range of rangesOf(size))
      expect((await store.read(root, range)).equals(Buffer.alloc(range.end - range.start))).toBe(true)
  },
)
