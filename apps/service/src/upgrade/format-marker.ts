import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { lastApplied, RaftFolder } from '@cluster/core'
import { ClusterError } from '@cluster/interface'
import { makeFolder, onDisk, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import pjson from '../../package.json' with { type: 'json' }
import type { ConsensusMode } from '../config/consensus.ts'
import { accountsMarkerOf } from './accounts-marker.ts'

type Folder = ConsensusMode['folder']

/**
 * The version of the on-disk format. It is incremented whenever earlier releases can no longer read the data. For raft,
 * format 1 is that of the first release, which writes no marker file. Format 2 adds the cluster id to the log.
 * Format 3 adds account commands to the log, and rows and indexes to the pinset.
 */
export const currentFormat = (folder: Folder): number => (folder instanceof RaftFolder ? 3 : 1)

/**
 * Format 3 with version 2 of the accounts. Data gets this format only when its cluster switches to that version, so that
 * it can be downgraded until then.
 */
export const ACCOUNTS_V2_FORMAT = 4

/** The content of the marker file next to the data directory. */
const FormatMarker = z.object({ format: z.int().positive(), version: z.string(), isHeld: z.boolean().optional() })
type FormatMarker = z.infer<typeof FormatMarker>

const OLDEST: FormatMarker = { format: 1, version: 'of the first release' }

export const markerFile = (folder: Folder): string => `${folder.path}.format`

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
  const known = folder instanceof RaftFolder ? ACCOUNTS_V2_FORMAT : currentFormat(folder)
  if (marker === undefined || marker.format <= known) return marker
  throw new ClusterError('NEWER_DATA', { folder: folder.path, ...marker, known })
}

/** Whether the data comes from a release before 1.1.0 (format 4), to which the operator may want to return. */
export const isHeld = (marker: FormatMarker | undefined): boolean =>
  marker !== undefined &&
  marker.format < ACCOUNTS_V2_FORMAT &&
  (marker.isHeld === true || marker.version === '1.0.0' || marker === OLDEST)

/** Whether a stopped peer's switch to format 4 waits for the operator. A leader may ask before the pinset is open. */
export async function holdsUpgrade(folder: Folder): Promise<boolean> {
  const marker = await dataFormatOf(folder)
  if (!(folder instanceof RaftFolder) || marker === undefined || marker.format >= ACCOUNTS_V2_FORMAT) return false
  return isHeld(marker) || (existsSync(accountsMarkerOf(folder)) && (await lastApplied(folder.statePath)) > 0)
}

/** Records in the marker file that this version wrote the data. */
export async function markData(folder: Folder, format: number = currentFormat(folder), isHeld = false): Promise<void> {
  const file = markerFile(folder)
  const text = JSON.stringify({ format, version: pjson.version, ...(isHeld && { isHeld }) } satisfies FormatMarker)
  await onDisk(file, async () => {
    await makeFolder(dirname(file))
    await writeDurably(file, `${text}\n`)
  })
}
