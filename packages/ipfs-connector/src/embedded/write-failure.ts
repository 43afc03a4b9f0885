import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writeErrorOf } from '@cluster/connector-kit'
import { ClusterError, errorText, isOneOf } from '@cluster/interface'

/** LevelDB has one code for all errors of the file system. */
const UNWRITABLE: ReadonlySet<unknown> = new Set(['LEVEL_IO_ERROR', 'EIO', 'EACCES', 'EPERM'])

/** The error for a failed write to the repository in `folder`. */
export function writeFailureOf(folder: string, cause: unknown): unknown {
  if (isOneOf(cause, ['IPFS_NO_SPACE', 'IPFS_READ_ONLY'])) return cause
  const why = errorText(cause)
  const typed = writeErrorOf(why, { cause })
  if (typed !== undefined) return typed
  return cause instanceof Error && 'code' in cause && UNWRITABLE.has(cause.code)
    ? new ClusterError('IPFS_READ_ONLY', { why }, { cause })
    : new ClusterError('DISK_FAILED', { file: folder, why }, { cause })
}

/** Throws unless a file can be written in `folder`. A failing disk may still claim to be writable, so this tries it. */
export async function assertWritable(folder: string): Promise<void> {
  const file = join(folder, 'write-probe')
  await writeFile(file, 'probe', { flush: true })
  await rm(file)
}
