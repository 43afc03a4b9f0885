import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { PINSET_BACKUP, PinKey, PUBLIC_BACKUPS } from '@cluster/interface'
import { withTrailer } from '@cluster/runtime/backup'
import { writeStream } from '@cluster/runtime/files'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { loadPeer } from '../src/daemon/load-peer.ts'
import { failureLine } from '../src/failure.ts'
import { runImport } from '../src/state/run-import.ts'
import { runRestore } from '../src/state/run-restore.ts'
import { storedStateOf } from '../src/state/stored-state.ts'
import { goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const cid = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const request = { id: 'a'.repeat(16), account: 'admin', cid, name: 'docs', origins: [], mode: 'recursive' }
const options = { replicationFactorMin: -1, replicationFactorMax: -1, createdAt: 1, keep: 3 }
const VERSION = { request: { ...request, ...options, metadata: { [PinKey.savedFrom]: 'a:/docs' } }, allocations: [] }
const PINSET = { cid, metadata: { [PinKey.savedFrom]: PINSET_BACKUP } }
const say = () => undefined

describe.each(['restore', 'import'])('state %s', (command) => {
  /** Returns the state of a new peer with Kubo after the command, preceded by the error, if any. */
  async function load(values: readonly object[], { env = {}, allowsPublicBackups = false } = {}): Promise<string> {
    const folder = temporaryFolder()
    for (const name of ['service.json', 'identity.json']) writeFileSync(join(folder, name), goldenText(name))
    const session = { folder, force: true, logger: new MemoryLogger(), env }
    const file = join(folder, 'backup')
    const lines = Readable.from(values.map((value) => `${JSON.stringify(value)}\n`))
    await writeStream(withTrailer(lines, { cluster: null, index: 9, time: '2026-12-20T10:00:00.000Z' }), file)
    const given = { session, file, say, allowsPublicBackups, input: new PassThrough().end(), output: new PassThrough() }
    const overrides = { replicationFactorMin: 0, replicationFactorMax: 0, allocations: '', allowEmpty: false }
    const run = command === 'import' ? runImport({ ...given, ...overrides }) : runRestore({ ...given, isDryRun: false })
    const error = await run.then(() => '', failureLine)
    return error + (await Array.fromAsync(storedStateOf(await loadPeer(session, say), session.logger).lines())).join('')
  }

  it.each([
    ['a version', VERSION],
    ['a pinned backup of the pinset', PINSET],
  ])('gives %s to a node that serves strangers only if that is accepted', async (_, backup) => {
    const refused = await load([backup])
    expect(refused).toMatch(/serves strangers.*--allow-public-backups/s)
    expect(refused).not.toContain(cid)
    expect(await load([backup, { cid: PUBLIC_BACKUPS.cid }])).toContain(cid)
    const allowed = await load([backup], { allowsPublicBackups: true })
    for (const each of [cid, PUBLIC_BACKUPS.cid]) expect(allowed).toContain(each)
    const kept = await load([backup], { env: { CLUSTER_IPFSHTTP_PRIVATESWARM: 'true' } })
    expect([kept.includes(cid), kept.includes(PUBLIC_BACKUPS.cid)]).toEqual([true, false])
  })
})
