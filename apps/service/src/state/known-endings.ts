/** Applies `Endings` to `state restore` and `state import`. */

import { statSync } from 'node:fs'
import {
  copyOfBackup,
  digestOf,
  Endings,
  type Line,
  lineOfRecord,
  type PinsetCopy,
  PinTextReader,
  recordOfLine,
  type StoredBackup,
  timeOfFile,
  witnessesOf,
} from '@cluster/core'
import {
  type BackupTrailer,
  escapeControls,
  isClusterError,
  type Logger,
  newerBackupWarnings,
} from '@cluster/interface'
import { storedBackups } from '../backup/files.ts'
import { modeOf } from '../config/consensus.ts'
import type { LoadedPeer } from '../daemon/load-peer.ts'
import { storedStateOf } from './stored-state.ts'

type Records = AsyncIterable<readonly Uint8Array[]>

/** All that a stopped peer has on record. */
export interface PeerCopies {
  readonly backups: readonly StoredBackup[]
  /** Includes the backups. */
  readonly all: readonly PinsetCopy[]
  onUnreadable(name: string, err: unknown): void
}

/**
 * When a former state was set aside cannot be told, since renaming it again resets that time. A peer has one log after
 * the other, so the time at which it began orders them too. A copy of the directory keeps only the modification time.
 */
function beginningOf(path: string): number {
  const { birthtimeMs, mtimeMs } = statSync(path)
  return Math.min(birthtimeMs || mtimeMs, mtimeMs)
}

export async function copiesOf(peer: LoadedPeer, logger: Logger): Promise<PeerCopies> {
  const { folder } = modeOf(peer.config)
  const state = storedStateOf(peer, logger)
  const onUnreadable = (file: string, err: unknown) => {
    // Go has no tokens, accounts or links.
    if (!isClusterError(err, 'GO_DATA')) logger.warn('a restore ignores unreadable data', { file, err })
  }
  const copyOf = async (name: string, old?: number): Promise<PinsetCopy> => ({
    name,
    timeMs: old === undefined ? Number.POSITIVE_INFINITY : beginningOf(name),
    ...(await state.position(old)),
    async *lines() {
      const reader = new PinTextReader({ file: name, withAccounts: true })
      for await (const text of state.lines({ old })) yield reader.read(Buffer.from(text)).map(lineOfRecord)
    },
  })
  const backups = await storedBackups(peer.config.cluster.backup_folder, logger)
  const all = backups.map(copyOfBackup)
  const add = (path: string, old?: number) =>
    copyOf(path, old).then(
      (copy) => all.push(copy),
      (err: unknown) => onUnreadable(path, err),
    )
  if (await folder.hasContent()) await add(folder.path)
  for (const { path } of folder.backups()) await add(path, Number(path.split('.').at(-1)))
  return { backups, all, onUnreadable }
}

export interface Judgement {
  readonly endings: Endings
  /** They name the newer pinset backups. */
  readonly warnings: readonly string[]
}

/** An export has no trailer. `sha256` is that of all lines but the trailer. */
export async function judgeFile(
  { backups, all, onUnreadable }: PeerCopies,
  lines: AsyncIterable<readonly Line[]>,
  { trailer, sha256 }: { readonly trailer: BackupTrailer | undefined; readonly sha256: string },
): Promise<Judgement> {
  const file = { ...(await digestOf(lines)), trailer }
  const time = new Date(timeOfFile(file)).toISOString()
  return {
    endings: new Endings(file, await witnessesOf(file, all, { onUnreadable })),
    warnings: newerBackupWarnings(backups, { cluster: null, index: 0, ...trailer, sha256, time }),
  }
}

export async function* amendedRecords(endings: Endings, records: Records): Records {
  // Accounts and tokens must come before the pins.
  yield endings.addedTokens().map((token) => recordOfLine({ token }))
  for await (const some of records)
    yield some.flatMap((record) => {
      const line = lineOfRecord(record)
      const amended = endings.amended(line)
      return amended === undefined ? [] : [amended === line ? record : recordOfLine(amended)]
    })
  yield endings.addedRecords().map((pin) => recordOfLine({ pin }))
}

export const endingLines = ({ list }: Endings): readonly string[] =>
  list.length === 0
    ? []
    : [
        `tokens, accounts and links that have ended since, and stay so: ${list.length}`,
        ...list.map(({ text }) => `  ${escapeControls(text)}`),
      ]
