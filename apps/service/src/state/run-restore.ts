// biome-ignore-all lint/style/noRestrictedImports: reads backups

import type { Readable, Writable } from 'node:stream'
import { UsageError } from '@cluster/cli'
import {
  decodePinRecord,
  differencesOf,
  type Endings,
  encodePinRecord,
  importPins,
  linesOfBackup,
  PinTextReader,
} from '@cluster/core'
import {
  BACKUP_FORMAT_WITH_ACCOUNTS,
  errorText,
  isClusterError,
  type Logger,
  ownPinOf,
  type Pin,
} from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { checkBackup, checked } from '@cluster/runtime/backup'
import { openRereadable, type Rereadable } from '@cluster/runtime/rereadable'
import type { Session } from '../commands/base-command.ts'
import type { LoadedPeer } from '../daemon/load-peer.ts'
import { during } from '../failure.ts'
import { confirm } from '../prompt.ts'
import { hasAccounts } from '../upgrade/accounts-marker.ts'
import { amendedRecords, copiesOf, endingLines, judgeFile } from './known-endings.ts'
import { withRequestFactors } from './request-factors.ts'
import { type Factors, isSkipped, RestoreNotes, withFactors, withoutExpired } from './restored-pins.ts'
import { restoreRemovals, storedStateOf } from './stored-state.ts'
import { withStoppedPeer } from './with-peer.ts'

const ACCOUNTS_NOTE =
  'accounts, tokens and pin requests are replaced too: those that the backup lacks are removed. Requests that have expired are restored without their expiry.'

export interface RestoreCommand {
  session: Session
  /** The path of a file or a pipe, or `-` to read from `input`. */
  file: string
  isDryRun: boolean
  allowsPublicBackups?: boolean
  factors?: Factors | undefined
  say(text: string): void
  input: Readable
  output: Pick<Writable, 'write'>
}

/**
 * Verifies a backup and reports what restoring it would change. Then replaces the state of the stopped peer with the
 * pins from the backup.
 */
export async function runRestore(command: RestoreCommand): Promise<void> {
  const { session, file, isDryRun, factors, say, input, output } = command
  const { logger } = session
  await using backup = await during('reading the backup', () => openRereadable(file, () => input))
  if (backup.isStdin && !isDryRun && !session.force)
    throw new UsageError('cannot prompt for confirmation while reading the backup from stdin. Fix: add --force')
  const trailer = await during('reading the backup', () => checkBackup(backup.read(), backup.name))
  const { pins, time, format, sha256 } = trailer
  await withStoppedPeer(session, say, async (peer) => {
    const copies = await copiesOf(peer, logger)
    const lines = linesOfBackup(backup.read(), backup.name)
    const { endings, warnings } = await during('reading the backup', () =>
      judgeFile(copies, lines, { trailer, sha256 }),
    )
    const summary = await during('reading the backup', () => preview(command, peer, backup, endings))
    output.write(`the backup of ${time} has ${pins} pins${[...summary, ...endingLines(endings)].join('\n')}\n`)
    if (format === BACKUP_FORMAT_WITH_ACCOUNTS || hasAccounts(peer.config)) output.write(`${ACCOUNTS_NOTE}\n`)
    for (const warning of warnings) output.write(`${warning}\n`)
    if (isDryRun) return
    const question = 'The pinset (state) of this peer will be replaced. Continue? [y/n]:'
    if (!session.force && !(await confirm(input, output, question)))
      throw new UsageError('not confirmed: nothing was restored. In a script, add --force')
    await during('restoring state', () => restoreRemovals(peer, [trailer, ...copies.backups], logger))
    const next = await during('restoring state', () =>
      storedStateOf(peer, logger, command.allowsPublicBackups).restore(
        amendedRecords(endings, recordsOf(backup, factors)),
      ),
    )
    logger.info(`state restored: ${pins} pins. ${next}`)
  })
}

/** Returns the lines of the summary. In a dry run, also prints each change. */
async function preview(
  command: RestoreCommand,
  peer: LoadedPeer,
  backup: Rereadable,
  endings: Endings,
): Promise<readonly string[]> {
  const { session, isDryRun, factors, output } = command
  const wanted = async function* (notes: RestoreNotes) {
    for await (const lines of linesOfBackup(backup.read(), backup.name)) {
      const read = lines
        .flatMap((line) => endings.amended(line) ?? [])
        .flatMap((line) => ('pin' in line ? line.pin : []))
      const pins = factors === undefined ? read : read.map((pin) => withFactors(pin, factors))
      notes.count(pins)
      yield pins.filter((pin) => !isSkipped(pin, systemClock.now()))
    }
  }
  try {
    const notes = new RestoreNotes(systemClock.now())
    const counts = { added: 0, changed: 0, removed: 0 }
    for await (const { what, line } of planOf(currentPins(peer, session.logger, endings), wanted(notes))) {
      counts[what]++
      if (isDryRun) output.write(`${line}\n`)
    }
    return [`: ${counts.added} added, ${counts.changed} changed, ${counts.removed} removed`, ...notes.lines()]
  } catch (err) {
    // Continue if the peer's current state is unreadable, since that may be the reason for the restore. The error may
    // also have come from the backup. In that case, it is thrown again when the backup is read below.
    if (!isClusterError(err) && !(err instanceof UsageError)) throw err
    const notes = new RestoreNotes(systemClock.now())
    for await (const _ of wanted(notes));
    return [`. The current state cannot be read: ${errorText(err)}`, ...notes.lines()]
  }
}

/**
 * Yields the pin records of the backup. It verifies the backup again while reading, since the file may have changed
 * after the first check.
 */
async function* recordsOf(backup: Rereadable, factors: Factors | undefined): AsyncGenerator<readonly Uint8Array[]> {
  const now = systemClock.now()
  for await (const records of importPins(checked(backup.read(), backup.name), {
    file: backup.name,
    withAccounts: true,
  }))
    yield records
      .flatMap((record) => withoutExpired(record, now))
      .map((record) => (factors === undefined ? record : changeFactors(record, factors)))
}

function changeFactors(record: Uint8Array, factors: Factors): Uint8Array {
  const changed = withRequestFactors(record, (request) => withFactors(request, factors))
  if (changed !== undefined) return changed
  const pin = decodePinRecord(record)
  return encodePinRecord(withFactors(ownPinOf(pin) ?? pin, factors))
}

async function* planOf(now: AsyncIterable<readonly Pin[]>, backup: AsyncIterable<readonly Pin[]>) {
  for await (const differences of differencesOf(now, backup)) {
    for (const { stored, wanted, keys } of differences) {
      const pin = wanted ?? stored
      if (pin === undefined) continue
      const what = stored === undefined ? 'added' : wanted === undefined ? 'removed' : 'changed'
      const name = pin.name === '' ? '' : ` | ${pin.name}`
      yield {
        what,
        line: `${what.padEnd(7)} ${pin.cid}${name}${keys.length === 0 ? '' : ` (${keys.join(', ')})`}`,
      } as const
    }
  }
}

/** Leaves out the sites and takedowns that stay although the backup lacks them. */
async function* currentPins(peer: LoadedPeer, logger: Logger, endings: Endings): AsyncGenerator<readonly Pin[]> {
  const staying = new Set(endings.addedRecords().map(({ cid }) => cid))
  const reader = new PinTextReader({ file: 'the current state' })
  for await (const text of storedStateOf(peer, logger).lines())
    yield reader
      .read(Buffer.from(text))
      .map((record) => decodePinRecord(record))
      .filter(({ cid }) => !staying.has(cid))
}
