import { join } from 'node:path'
import { eventually, MemoryLogger } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import { ALL, format1Folder, LARGE, SMALL } from './format-1.ts'
import { packBytes } from './nodes.ts'
import { type Moment, watch } from './power-cut.ts'
import { expectToSurvive, NO_LIMIT, type Promised } from './survival.ts'

vi.mock('node:fs/promises', async (original) => (await import('./power-cut.ts')).observed(await original()))

it('a crash at any step of the migration loses nothing, and the migration resumes', async () => {
  const folder = join(await format1Folder(), 'repo')
  const moments: [Moment, Promised][] = []
  const dags = [LARGE, SMALL]
  const promised = { blocks: ALL, pins: dags }
  const migrated = (log: MemoryLogger) =>
    eventually(() => log.lines.some(({ text }) => text.startsWith('migrated')) || log.lines.length === 0)
  {
    using _ = watch(folder, (moment) => moments.push([moment, promised]))
    const log = new MemoryLogger()
    const repo = await Repo.open(folder, NO_LIMIT, undefined, { log })
    await migrated(log)
    await repo.close()
  }
  expect(moments.map(([{ step }]) => step).join()).toContain('00000001.pack')
  await expectToSurvive(moments, { all: ALL, dags }, async (repo, log, copy) => {
    await migrated(log)
    expect(await packBytes(copy)).toBeGreaterThan(repo.size)
  })
})
