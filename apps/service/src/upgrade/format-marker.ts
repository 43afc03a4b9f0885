import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { ACCOUNTS_VERSION, dataFormatFor } from '@cluster/accounts'
import { RaftFolder } from '@cluster/core'
import { ClusterError } from '@cluster/interface'
import { makeFolder, onDisk, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import pjson from '../../package.json' with { type: 'json' }
import type { ConsensusMode } from '../config/consensus.ts'

type Folder = ConsensusMode['folder']

/**
 * The version of the on-disk format. It is incremented whenever earlier releases can no longer read the data. For raft,
 * format 1 is that of the first release, which writes no marker file. Format 2 adds the cluster id to the log.
 * Format 3 adds account commands to the log, and rows and indexes to the pinset.
 */
export const currentFormat = (folder: Folder): number => (folder instanceof RaftFolder ? 3 : 1)

/**
 * The later formats are format 3 with a later version of the accounts. Data gets one only when its cluster switches to
 * that version, so that it can be downgraded until then.
 */
export const LATEST_FORMAT = dataFormatFor(ACCOUNTS_VERSION)

/** The content of the marker file next to the data directory. */
const FormatMarker = z.object({
  format: z.int().positive(),
  version: z.string(),
  /** The latest format of the release that created the data. Missing if a release before 2.0.0 has used the data. */
  createdWith: z.int().optional(),
})
type FormatMarker = z.infer<typeof FormatMarker>

const OLDEST: FormatMarker = { format: 1, version: 'of the first release' }

const markerFile = (folder: Folder): string => `${folder.path}.format`

/** Whether a peer has started in this directory, or `state import` or `state cleanup` has prepared it. */
export const wasUsed = async (folder: Folder): Promise<boolean> => existsSync(markerFile(folder)) || folder.hasContent()

/** Returns the data format of a stopped peer and the version that wrote the data, or undefined if there is no data. */
export async function dataFormatOf(folder: Folder): Promise<FormatMarker | undefined> {
  const file = markerFile(folder)
  if (!(await folder.hasContent())) return undefined
  if (!existsSync(file)) return OLDEST
  try {
    return FormatMarker.parse(JSON.parse(await readFile(file, 'utf8')))
  } catch {
    // Treat an unreadable marker as the oldest format, so that the marker is rewritten. This is safe even for data from
    // a newer version, because opening the store rejects such data too.
    return OLDEST
  }
}

/** Whether the version that wrote the data precedes `release`. The first release recorded no version. */
export const isBefore = ({ version }: FormatMarker, release: string): boolean =>
  !/^\d/.test(version) || version.localeCompare(release, 'en', { numeric: true }) < 0

/** Throws NEWER_DATA if only a newer version can read the data. */
export async function rejectNewerData(folder: Folder): Promise<FormatMarker | undefined> {
  const marker = await dataFormatOf(folder)
  const known = folder instanceof RaftFolder ? LATEST_FORMAT : currentFormat(folder)
  if (marker === undefined || marker.format <= known) return marker
  throw new ClusterError('NEWER_DATA', { folder: folder.path, ...marker, known })
}

/** Whether the data has the latest format, or comes from a release that knows it, so that a switch rules out no downgrade. */
export async function hasNewData(folder: Folder): Promise<boolean> {
  const marker = await dataFormatOf(folder)
  if (marker === undefined || (folder instanceof RaftFolder && folder.hasGoData())) return true
  return Math.max(marker.format, marker.createdWith ?? 0) >= LATEST_FORMAT
}

/** Makes the releases that lack a format refuse the data. A marker with a later format stays as it is. */
export async function raiseFormat(folder: Folder, format: number): Promise<void> {
  const marker = await dataFormatOf(folder)
  if (format > (marker?.format ?? 0)) await markData(folder, { format })
}

export type Marks = Partial<Omit<FormatMarker, 'version'>>

/** Records in the marker file that this version wrote the data. */
export async function markData(folder: Folder, marks: Marks = {}): Promise<void> {
  const file = markerFile(folder)
  const { format = currentFormat(folder), createdWith } = marks
  const marker: FormatMarker = { format, version: pjson.version, createdWith }
  const text = JSON.stringify(marker)
  await onDisk(file, async () => {
    await makeFolder(dirname(file))
    await writeDurably(file, `${text}\n`)
  })
}
