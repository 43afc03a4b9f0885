import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { RaftFolder } from '@cluster/core'
import { ClusterError } from '@cluster/interface'
import { makeFolder, onDisk, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import pjson from '../../package.json' with { type: 'json' }

/**
 * Counts up when an earlier version cannot read the data any more. 1: the first release, which writes no note. 2: the log
 * knows its cluster.
 */
export const DATA_FORMAT = 2

/** Beside the raft folder. */
const Note = z.object({ format: z.int().positive(), version: z.string() })
type Note = z.infer<typeof Note>

const OLDEST: Note = { format: 1, version: 'of the first release' }

const noteFile = (folder: RaftFolder): string => `${folder.path}.format`

/** The format of the data of a stopped peer, and the version that has written it. Undefined if there is no data. */
export async function dataFormatOf(folder: RaftFolder): Promise<Note | undefined> {
  const file = noteFile(folder)
  if (!(await folder.hasContent())) return undefined
  if (!existsSync(file)) return OLDEST
  try {
    return Note.parse(JSON.parse(await readFile(file, 'utf8')))
  } catch {
    // A note that cannot be read is written anew. This is safe, since the log itself refuses files of a newer version.
    return OLDEST
  }
}

/** Throws NEWER_DATA if only a newer version can read the data. */
export async function refuseNewerData(folder: RaftFolder): Promise<Note | undefined> {
  const note = await dataFormatOf(folder)
  if (note === undefined || note.format <= DATA_FORMAT) return note
  throw new ClusterError('NEWER_DATA', { folder: folder.path, ...note, known: DATA_FORMAT })
}

/** Notes that the data beside the note is of this version. */
export async function markData(folder: RaftFolder): Promise<void> {
  const file = noteFile(folder)
  const text = JSON.stringify({ format: DATA_FORMAT, version: pjson.version } satisfies Note)
  await onDisk(file, async () => {
    await makeFolder(dirname(file))
    await writeDurably(file, `${text}\n`)
  })
}
