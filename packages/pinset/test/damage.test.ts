import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { flips, SeededRandom } from '@cluster/testkit'
import { ClassicLevel } from 'classic-level'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { damageIn } from '../src/level/damage.ts'

const FLIPS_PER_FILE = 30
const seed = Number(process.env.SEED ?? 1)

let root: string
let folder: string
beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'level-'))
  folder = join(root, 'whole')
  const random = new SeededRandom(1)
  for (let start = 0; start < 3; start++) {
    // Limit LevelDB's file sizes, to get many files. LevelDB stores random data uncompressed, and repetitive data
    // compressed.
    const level = await openLevel(folder, { writeBufferSize: 64 * 1024, maxFileSize: 64 * 1024 })
    for (let n = 0; n < 20; n++) {
      const batch = level.batch()
      for (let i = 0; i < 50; i++) batch.put(random.bytes(32), Buffer.from(`a value ${i} `.repeat(random.int(0, 20))))
      await batch.write()
    }
    await level.close()
  }
})
afterAll(() => rm(root, { recursive: true, force: true }))

const openLevel = async (path: string, options = {}) => {
  const level = new ClassicLevel<Uint8Array, Uint8Array>(path, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    ...options,
  })
  await level.open()
  return level
}

/** Reads all records from a copy of the directory, since LevelDB modifies the files that it opens. */
const contentOf = async (path: string): Promise<readonly string[]> => {
  const copy = await mkdtemp(join(root, 'copy-'))
  await cp(path, copy, { recursive: true })
  const level = await openLevel(copy)
  const records = await level.iterator().all()
  await level.close()
  await rm(copy, { recursive: true })
  return records.map(([key, value]) => `${Buffer.from(key).toString('hex')} ${Buffer.from(value)}`)
}

it('reports nothing for intact or absent files', async () => {
  expect(await damageIn(folder)).toBeUndefined()
  expect(await damageIn(join(root, 'nothing'))).toBeUndefined()
})

it('detects every bit flip that changes what LevelDB returns, except at the end of the last log', async () => {
  const damaged = join(root, 'damaged')
  await cp(folder, damaged, { recursive: true })
  const whole = await contentOf(folder)
  let found = 0
  for await (const flip of flips(damaged, new SeededRandom(seed), FLIPS_PER_FILE)) {
    if ((await damageIn(damaged)) !== undefined) found++
    else if (!/LOG|LOCK/.test(flip)) {
      const content = await contentOf(damaged)
      const isCut = flip.includes('.log') && content.length < whole.length && content.length >= whole.length - 50
      if (!isCut) expect(content, flip).toEqual(whole)
    }
  }
  expect(found).toBeGreaterThan(3 * FLIPS_PER_FILE)
})

it('does not treat the leftovers of an interrupted write as corruption', async () => {
  const killed = join(root, 'killed')
  await cp(folder, killed, { recursive: true })
  const names = await readdir(killed)
  const log = names.filter((name) => name.endsWith('.log')).at(-1) ?? 'no log'
  await writeFile(join(killed, '000999.ldb'), 'half a table that nothing refers to')
  const bytes = await readFile(join(killed, log))
  await writeFile(join(killed, log), bytes.subarray(0, -100))
  expect(await damageIn(killed)).toBeUndefined()
})

it('detects a page of zeros at the start of a log block, but accepts trailing zeros', async () => {
  const zeroed = join(root, 'zeroed')
  const level = await openLevel(zeroed)
  for (let n = 0; n < 100; n++) await level.put(Uint8Array.of(n), Buffer.alloc(1_000, 1))
  await level.close()
  const log = join(zeroed, (await readdir(zeroed)).find((name) => name.endsWith('.log')) ?? '')
  const bytes = await readFile(log)
  await writeFile(log, Buffer.concat([bytes, Buffer.alloc(4_096)]))
  expect(await damageIn(zeroed)).toBeUndefined()
  await writeFile(log, bytes.fill(0, 32_768, 32_768 + 4_096))
  expect(await damageIn(zeroed)).toContain('zeros instead of a record at byte 32768')
})
