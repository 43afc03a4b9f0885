/** Finds out how the copies that a peer has relate to a file that it is about to restore. */

import { type AbortOptions, type BackupTrailer, isLaterInLog, isPointInLog } from '@cluster/interface'
import type { PinsetCopy } from './copies.ts'
import { type Digest, digestOf } from './digest.ts'

export interface RestoredFile extends Digest {
  /** An export has none. */
  readonly trailer: BackupTrailer | undefined
}

/** The last copy of one log. */
export interface Witness extends Digest {
  readonly copy: PinsetCopy
  readonly isNewer: boolean
  /** Whether it is a later point in the log that the file was taken from. */
  readonly isOfSameLog: boolean
  /**
   * Whether its log has had the file's pins, itself or by a restore. Only then has it ended what it lacks: a peer that
   * has started empty after a loss lacks everything.
   */
  descends: boolean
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

/** Newest first. The copies of a log all get its latest time, since within a log the index is surer than a clock. */
function inOrder(copies: readonly PinsetCopy[]): readonly PinsetCopy[] {
  const timeOf = (copy: PinsetCopy) =>
    Math.max(copy.timeMs, ...copies.filter((other) => shareLog(copy, other)).map(({ timeMs }) => timeMs))
  return copies
    .map((copy) => ({ ...copy, timeMs: timeOf(copy) }))
    .sort((a, b) => Number(b.isRunning ?? 0) - Number(a.isRunning ?? 0) || b.timeMs - a.timeMs || b.index - a.index)
}

/** Returns the witnesses, newest first. */
export async function witnessesOf(
  file: RestoredFile,
  copies: readonly PinsetCopy[],
  { onUnreadable, signal }: WitnessOptions,
): Promise<readonly Witness[]> {
  const { trailer } = file
  const witnesses: Witness[] = []
  for (const copy of inOrder(copies)) {
    const later = witnesses.find((witness) => shareLog(witness.copy, copy) && witness.copy.index >= copy.index)
    if (later?.descends) continue
    const digest = await digestOf(copy.lines(), file.writes).catch((err: unknown) => {
      signal?.throwIfAborted()
      if (copy.isRunning) throw err
      onUnreadable(copy.name, err)
    })
    if (digest === undefined) continue
    if (later !== undefined) {
      later.descends = digest.hasCommonWrite
      continue
    }
    const isOfSameLog = trailer !== undefined && isLaterInLog(copy, trailer)
    const isNewer = trailer !== undefined && shareLog(copy, trailer) ? isOfSameLog : copy.timeMs >= timeOfFile(file)
    witnesses.push({ ...digest, copy, isNewer, isOfSameLog, descends: isOfSameLog || digest.hasCommonWrite })
  }
  return witnesses
}
