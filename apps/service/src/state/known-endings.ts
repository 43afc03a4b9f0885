/** Applies `Endings` to `state restore` and `state import`. */

import { statSync } from 'node:fs'
import {
  copyOfBackup,
  digestOf,
  Endings,
  formerLines,
  type Line,
  lineOfRecord,
  type PinsetCopy,
  PinTextReader,
  recordOfLine,
  type StoredBackup,
  timeOfFile,
  witnessesOf,
} from '@cluster/core'
import { type BackupTrailer, type DataFolder, escapeControls, isClusterError, type Logger } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { newerBackupWarnings, RESTART_ADVICE } from '@cluster/runtime/backup-format'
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

export async function copiesOf(peer: LoadedPeer, logger: Logger): Promise<PeerCopies> {
  const { folder, name: mode } = modeOf(peer.config)
  const state = storedStateOf(peer, logger)
  const onUnreadable = (file: string, err: unknown) => {
    // Go has no tokens, accounts or links.
    if (!isClusterError(err, 'GO_DATA')) logger.warn('a restore ignores unreadable data', { file, err })
  }
  const copyOf = async (data: DataFolder, old?: number): Promise<PinsetCopy> => ({
    name: data.path,
    // Setting a state aside renames its directory, which sets the change time.
    timeMs: old === undefined ? Number.POSITIVE_INFINITY : statSync(data.path).ctimeMs,
    ...(await state.position(old)),
    async *lines() {
      const reader = new PinTextReader({ file: data.path, withAccounts: true })
      for await (const text of state.lines({ old })) yield reader.read(Buffer.from(text)).map(lineOfRecord)
    },
    formerLines: () => formerLines(data, { hasRequests: mode === 'raft', logger }),
  })
  const backups = await storedBackups(peer.config.cluster.backup_folder, logger)
  const all = backups.map(copyOfBackup)
  const add = (data: DataFolder, old?: number) =>
    copyOf(data, old).then(
      (copy) => all.push(copy),
      (err: unknown) => onUnreadable(data.path, err),
    )
  if (await folder.hasContent()) await add(folder)
  for (const former of folder.backups()) await add(former, Number(former.path.split('.').at(-1)))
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
    warnings: newerBackupWarnings(backups, { cluster: null, index: 0, ...trailer, sha256, time }, systemClock.now()),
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
        RESTART_ADVICE,
      ]
