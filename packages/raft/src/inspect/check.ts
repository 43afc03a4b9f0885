import { join } from 'node:path'
import { ClusterError, errorText, isClusterError } from '@cluster/interface'
import { silentLogger } from '@cluster/runtime'
import { isMissing, readFailed } from '@cluster/runtime/files'
import { type FileSystem, nodeFileSystem } from '../storage/file-system.ts'
import { LogImage } from '../storage/log-image.ts'
import { SnapshotFiles } from '../storage/snapshot-files.ts'
import { inspectLog } from './inspect.ts'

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
  const image = new LogImage()
  let hasFile = false
  for await (const { isDamage, error } of inspectLog(fs, walFolder, image)) {
    if (isDamage) throw error
    hasFile = true
  }
  // Unlike `inspect`, a start opens only the newest snapshot.
  const snapshots = new SnapshotFiles({ folder: join(folder, 'snapshots'), kept: 0, fs, logger: silentLogger })
  const snapshot = await snapshots.newest()
  await snapshot?.close()
  const gap = image.gapTo(snapshot?.meta, hasFile)
  if (gap) throw new ClusterError('DATA_DAMAGED', { file: walFolder, offset: 0, why: gap })
}

/** `FileStorage` creates the directories that are missing. */
const orEmpty = (fs: FileSystem): FileSystem => ({
  ...fs,
  list: (folder) => fs.list(folder).catch((err: unknown) => (isMissing(err) ? [] : Promise.reject(err))),
})
