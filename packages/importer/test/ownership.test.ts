import { expect, test } from 'vitest'
import { createImporter, type ImportOptions } from '../src/importer.ts'
import type { PutBlock } from '../src/nodes.ts'
import { file, upload } from './uploads.ts'

const rootsWith = (options: Partial<ImportOptions>, put: PutBlock) =>
  createImporter({ ...options, wrap: true })(upload(file('a', Buffer.alloc(600_000)), file('b', 'small')), {
    allocate: (size) => new Uint8Array(size),
    put,
    emit: async () => {},
  })

const free: PutBlock = async (_, { buffer }) => {
  if (buffer instanceof ArrayBuffer) buffer.transfer(0)
}

test.each([false, true])('a sink that frees each block gets the same DAG (raw leaves: %s)', async (rawLeaves) => {
  expect(await rootsWith({ rawLeaves }, free)).toEqual(await rootsWith({ rawLeaves }, async () => {}))
})
