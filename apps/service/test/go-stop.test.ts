import { mkdir, mkdtemp, rm, symlink, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { CrdtFolder } from '@cluster/consensus-crdt'
import { MemoryLogger } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { loadConfig } from '../src/config/load.ts'
import { initFile } from '../src/config/schema.ts'
import { noteGoDatastore } from '../src/upgrade/go-datastore.ts'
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
  return { folder, write, stoppedAt }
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

it.each([
  ['stop time', 'pebble'],
  ['stop time', 'pebble/000002.log'],
  ['stop time', 'go-stopped'],
  ['fingerprint', 'pebble'],
  ['fingerprint', 'pebble/000002.log'],
  ['fingerprint', 'crdt/go-datastore'],
])("recording Go's %s fails if %s is unreadable", async (what, name) => {
  const { folder, write, stoppedAt } = await directory()
  const record = () =>
    what === 'stop time'
      ? stoppedAt('pebble')
      : noteGoDatastore(new CrdtFolder(join(folder, 'crdt')), join(folder, 'pebble'))
  await write('pebble/000001.sst', 'pins', 1_000)
  // Like a file that a running Go peer deletes after it was listed.
  await symlink('deleted', join(folder, 'pebble/000002.log'))
  await record()

  // Unlike a lack of permission, a loop stops root too.
  const path = join(folder, name)
  await rm(path, { recursive: true })
  await symlink(path, path)
  await expect(record()).rejects.toMatchObject({ code: 'DISK_FAILED', cause: { code: 'ELOOP' } })
})
