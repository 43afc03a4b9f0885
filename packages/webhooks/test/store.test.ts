import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { openStore } from '../src/store.ts'

/** Returns the rows that the store had, and adds one. */
async function reopen(folder: string, logger: MemoryLogger, key: string): Promise<readonly string[]> {
  const store = await openStore(folder, logger)
  const table = await store.table('events')
  table.write(key, 1)
  await store.close()
  return [...table.loaded].map(([key]) => key)
}

it.each([/\.log$/, /^MANIFEST/])('reports a flipped bit in the file %s, and stores events again', async (name) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'webhooks-'))
  const logger = new MemoryLogger()
  await reopen(folder.path, logger, 'lost')
  const file = join(folder.path, readdirSync(folder.path).find((each) => name.test(each)) ?? '')
  writeFileSync(
    file,
    readFileSync(file).map((byte, at) => (at === 12 ? byte ^ 1 : byte)),
  )
  await reopen(folder.path, logger, 'kept')
  expect(await reopen(folder.path, logger, 'last')).toEqual(['kept'])
  expect(logger.lines).toMatchObject([{ level: 'error', text: expect.stringContaining('corrupt') }])
})
