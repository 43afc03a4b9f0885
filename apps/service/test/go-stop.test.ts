import { mkdir, mkdtemp, rm, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { loadConfig } from '../src/config/load.ts'
import { initFile } from '../src/config/schema.ts'
import { goStoppedAt } from '../src/upgrade/go-stop.ts'

async function directory() {
  const folder = await mkdtemp(join(tmpdir(), 'go-stop-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const logger = new MemoryLogger()
  const write = async (name: string, text: string, seconds: number) => {
    const path = join(folder, name)
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, text)
    await utimes(path, seconds, seconds)
  }
  await write('service.json', JSON.stringify(initFile()), 1)
  const { config } = await loadConfig({ folder, env: {}, logger })
  const stoppedAt = (datastore?: string) => {
    const formerData = datastore === undefined ? undefined : { folder: join(folder, datastore), kind: 'go' as const }
    return goStoppedAt({ configFolder: folder, config, logger, formerData })
  }
  return { write, stoppedAt }
}

it("Go stopped at its datastore's last write; a rollback moves that time, but a copy does not", async () => {
  const { write, stoppedAt } = await directory()
  await write('pebble/000001.sst', 'old', 1_000)
  await write('pebble/000002.log', 'pins', 2_000)
  expect(await stoppedAt('pebble')).toBe(2_000_000)
  await write('pebble/000002.log', 'pins', 3_000)
  expect(await stoppedAt('pebble')).toBe(2_000_000)
  await write('pebble/000003.log', 'more pins', 4_000)
  expect(await stoppedAt('pebble')).toBe(4_000_000)
  await write('go-stopped', 'rubbish', 5_000)
  expect(await stoppedAt('pebble')).toBe(4_000_000)
})

it('a Go raft peer stopped at the last write to the log that it has set aside', async () => {
  const { write, stoppedAt } = await directory()
  await write('raft.old.1/raft.db', 'before a rollback', 1_000)
  await write('raft.old.0/cluster', 'ours', 2_000)
  expect(await stoppedAt()).toBeUndefined()
  await write('raft.old.0/raft.db', 'latest run', 3_000)
  expect(await stoppedAt()).toBe(3_000_000)
  await write('raft.old.0/raft.db', 'second run', 5_000)
  await write('raft.old.0/snapshots/2-20-4000000/meta.json', '{}', 4_000)
  expect(await stoppedAt()).toBe(5_000_000)
})
