import { execFile } from 'node:child_process'
import { readdir, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { silentLogger } from '@cluster/runtime'
import { expect, test } from 'vitest'
import type { HardState } from '../../src/core/types.ts'
import { inspect } from '../../src/inspect/inspect.ts'
import { FileStorage } from '../../src/storage/file-storage.ts'
import { nodeFileSystem } from '../../src/storage/file-system.ts'
import { command, configurationEntry, noop, snapshotMeta, voters } from '../../src/testing/entries.ts'
import { temporaryFolder } from './temporary-folder.ts'

async function smallLog(): Promise<string> {
  const folder = await temporaryFolder()
  const storage = new FileStorage({ folder, nodeId: 'a', segmentBytes: 4_000, logger: silentLogger })
  await storage.open()
  const entries = [configurationEntry(1, 1, voters('a', 'b')), noop(2, 2), command(3, 2, 'hello')]
  await storage.write({ truncateFrom: undefined, entries, hardState: { term: 2, vote: 'a' } })
  await storage.write({ truncateFrom: 3, entries: [command(3, 4, 'bye')], hardState: { term: 4, vote: undefined } })
  const sink = await storage.createSnapshot(snapshotMeta(2, 2))
  await sink.write(Buffer.from('state'))
  await sink.commit()
  await storage.close()
  return folder
}

async function linesOf(folder: string) {
  const lines = await Array.fromAsync(inspect(nodeFileSystem, folder))
  return { text: lines.map(({ text }) => text).join('\n'), isDamaged: lines.some(({ isDamage }) => isDamage) }
}

test('shows entries, terms, votes and snapshots', async () => {
  const { text, isDamaged } = await linesOf(await smallLog())
  expect(isDamaged).toBe(false)
  expect(text).toBe(
    [
      'segment 000000000001.wal',
      '  byte 40, frame 1: entry 1, term 1, configuration, a (voter), b (voter)',
      '  byte 40, frame 1: entry 2, term 2, noop, 0 bytes',
      '  byte 40, frame 1: entry 3, term 2, command, 5 bytes',
      '  byte 40, frame 1: term 2, vote for a',
      '  byte 88, frame 2: truncate from entry 3',
      '  byte 88, frame 2: entry 3, term 4, command, 3 bytes',
      '  byte 88, frame 2: term 4, no vote',
      '  written by a, 2 frames up to byte 120',
      'snapshot 2-2.snapshot',
      '  index 2, term 2, 5 bytes',
      '  peerset of entry 1: a (voter), b (voter), c (voter)',
      'summary: term 4, no vote, entries 1 to 3, newest snapshot at entry 2',
    ].join('\n'),
  )
})

test('shows the group ID, and the index from which a readmitted server votes', async () => {
  const folder = await temporaryFolder()
  const storage = new FileStorage({ folder, nodeId: 'a', segmentBytes: 4_000, logger: silentLogger })
  await storage.open()
  const write = (hardState: HardState) => storage.write({ truncateFrom: undefined, entries: [], hardState })
  await write({ term: 1, vote: undefined, group: '' })
  await write({ term: 2, vote: 'b', group: '0123abcd', since: 9 })
  await storage.close()
  const { text, isDamaged } = await linesOf(folder)
  expect(isDamaged).toBe(false)
  expect(text).toContain('frame 1: term 1, no vote, no group ID yet\n')
  const state = 'term 2, vote for b, group 0123abcd, readmitted, cannot vote before entry 9'
  expect(text).toContain(`frame 2: ${state}\n`)
  expect(text).toContain(`summary: ${state}, no entries, no snapshot`)
})

test('shows a torn write without removing it, and corruption with its offset', async () => {
  const folder = await smallLog()
  const path = join(folder, 'wal', '000000000001.wal')
  const bytes = await readFile(path)
  bytes.fill(7, 128, 148)
  await writeFile(path, bytes)
  const torn = await linesOf(folder)
  expect(torn.text).toContain('torn write up to byte 148')
  expect(torn.isDamaged).toBe(false)
  expect((await readFile(path)).equals(bytes)).toBe(true)
  bytes[68] = 0xff
  await writeFile(path, bytes)
  const damaged = await linesOf(folder)
  expect(damaged.isDamaged).toBe(true)
  expect(damaged.text).toContain(`DAMAGED: ${path} is corrupt at byte 40: a checksum does not match, but frame 2`)
  expect(await readdir(join(folder, 'wal'))).toEqual(['000000000001.wal'])
})

test('reports every problem that would keep the storage from opening', async () => {
  const refusals: readonly [why: string, harm: (log: string) => Promise<void>][] = [
    ['the file is truncated: it was created with 4000 bytes', (log) => truncate(log, 2_000)],
    ['its header says it is segment 1', (log) => rename(log, log.replace('1.wal', '2.wal'))],
    ['there is a snapshot, but no log', (log) => rm(log)],
  ]
  for (const [why, harm] of refusals) {
    const folder = await smallLog()
    await harm(join(folder, 'wal', '000000000001.wal'))
    const { text, isDamaged } = await linesOf(folder)
    expect(text).toContain(why)
    expect(isDamaged).toBe(true)
    await expect(new FileStorage({ folder, nodeId: 'a', logger: silentLogger }).open()).rejects.toThrow(why)
  }
})

test('runs from the command line', async () => {
  const main = fileURLToPath(new URL('../../src/inspect/main.ts', import.meta.url))
  const run = (...args: string[]) =>
    new Promise<{ code: number; stdout: string; stderr: string }>((resolve) => {
      execFile(process.execPath, ['--conditions=@cluster/source', main, ...args], (err, stdout, stderr) => {
        resolve({ code: typeof err?.code === 'number' ? err.code : 0, stdout, stderr })
      })
    })
  const folder = await smallLog()
  const [fine, nothing, usage] = await Promise.all([run('inspect', folder), run('inspect', join(folder, 'x')), run()])
  expect(fine).toMatchObject({ code: 0, stderr: '' })
  expect(fine.stdout).toContain('summary: term 4')
  expect(nothing).toMatchObject({ code: 2, stderr: expect.stringContaining('ENOENT') })
  expect(usage).toMatchObject({ code: 2, stderr: expect.stringContaining('raft inspect DIR') })
})
