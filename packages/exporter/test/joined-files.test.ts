import { createImporter, joinFiles } from '@cluster/importer'
import { file, upload } from '@cluster/importer/harness'
import type { DagLink } from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'
import * as fc from 'fast-check'
import * as raw from 'multiformats/codecs/raw'
import { expect, it } from 'vitest'
import { Store } from './store.ts'

/** With chunks this small, 700 bytes make a tree of three levels. */
const CHUNK = 4

const contentOf = (size: number, seed: number) => Buffer.alloc(size, `${seed} of the part ${seed}`)

async function imported(store: Store, content: Uint8Array): Promise<DagLink> {
  const importFiles = createImporter({ cidVersion: 1, chunker: `size-${CHUNK}` })
  const [root] = await importFiles(upload(file('', content)), { put: store.put, emit: async () => {} })
  return root ?? expect.unreachable()
}

async function joined(store: Store, [first = Buffer.of(), ...others]: readonly Uint8Array[]): Promise<DagLink> {
  const files = await Array.fromAsync(others, (content) => imported(store, content))
  return joinFiles([await imported(store, first), ...files], {
    put: store.put,
    get: (cid) => (cid.code === raw.code ? expect.unreachable('a leaf is read') : store.get(cid)),
  })
}

it('files of whole chunks join to the DAG that their content gets in one import', async () => {
  const chunks = fc.array(fc.constantFrom(0, 1, 2, 86, 173, 174, 175, 348), { maxLength: 5 })
  await fc.assert(
    fc.asyncProperty(chunks, fc.nat(2 * CHUNK), async (counts, lastSize) => {
      const parts = [...counts.map((count) => count * CHUNK), lastSize].map(contentOf)
      expect(await joined(new Store(), parts)).toEqual(await imported(new Store(), Buffer.concat(parts)))
    }),
    { numRuns: 15 },
  )
})

it('files of any size join to a file that reads back, also in ranges', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.nat(200), { minLength: 1, maxLength: 20 }), fc.nat(), async (sizes, at) => {
      const store = new Store()
      const parts = sizes.map(contentOf)
      const whole = Buffer.concat(parts)
      const root = parseCid((await joined(store, parts)).cid)
      expect(await store.read(root)).toEqual(whole)
      const start = at % (whole.length + 1)
      expect(await store.read(root, { start, end: whole.length })).toEqual(whole.subarray(start))
    }),
    { numRuns: 15 },
  )
})
