/** Finds out how the copies that a peer has relate to a file that it is about to restore. */

import type { AbortOptions, BackupTrailer } from '@cluster/interface'
import { isLaterInLog, isPointInLog } from '@cluster/runtime/backup-format'
import type { Lines, PinsetCopy } from './copies.ts'
import { type Digest, digestOf, Overlap } from './digest.ts'

export interface RestoredFile extends Digest {
  /** An export has none. */
  readonly trailer: BackupTrailer | undefined
}

/** The last copy of one log. */
export interface Witness extends Digest {
  readonly copy: PinsetCopy
  /** Whether its log is the peer's present one. */
  readonly isCurrent: boolean
  /** Whether it is a later point in the log that the file was taken from, and so has had all of the file. */
  readonly isOfSameLog: boolean
  /** Whether the file is known to be newer. */
  readonly isOutdated: boolean
  readonly overlap: Overlap
}

export interface WitnessOptions extends AbortOptions {
  /** A copy that cannot be read is left out, since it may be the reason for the restore. */
  onUnreadable(name: string, err: unknown): void
}

/** The time of an export says nothing, since it may be of a former state. */
export const timeOfFile = ({ trailer, lastWriteMs }: RestoredFile): number =>
  (trailer !== undefined && isPointInLog(trailer) && Date.parse(trailer.time)) || lastWriteMs

const shareLog = (a: Pick<PinsetCopy, 'cluster'>, b: Pick<PinsetCopy, 'cluster'>): boolean =>
  a.cluster !== null && a.cluster === b.cluster

/**
 * Whether the file has a write that came after all writes of a copy, and after the time `ms` in that copy. A copy that
 * is dated before one of its own writes has met a wrong clock, so its times prove nothing.
 */
export const predates = (
  { copy, lastWriteMs, isOfSameLog }: Pick<Witness, 'copy' | 'lastWriteMs' | 'isOfSameLog'>,
  ms: number,
  file: Digest,
): boolean => !isOfSameLog && lastWriteMs <= copy.timeMs && Math.max(ms, lastWriteMs) < file.lastWriteMs

/** Logs without an ID have indexes that overlap, so the time must agree. */
const continues = (copy: PinsetCopy, { trailer }: RestoredFile): boolean =>
  trailer !== undefined &&
  isLaterInLog(copy, trailer) &&
  (copy.cluster !== null || copy.timeMs >= Date.parse(trailer.time))

/** Puts the last copy of each log before its others. Of two at the same index, the earlier time is the closer one. */
const inOrder = (copies: readonly PinsetCopy[]): readonly PinsetCopy[] =>
  copies.toSorted(
    (a, b) => Number(b.isRunning ?? 0) - Number(a.isRunning ?? 0) || b.index - a.index || a.timeMs - b.timeMs,
  )

/** Returns a witness for each log, and for each copy whose log has no ID. */
export async function witnessesOf(
  file: RestoredFile,
  copies: readonly PinsetCopy[],
  { onUnreadable, signal }: WitnessOptions,
): Promise<readonly Witness[]> {
  const current = copies.find(({ timeMs }) => timeMs === Number.POSITIVE_INFINITY)
  const witnesses: Witness[] = []
  for (const copy of inOrder(copies)) {
    const later = witnesses.find((witness) => shareLog(witness.copy, copy) && witness.copy.index >= copy.index)
    // An earlier copy only adds to what its log has had.
    if (later !== undefined && (later.isOfSameLog || later.isOutdated)) continue
    const overlap = later?.overlap ?? new Overlap(file)
    const read = (lines: Lines) =>
      digestOf(lines, overlap).catch((err: unknown) => {
        signal?.throwIfAborted()
        if (copy.isRunning) throw err
        onUnreadable(copy.name, err)
      })
    const digest = await read(copy.lines())
    if (digest !== undefined && copy.formerLines !== undefined) await read(copy.formerLines())
    if (digest === undefined || later !== undefined) continue
    const isCurrent = current !== undefined && (copy === current || shareLog(copy, current))
    const witness = { ...digest, copy, overlap, isCurrent, isOfSameLog: continues(copy, file) }
    const isOutdated =
      file.trailer !== undefined && shareLog(copy, file.trailer)
        ? !witness.isOfSameLog && !copy.isRunning
        : predates(witness, copy.timeMs, file)
    witnesses.push({ ...witness, isOutdated })
  }
  return witnesses
}
