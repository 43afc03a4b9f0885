/** The dates of a name's versions. `createdAt` only orders them, since it never goes back after a wrong clock. */

import type { PinRequest } from '@cluster/interface'
import { pinMarks } from '@cluster/interface'

type Dated = Pick<PinRequest, 'createdAt' | 'metadata'>

/** A time at which a version became the newest. A rollback, or another upload of its content, gives it another one. */
export interface Term<T> {
  readonly version: T
  /** The `createdAt` that the version got then. */
  readonly order: number
  /** By the clock of the peer, in Unix milliseconds. */
  readonly date: number
}

/** When a version last became the newest of its name, in Unix milliseconds. */
export const dateOf = (version: Dated): number => pinMarks(version).date ?? version.createdAt

/** When `save` last ran, given the newest version of a backup. A night without changes makes no version, but counts. */
export const lastRunOf = (version: Dated): number => pinMarks(version).savedAt ?? dateOf(version)

/** Newest first. */
export const termsOf = <T extends Dated>(versions: readonly T[]): readonly Term<T>[] =>
  versions
    .flatMap((version) => [
      { version, order: version.createdAt, date: dateOf(version) },
      ...pinMarks(version).formerTerms.map(([order, date]) => ({ version, order, date })),
    ])
    .sort((a, b) => b.order - a.order)

/** The version with the latest date up to `unixMs`, apart from failed ones. */
export const versionAt = <T extends Dated & Pick<PinRequest, 'status'>>(
  versions: readonly T[],
  unixMs: number,
): T | undefined =>
  termsOf(versions)
    .filter(({ version, date }) => date <= unixMs && version.status !== 'failed')
    .sort((a, b) => b.date - a.date)[0]?.version
