import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { lastApplied, RaftFolder } from '@cluster/core'
import { ClusterError } from '@cluster/interface'
import { MemoryLogger, needs } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { loadPeer } from '../src/daemon/load-peer.ts'
import { EXIT, exitCodeOf } from '../src/exit-codes.ts'
import { failureLine } from '../src/failure.ts'
import { runImport } from '../src/state/run-import.ts'
import { storedStateOf } from '../src/state/stored-state.ts'
import { withStoppedPeer } from '../src/state/with-peer.ts'
import { upgradeFindings } from '../src/upgrade/run-check.ts'
import { goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const logger = new MemoryLogger()
const say = () => undefined

function stoppedPeer() {
  const folder = temporaryFolder()
  for (const name of ['service.json', 'identity.json']) writeFileSync(join(folder, name), goldenText(name))
  return { folder, force: true, logger, env: {} }
}

const importFrom = (session: ReturnType<typeof stoppedPeer>, file: string, allowEmpty = false): Promise<void> =>
  runImport({
    session,
    file,
    replicationFactorMin: 0,
    replicationFactorMax: 0,
    allocations: '',
    allowEmpty,
    say,
    input: new PassThrough().end(),
    output: { write: () => true },
  })

it(
  'an import reads a named pipe, which can be opened only once',
  needs('named pipes', process.platform !== 'win32'),
  async () => {
    const session = stoppedPeer()
    const pipe = join(session.folder, 'pipe')
    execFileSync('mkfifo', [pipe])
    await Promise.all([importFrom(session, pipe), writeFile(pipe, `{"cid":"${CID}"}`)])
    const lines = await Array.fromAsync(storedStateOf(await loadPeer(session, say), logger).lines())
    expect(lines.join('')).toContain(CID)
  },
)

it('an import reports the number of pins, and rejects empty input unless allowed', async () => {
  const session = stoppedPeer()
  const file = join(session.folder, 'pins')
  const pinsOf = async () =>
    (await Array.fromAsync(storedStateOf(await loadPeer(session, say), logger).lines())).join('')
  writeFileSync(file, `{"cid":"${CID}"}`)
  await importFrom(session, file)
  expect(logger.lines.map(({ text }) => text)).toContain(`1 pins read from ${file}`)
  for (const nothing of ['', '\n', '[]']) {
    writeFileSync(file, nothing)
    await expect(importFrom(session, file)).rejects.toMatchObject({
      cause: { code: 'BAD_REQUEST', message: expect.stringContaining('it contains no pins') },
    })
    expect(await pinsOf()).toContain(CID)
  }
  await importFrom(session, file, true)
  expect(await pinsOf()).toBe('')
})

it('an import stays on the disk that a symlinked raft directory points to', async () => {
  const session = stoppedPeer()
  const disk = temporaryFolder()
  mkdirSync(join(disk, 'raft'))
  symlinkSync(join(disk, 'raft'), join(session.folder, 'raft'))
  const file = join(disk, 'pins')
  writeFileSync(file, `{"cid":"${CID}"}`)
  for (const old of [[], ['raft.old.0']]) {
    await importFrom(session, file)
    expect(readdirSync(disk).sort()).toEqual(['pins', 'raft', 'raft.format', ...old])
    expect(readdirSync(session.folder).sort()).toEqual(['identity.json', 'raft', 'service.json'])
  }
  // The cleanup renames the symlink's target, so the next import starts with a dangling `raft` symlink.
  await storedStateOf(await loadPeer(session, say), logger).clean()
  await importFrom(session, file)
  expect(readdirSync(disk).sort()).toEqual(['pins', 'raft', 'raft.format', 'raft.old.0', 'raft.old.1'])
})

it('an imported log continues the indexes of the old state, but is identical on all peers of an init_peerset', async () => {
  const alone = stoppedPeer()
  const others = { CLUSTER_RAFT_INITPEERSET: '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M' }
  const file = join(alone.folder, 'pins')
  writeFileSync(file, `{"cid":"${CID}"}`)
  const applied: number[] = []
  for (const env of [{}, {}, others]) {
    await importFrom({ ...alone, env }, file)
    applied.push(await lastApplied(join(alone.folder, 'raft/state')))
  }
  expect(applied).toEqual([2, 3, 2])
})

it('an import reports a file that is binary or not an export', async () => {
  const session = stoppedPeer()
  const file = join(session.folder, 'pins')
  for (const [content, why] of [
    [gzipSync(`{"cid":"${CID}"}`), 'the text is not UTF-8: save it in that encoding, or unpack it'],
    [`{"cid":"${CID}","mode":"RECURSIVE"}`, 'mode: expected the pin mode recursive or direct, got "RECURSIVE"'],
  ] as const) {
    writeFileSync(file, content)
    await expect(importFrom(session, file)).rejects.toMatchObject({
      cause: { code: 'BAD_REQUEST', message: expect.stringContaining(`line 1: ${why}`) },
    })
  }
})

it('an import from a directory or a missing file is a user error', async () => {
  const session = stoppedPeer()
  for (const file of [session.folder, join(session.folder, 'nothing')]) {
    await expect(importFrom(session, file)).rejects.toMatchObject({ cause: { code: 'BAD_REQUEST' } })
  }
})

it('an interrupted import is completed by the lock holder, not by a read-only plugin', async () => {
  const session = stoppedPeer()
  mkdirSync(join(session.folder, 'raft.next/wal'), { recursive: true })
  await loadPeer(session, say)
  expect(readdirSync(session.folder)).toContain('raft.next')
  await withStoppedPeer(session, say, async () => undefined)
  expect(readdirSync(session.folder).sort()).toEqual(['identity.json', 'raft', 'service.json'])
})

it('a cleanup that fails after it has renamed the data names the backup, and can be repeated', async () => {
  const session = stoppedPeer()
  const file = join(session.folder, 'pins')
  writeFileSync(file, `{"cid":"${CID}"}`)
  await importFrom(session, file)
  const state = storedStateOf(await loadPeer(session, say), session.logger)
  const full = new ClusterError('DISK_FAILED', { file: 'raft.start', why: 'no space left on device' })
  vi.spyOn(RaftFolder.prototype, 'writeStartNote').mockRejectedValueOnce(full).mockRejectedValueOnce(full)
  for (const attempt of ['first', 'second']) {
    const err = await state.clean().catch((thrown: unknown) => thrown)
    expect(exitCodeOf(err)).toBe(EXIT.io)
    expect(failureLine(err), attempt).toMatch(/no space left.*repeat the command.*raft\.old\.0.*state export --old 0/)
  }
  await state.clean()
  expect(readdirSync(session.folder).filter((name) => name.startsWith('raft.old'))).toEqual(['raft.old.0'])
})

it('upgrade-check fails on the data of a second cluster', async () => {
  const session = stoppedPeer()
  const file = join(session.folder, 'pins')
  writeFileSync(file, `{"cid":"${CID}"}`)
  await importFrom(session, file)
  const data = async () => (await Array.fromAsync(upgradeFindings(session))).find(({ subject }) => subject === 'data')
  expect(await data()).toMatchObject({ level: 'PASS' })
  await new RaftFolder(join(session.folder, 'raft')).keepOrigin({
    by: 'operator',
    older: { peer: 'B', members: ['B'] },
  })
  expect(await data()).toMatchObject({ level: 'FAIL' })
})
