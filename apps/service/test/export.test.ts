import { chmodSync, lstatSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogOp, levelStores, PinState } from '@cluster/core'
import { pinOf } from '@cluster/interface'
import { type Entry, EntryType, FileStorage } from '@cluster/raft'
import { writeStream } from '@cluster/runtime/files'
import { MemoryLogger, NEEDS_LINUX, VirtualClock } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { raftOf } from '../src/config/consensus.ts'
import { loadPeer } from '../src/daemon/load-peer.ts'
import { recoverPeerset } from '../src/state/raft/recover.ts'
import { storedStateOf } from '../src/state/stored-state.ts'
import { goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'

const command = (index: number, data: Uint8Array): Entry => ({ index, term: 1, type: EntryType.command, data })
const pin = (index: number, cid: string, name: string): Entry =>
  command(index, encodeLogOp({ type: 'pin', pin: pinOf(cid, { name }) }))
const unpin = (index: number, cid: string): Entry => command(index, encodeLogOp({ type: 'unpin', pin: pinOf(cid) }))
const goldenId: string = JSON.parse(goldenText('identity.json')).id

/** Creates a stopped peer whose raft log contains `entries`. The peer has applied them up to index `applied`. */
async function peerWith(entries: readonly Entry[], applied: number) {
  const folder = temporaryFolder()
  mkdirSync(folder, { recursive: true })
  for (const name of ['service.json', 'identity.json']) writeFileSync(join(folder, name), goldenText(name))
  const logger = new MemoryLogger()
  const peer = await loadPeer({ folder, force: false, logger, env: {} }, () => undefined)
  const { path, statePath } = raftOf(peer.config).folder
  const storage = new FileStorage({ folder: path, nodeId: peer.identity.id, logger })
  await storage.open()
  await storage.write({ truncateFrom: undefined, entries, hardState: { term: 1, vote: undefined } })
  await storage.close()
  const state = await PinState.open({ stores: levelStores(statePath), clock: new VirtualClock(), logger })
  await state.apply(entries.filter(({ index, type }) => index <= applied && type === EntryType.command))
  await state.close()
  const exported = async (): Promise<[string, string][]> =>
    (await Array.fromAsync(storedStateOf(peer, logger).lines()))
      .join('')
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line))
      .map(({ cid, name }): [string, string] => [cid, name])
      .sort(([a], [b]) => (a < b ? -1 : 1))
  return { peer, logger, statePath, exported }
}

it('an export includes pins from the log tail, but ignores possibly uncommitted unpins and non-command entries', async () => {
  const entries = [pin(1, A, 'old'), command(2, Uint8Array.of(0xc1)), pin(3, A, 'new'), pin(4, B, 'later'), unpin(5, A)]
  const { logger, exported } = await peerWith(entries, 1)
  expect(await exported()).toEqual([
    [A, 'new'],
    [B, 'later'],
  ])
  expect(logger.lines.filter(({ level }) => level === 'warn')).toMatchObject([{ fields: { index: 2 } }])
})

describe('an export after a crash and a reboot', () => {
  const peerset = (...others: readonly string[]): Entry => ({
    index: 1,
    term: 1,
    type: EntryType.configuration,
    data: new Uint8Array(),
    configuration: { servers: [goldenId, ...others].map((id) => ({ id, suffrage: 'voter' })) },
  })
  const commands = [pin(2, A, 'a'), pin(3, B, 'b'), unpin(4, A), unpin(5, B)]

  it.each([
    ['omits all removed pins on a single peer', [], []],
    ['omits pins whose removal had been applied', ['12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'], [[B, 'b']]],
  ])('%s', async (_, others, expected) => {
    const { statePath, exported } = await peerWith([peerset(...others), ...commands], 4)
    writeFileSync(join(statePath, 'BOOT'), 'another start of this machine\n')
    for (const time of ['first', 'second']) expect(await exported(), time).toEqual(expected)
  })
})

it('an export with a corrupt log returns the stored pinset on request', async () => {
  const { peer, logger, statePath } = await peerWith([pin(1, A, 'a'), pin(2, B, 'b')], 1)
  const wal = join(statePath, '../wal')
  for (const name of readdirSync(wal)) writeFileSync(join(wal, name), 'no log')
  await expect(Array.fromAsync(storedStateOf(peer, logger).lines())).rejects.toMatchObject({ code: 'DATA_DAMAGED' })
  const lines = await Array.fromAsync(storedStateOf(peer, logger).lines({ withoutLog: true }))
  expect(JSON.parse(lines.join(''))).toMatchObject({ cid: A, name: 'a' })
  expect(logger.lines.at(-1)).toMatchObject({ level: 'warn' })
})

async function* twoLines() {
  yield 'one\n'
  yield 'two\n'
}

it('an export to a symlink replaces its target', async () => {
  const folder = temporaryFolder()
  const link = join(folder, 'link')
  writeFileSync(join(folder, 'file'), 'old')
  symlinkSync('file', link)
  await writeStream(twoLines(), link)
  expect(lstatSync(link).isSymbolicLink()).toBe(true)
  expect(readFileSync(join(folder, 'file'), 'utf8')).toBe('one\ntwo\n')
  expect(readdirSync(folder)).toEqual(['file', 'link'])
})

it.each([[[]], [['pins', 'pins.tmp']]])(
  'an export is private, with the readable files %j in its way',
  async (names) => {
    const folder = temporaryFolder()
    for (const name of names) {
      writeFileSync(join(folder, name), 'old')
      chmodSync(join(folder, name), 0o644)
    }
    await writeStream(twoLines(), join(folder, 'pins'))
    expect(lstatSync(join(folder, 'pins')).mode & 0o777).toBe(0o600)
  },
)

it('an export to a device does not replace it, and reports that it is full', NEEDS_LINUX, async () => {
  const link = join(temporaryFolder(), 'link')
  symlinkSync('/dev/full', link)
  await expect(writeStream(twoLines(), link)).rejects.toMatchObject({ code: 'DISK_FAILED', data: { file: link } })
  expect(lstatSync(link).isSymbolicLink()).toBe(true)
})

it('exporting or recovering an empty peer creates no state', async () => {
  const folder = temporaryFolder()
  for (const name of ['service.json', 'identity.json']) writeFileSync(join(folder, name), goldenText(name))
  // Create an empty raft directory, as mounting a new volume does.
  mkdirSync(join(folder, 'raft'))
  const logger = new MemoryLogger()
  const peer = await loadPeer({ folder, force: false, logger, env: {} }, () => undefined)
  expect(await Array.fromAsync(storedStateOf(peer, logger).lines())).toEqual([])
  await expect(recoverPeerset(peer, { survivors: [], readmitted: [] }, logger)).rejects.toThrow(
    'there is nothing to recover',
  )
  expect(readdirSync(join(folder, 'raft'))).toEqual([])
})
