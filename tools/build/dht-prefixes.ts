import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Plugin } from 'esbuild'

const FILE = 'dht-prefixes.bin'

/**
 * Moves kad-dht's table of 65,536 key prefixes into a binary file in `folder`, which takes 256 KB of a peer's memory.
 * As an array literal, the table takes 900 KB, because V8 keeps both the source and the array. All supported platforms
 * are little-endian.
 */
export const dhtPrefixes = (folder: string): Plugin => ({
  name: 'dht-prefixes',
  setup(builder) {
    builder.onLoad({ filter: /kad-dht.*generated-prefix-list\.js$/ }, async ({ path }) => {
      const table: { default: number[] } = await import(pathToFileURL(path).href)
      await mkdir(folder, { recursive: true })
      await writeFile(join(folder, FILE), Uint32Array.from(table.default))
      return {
        contents: `import { readFileSync } from 'node:fs'
          const bytes = readFileSync(import.meta.dirname + '/${FILE}')
          export default new Uint32Array(bytes.buffer, bytes.byteOffset, bytes.length / 4)`,
      }
    })
  },
})
