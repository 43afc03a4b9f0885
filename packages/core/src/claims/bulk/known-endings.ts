/** Applies `Endings` to the restore of a running cluster. */

import { accountLines, type BackupLine, scanHistory } from '@cluster/accounts'
import { type AbortOptions, type BackupTrailer, kindOf, pinOf, type RestoreOptions } from '@cluster/interface'
import { accountRows, type Step } from '@cluster/peer-kit'
import { PinTextReader } from '@cluster/pinset'
import type { TemporaryStore } from '@cluster/replica'
import { checked } from '@cluster/runtime/backup'
import type { BulkDeps } from '../deps.ts'
import { copyOfBackup, type Lines, lineOfRecord, linesOfBackup, type StoredBackup } from '../endings/copies.ts'
import { digestOf, nameKeyOf, shareKeyOf } from '../endings/digest.ts'
import { type Ending, Endings } from '../endings/endings.ts'
import { type RestoredFile, witnessesOf } from '../endings/witnesses.ts'
import { spoolGuard } from './plan.ts'

export interface JudgedBackup {
  readonly trailer: BackupTrailer | undefined
  readonly endings: Endings
  /** Decides the step of a version that its site has served until a loss. */
  withServed(step: Step): Step
  /** The bytes of the backup. */
  read(): AsyncIterable<Uint8Array>
}

/** The trailer tells which copies are newer, but it comes last. So the backup waits in `spool`. Throws BACKUP_DAMAGED. */
export async function judgeBackup(
  deps: BulkDeps,
  backup: AsyncIterable<Uint8Array>,
  { level }: TemporaryStore,
  options: RestoreOptions & AbortOptions,
): Promise<JudgedBackup> {
  const beforeWrite = spoolGuard(deps.capacity.assertStateRoom)
  let trailer: BackupTrailer | undefined
  let count = 0
  async function* spooled(): AsyncGenerator<Uint8Array> {
    for await (const chunk of backup) {
      beforeWrite(chunk.length)
      await level.put(Buffer.from(`${count++}`.padStart(12, '0')), Uint8Array.from(chunk))
      yield chunk
    }
  }
  async function* verified(): AsyncGenerator<Uint8Array> {
    trailer = yield* checked(spooled(), 'the backup')
  }
  const digest = await digestOf(linesOfBackup(verified(), 'the backup'))
  const file = { ...digest, trailer }
  const backups = await deps.pinsetBackups()
  const running = {
    name: 'the state',
    cluster: deps.consensus.status().cluster ?? null,
    index: deps.consensus.stateAge().appliedIndex,
    timeMs: Number.POSITIVE_INFINITY,
    isRunning: true,
    lines: () => runningLines(deps, options),
  }
  const witnesses = await witnessesOf(file, [running, ...backups.map(copyOfBackup)], {
    ...options,
    onUnreadable: (name, err) => deps.logger.warn('a restore ignores an unreadable pinset backup', { file: name, err }),
  })
  return {
    trailer,
    endings: new Endings(file, witnesses, options),
    withServed: await servedVersions(deps, file, backups, options),
    read: () => level.values(),
  }
}

async function* runningLines(deps: BulkDeps, { signal }: AbortOptions): Lines {
  const options = signal ? { signal } : {}
  const view = await deps.view(options)
  try {
    const reader = new PinTextReader({ file: 'the state', withAccounts: true })
    for await (const text of view.accounts ? accountLines(view.accounts, options) : [])
      yield reader.read(Buffer.from(text)).map(lineOfRecord)
    for await (const records of view.records(options)) yield records.map(lineOfRecord)
  } finally {
    await view.close()
  }
}

/**
 * A restore adds no version to a site. But the versions in the peer's own backup of a lost pinset were public until that
 * loss, so they are restored, unless they have been removed since.
 */
async function servedVersions(
  { consensus }: BulkDeps,
  { trailer, records }: RestoredFile,
  backups: readonly StoredBackup[],
  { signal }: AbortOptions,
): Promise<JudgedBackup['withServed']> {
  if (!backups.some(({ sha256, isUnrestored }) => isUnrestored && sha256 === trailer?.sha256)) return (step) => step
  const served = new Set(records.values().flatMap((pin) => (kindOf(pin) === 'site' ? [nameKeyOf(pin.metadata)] : [])))
  const removed = new Set<string>()
  for await (const chunk of scanHistory(accountRows(consensus), {}, signal ? { signal } : {}))
    for (const { request } of chunk.map(({ former }) => former))
      if (request !== undefined && served.has(nameKeyOf(request))) removed.add(shareKeyOf(request))
  return (step) => {
    const { name, request: { account, id } = {} } = step.pin
    if (account === undefined || !served.has(nameKeyOf({ account, name }))) return step
    if (!removed.has(`${account} ${id}`)) return { ...step, wasServed: true }
    return step.change === 'add' ? { change: 'keep', pin: step.pin, what: 'version, removed here' } : step
  }
}

const WHAT: Readonly<Record<Ending['kind'], string>> = {
  token: 'token, revoked',
  suspension: 'account, suspended',
  account: 'account, without access',
  link: 'a link',
}

/** What is in force already needs no report. */
export const stepsOfEndings = ({ list }: Endings): readonly Step[] =>
  list
    .filter(({ isInForce }) => !isInForce)
    .map(({ kind, subject, text }) => ({
      change: 'keep',
      pin: kind === 'link' ? pinOf(subject) : pinOf('', { name: subject }),
      what: WHAT[kind],
      staysEnded: text,
    }))

/** The lines of accounts, tokens and requests, as they are restored. */
export const amendedLines = (endings: Endings, lines: readonly BackupLine[]): readonly BackupLine[] =>
  lines.flatMap((line) => {
    const amended = endings.amended(line)
    return amended === undefined || 'pin' in amended ? [] : [amended]
  })
