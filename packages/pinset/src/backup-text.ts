import type { PinsetView } from '@cluster/interface'
import { type BackupTrailer, ClusterError, errorText, isClusterError, type Pin } from '@cluster/interface'
import { checked, withTrailer } from '@cluster/runtime/backup'
import { decodePinRecord } from './pin-record.ts'
import { PinTextReader, pinLines } from './pin-text.ts'

/** Yields the pins of `view` as the text of a backup file, and closes `view` afterwards. */
export async function* backupText(
  view: PinsetView,
  facts: Pick<BackupTrailer, 'cluster' | 'time'>,
  options: Parameters<PinsetView['records']>[0],
): AsyncGenerator<string> {
  const lines = async function* () {
    for await (const records of view.records(options)) yield pinLines(records)
  }
  try {
    yield* withTrailer(lines(), { ...facts, index: view.index })
  } finally {
    await view.close()
  }
}

/**
 * Yields the pins of a backup in file order. Throws BACKUP_DAMAGED; a checksum mismatch is detected only at the end.
 */
export async function* pinsOfBackup(bytes: AsyncIterable<Uint8Array>, file: string): AsyncGenerator<readonly Pin[]> {
  const reader = new PinTextReader({ file })
  const pinsOf = (read: () => readonly Uint8Array[]): readonly Pin[] => {
    try {
      return read().map((record) => decodePinRecord(record))
    } catch (err) {
      const why = isClusterError(err, 'DATA_DAMAGED') ? err.data.why : errorText(err)
      throw new ClusterError('BACKUP_DAMAGED', { file, why }, { cause: err })
    }
  }
  for await (const chunk of checked(bytes, file)) yield pinsOf(() => reader.read(chunk))
  yield pinsOf(() => reader.end())
}
