import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { RaftFolder } from '@cluster/core'
import { ClusterError } from '@cluster/interface'
import { makeFolder, onDisk, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import pjson from '../../package.json' with { type: 'json' }

/**
 * The version of the on-disk format. It is incremented whenever earlier releases can no longer read the data. Format 1
 * is that of the first release, which writes no marker file. Format 2 adds the cluster id to the raft log.
 */
export const DATA_FORMAT = 2

/** The content of the marker file next to the raft directory. */
const FormatMarker = z.object({ format: z.int().positive(), version: z.string() })
type FormatMarker = z.infer<typeof FormatMarker>

const OLDEST: FormatMarker = { format: 1, version: 'of the first release' }

const markerFile = (folder: RaftFolder): string => `${folder.path}.format`

/** Returns the data format of a stopped peer and the version that wrote the data, or undefined if there is no data. */
export async function dataFormatOf(folder: RaftFolder): Promise<FormatMarker | undefined> {
  const file = markerFile(folder)
  if (!(await folder.hasContent())) return undefined
  if (!existsSync(file)) return OLDEST
  try {
    return FormatMarker.parse(JSON.parse(await readFile(file, 'utf8')))
  } catch {
    // Treat an unreadable marker as the oldest format, so that the marker is rewritten. This is safe even for data from
    // a newer version, because opening the raft log rejects such data too.
    return OLDEST
  }
}

/** Throws NEWER_DATA if only a newer version can read the data. */
export async function rejectNewerData(folder: RaftFolder): Promise<FormatMarker | undefined> {
  const marker = await dataFormatOf(folder)
  if (marker === undefined || marker.format <= DATA_FORMAT) return marker
  throw new ClusterError('NEWER_DATA', { folder: folder.path, ...marker, known: DATA_FORMAT })
}

/** Records in the marker file that this version wrote the data. */
export async function markData(folder: RaftFolder): Promise<void> {
  const file = markerFile(folder)
  const text = JSON.stringify({ format: DATA_FORMAT, version: pjson.version } satisfies FormatMarker)
  await onDisk(file, async () => {
    await makeFolder(dirname(file))
    await writeDurably(file, `${text}\n`)
  })
}
