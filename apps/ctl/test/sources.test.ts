import { appendFileSync, mkdtempSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { contentOf } from '../src/sources.ts'

const BYTES = 3_000_000

/** Reads a file that is changed after the first chunk, and returns the number of bytes read. */
async function readDuring(change: (path: string) => void): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'sources-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'file')
  writeFileSync(path, Buffer.alloc(BYTES))
  utimesSync(path, 1, 1)
  let bytes = 0
  for await (const chunk of contentOf(path)) {
    if (bytes === 0) change(path)
    bytes += chunk.length
  }
  return bytes
}

it.each<[string, (path: string) => void]>([
  ['truncated', (path) => truncateSync(path)],
  ['overwritten', (path) => writeFileSync(path, Buffer.alloc(BYTES, 1))],
  ['overwritten with more data', (path) => writeFileSync(path, Buffer.alloc(BYTES + 1, 1))],
])('a file that is %s while it is read is an error', async (_, change) => {
  await expect(readDuring(change)).rejects.toThrow('file changed while it was being read')
})

it('a file may be appended to or deleted while it is read, as a log is', async () => {
  expect(await readDuring((path) => appendFileSync(path, 'x'))).toBe(BYTES + 1)
  expect(await readDuring((path) => rmSync(path))).toBe(BYTES)
})
