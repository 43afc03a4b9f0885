import { mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, it, onTestFinished } from 'vitest'
import { SparseFile } from '../src/download/sparse-file.ts'

it('writes the same bytes, wherever the runs of zeros and the chunks begin and end', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'sparse-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'file')
  const length = fc.oneof(fc.constantFrom(0, 1, 4095, 4096, 4097, 8192), fc.nat(10_000))
  const run = fc.tuple(length, fc.constantFrom(0, 1)).map(([size, byte]) => Buffer.alloc(size, byte))
  const chunk = fc.array(run, { maxLength: 4 }).map((runs) => Buffer.concat(runs))
  await fc.assert(
    fc.property(fc.array(chunk, { maxLength: 5 }), (chunks) => {
      const file = new SparseFile(openSync(path, 'w'))
      for (const data of chunks) file.append(data)
      file.close({ keepsLastZeros: true, flushes: false })
      expect(readFileSync(path).equals(Buffer.concat(chunks))).toBe(true)
    }),
  )
})
