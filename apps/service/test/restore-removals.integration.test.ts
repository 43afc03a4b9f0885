import { createReadStream, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { checkBackup, saveBackup, withTrailer } from '@cluster/runtime/backup'
import { MemoryLogger } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { withoutSecrets } from '../src/backup/without-secrets.ts'
import { runImport } from '../src/state/run-import.ts'
import { runRestore } from '../src/state/run-restore.ts'
import { goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const PIN = '{"cid":"QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6"}\n'

function save(file: string, hour: number, counts: Record<string, number>) {
  const facts = { cluster: 'lost', index: hour, time: `2020-12-20T${hour}:00:00.000Z` }
  return saveBackup(withTrailer(Readable.from([PIN]), { ...facts, admissions: { secretId: 'secret', counts } }), file)
}

it.each(['restore', 'import'])(
  'state %s keeps the removals of the file and of newer pinset backups',
  async (command) => {
    const folder = temporaryFolder()
    for (const name of ['identity.json', 'service.json']) writeFileSync(join(folder, name), goldenText(name))
    mkdirSync(join(folder, 'backups'))
    const file = join(folder, 'given')
    await save(file, 10, { member: 0, first: 1, second: 0 })
    await save(join(folder, 'backups/interim-20201220T110000Z.backup'), 11, { second: 1 })
    const session = { folder, force: true, logger: new MemoryLogger(), env: {} }
    const given = { session, file, say() {}, input: Readable.from([]), output: new PassThrough() }
    const overrides = { replicationFactorMin: 0, replicationFactorMax: 0, allocations: '', allowEmpty: false }
    await (command === 'import' ? runImport({ ...given, ...overrides }) : runRestore({ ...given, isDryRun: false }))
    expect(JSON.parse(readFileSync(join(folder, 'raft.admissions'), 'utf8')).bySecret).toEqual({
      secret: { member: 0, first: 1, second: 1 },
    })
  },
)

it('the pinned copy of a backup has its removals', async () => {
  const file = join(temporaryFolder(), 'given')
  await save(file, 10, { removed: 1 })
  for (const copy of [createReadStream(file), withoutSecrets(file)])
    expect((await checkBackup(copy, file)).admissions?.counts).toEqual({ removed: 1 })
})
