import type { PinsetView } from '@cluster/interface'
import { type BackupTrailer, ClusterError, errorText, isClusterError, type Pin } from '@cluster/interface'
import { checked, withTrailer } from '@cluster/runtime/backup'
import { decodePinRecord } from './pin-record.ts'
import { accountLineOf, PinTextReader, pinLines } from './pin-text.ts'

/** Yields `accountLines` and the pins of `view` as the text of a backup file, and closes `view` afterwards. */
export async function* backupText(
  view: PinsetView,
  facts: Pick<BackupTrailer, 'cluster' | 'time' | 'admissions'>,
  options: Parameters<PinsetView['records']>[0],
  accountLines?: AsyncIterable<string>,
): AsyncGenerator<string> {
  const lines = async function* () {
    yield* accountLines ?? []
    for await (const records of view.records(options)) yield pinLines(records)
  }
  try {
    yield* withTrailer(lines(), { ...facts, index: view.index })
  } finally {
    await view.close()
  }
}

/** Receives the accounts, tokens and requests of a backup. `parse` throws for an invalid one. */
interface AccountReader<Line> {
  parse(value: unknown): Line
  take(lines: readonly Line[]): Promise<void>
}

/**
 * Yields the pins of a backup in file order, and returns its trailer. Throws BACKUP_DAMAGED; a checksum mismatch is
 * detected only at the end.
 */
export async function* pinsOfBackup<Line>(
  bytes: AsyncIterable<Uint8Array>,
  file: string,
  accounts?: AccountReader<Line>,
): AsyncGenerator<readonly Pin[], BackupTrailer | undefined> {
  const reader = new PinTextReader({ file, withAccounts: accounts !== undefined })
  const pinsOf = async (read: () => readonly Uint8Array[]): Promise<readonly Pin[]> => {
    const pins: Pin[] = []
    const lines: Line[] = []
    try {
      for (const record of read()) {
        const line = accountLineOf(record)
        if (line === undefined) pins.push(decodePinRecord(record))
        else if (accounts !== undefined) lines.push(accounts.parse(line))
      }
    } catch (err) {
      const why = isClusterError(err, 'DATA_DAMAGED') ? err.data.why : errorText(err)
      throw new ClusterError('BACKUP_DAMAGED', { file, why }, { cause: err })
    }
    if (lines.length > 0) await accounts?.take(lines)
    return pins
  }
  let trailer: BackupTrailer | undefined
  async function* chunks(): AsyncGenerator<Uint8Array> {
    trailer = yield* checked(bytes, file)
  }
  for await (const chunk of chunks()) yield await pinsOf(() => reader.read(chunk))
  yield await pinsOf(() => reader.end())
  return trailer
}
