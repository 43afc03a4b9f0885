import { join } from 'node:path'
import { ClusterError, errorText, isClusterError } from '@cluster/interface'
import { silentLogger } from '@cluster/runtime'
import { isMissing, readFailed } from '@cluster/runtime/files'
import { ByteReader } from './bytes.ts'
import { type FileSystem, nodeFileSystem } from './file-system.ts'
import { LogImage } from './log-image.ts'
import { readRecord } from './record.ts'
import { scanSegment, segmentName, sequencesAmong } from './segment.ts'
import { SnapshotFiles } from './snapshot-files.ts'

/**
 * Finds the corruption for which `FileStorage` would not open a directory. Changes nothing, and also works while a node
 * uses the directory. Throws DATA_DAMAGED, DISK_FAILED.
 */
export async function assertIntactLog(folder: string, fs: FileSystem = nodeFileSystem): Promise<void> {
  const failureOf = () => read(orEmpty(fs), folder).catch((err: unknown) => err)
  const failure = await failureOf()
  // A file also looks corrupt while a node appends to it or deletes it, but not twice in the same way.
  if (failure === undefined || errorText(failure) !== errorText(await failureOf())) return
  throw isClusterError(failure) ? failure : readFailed(folder, failure)
}

async function read(fs: FileSystem, folder: string): Promise<undefined> {
  const walFolder = join(folder, 'wal')
  const sequences = sequencesAmong(await fs.list(walFolder), walFolder)
  const image = new LogImage()
  let firstFrame: number | undefined
  const onFrame = (number: number, payload: Buffer) => {
    for (const reader = new ByteReader(payload); !reader.done;) image.apply(readRecord(reader))
    firstFrame = number + 1
  }
  for (const sequence of sequences) {
    const path = join(walFolder, segmentName(sequence))
    const file = await fs.open(path, 'read')
    const isLast = sequence === sequences.at(-1)
    await scanSegment(file, { path, sequence, isLast, firstFrame, onFrame }).finally(() => file.close())
  }
  const snapshots = new SnapshotFiles({ folder: join(folder, 'snapshots'), kept: 0, fs, logger: silentLogger })
  const snapshot = await snapshots.newest()
  await snapshot?.close()
  const gap = image.gapTo(snapshot?.meta, sequences.length > 0)
  if (gap) throw new ClusterError('DATA_DAMAGED', { file: walFolder, offset: 0, why: gap })
}

/** `FileStorage` creates the directories that are missing. */
const orEmpty = (fs: FileSystem): FileSystem => ({
  ...fs,
  list: (folder) => fs.list(folder).catch((err: unknown) => (isMissing(err) ? [] : Promise.reject(err))),
})
