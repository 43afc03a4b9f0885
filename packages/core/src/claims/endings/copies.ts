/** The copies of the pinset that a peer has: its state, its former states and its pinset backups. */

import { type BackupLine, parseBackupLine } from '@cluster/accounts'
import type { BackupTrailer, Pin, PinsetBackup } from '@cluster/interface'
import { accountLineOf, decodePinRecord, encodePinRecord, pinsOfBackup } from '@cluster/pinset'

/** An account, a token, a request or a pin. */
export type Line = BackupLine | { readonly pin: Pin }
export type Lines = AsyncIterable<readonly Line[]>

export interface PinsetCopy extends Pick<BackupTrailer, 'cluster' | 'index'> {
  /** For messages. */
  readonly name: string
  /** By the peer's clock, the copy has not changed since. It is Infinity for the current state. */
  readonly timeMs: number
  /** The state of a running peer, which a restore changes instead of replacing it. */
  readonly isRunning?: boolean
  lines(): Lines
  /** For the state of a stopped peer: the former pins and requests in its history. */
  formerLines?(): Lines
}

export interface StoredBackup extends PinsetBackup, Pick<BackupTrailer, 'admissions'> {
  read(): AsyncIterable<Uint8Array>
}

export const copyOfBackup = ({ file, cluster, index, time, read }: StoredBackup): PinsetCopy => ({
  name: file,
  cluster,
  index,
  timeMs: Date.parse(time),
  lines: () => linesOfBackup(read(), file),
})

/** Decodes a record of `PinTextReader`. Throws if it is invalid. */
export function lineOfRecord(record: Uint8Array): Line {
  const value = accountLineOf(record)
  return value === undefined ? { pin: decodePinRecord(record) } : parseBackupLine(value)
}

export const recordOfLine = (line: Line): Uint8Array =>
  'pin' in line ? encodePinRecord(line.pin) : Buffer.from(JSON.stringify(line))

/** Throws BACKUP_DAMAGED, possibly after the last line. */
export async function* linesOfBackup(bytes: AsyncIterable<Uint8Array>, file: string): AsyncGenerator<readonly Line[]> {
  let taken: readonly BackupLine[] = []
  const take = async (lines: readonly BackupLine[]) => {
    taken = lines
  }
  for await (const pins of pinsOfBackup(bytes, file, { parse: parseBackupLine, take })) {
    yield [...taken, ...pins.map((pin) => ({ pin }))]
    taken = []
  }
}
