import { rm, writeFile } from 'node:fs/promises'
import { constants } from 'node:os'
import { join } from 'node:path'
import { writeErrorOf } from '@cluster/connector-kit'
import { ClusterError, errorText, isOneOf } from '@cluster/interface'

/** LevelDB has one code for all errors of the file system. */
const UNWRITABLE: ReadonlySet<unknown> = new Set(['LEVEL_IO_ERROR', 'EIO', 'EACCES', 'EPERM', 'EFBIG'])

export const codeOf = (err: unknown): unknown => (err instanceof Error && 'code' in err ? err.code : undefined)

/** The error for a failed write to the repository in `folder`. */
export function writeFailureOf(folder: string, cause: unknown): unknown {
  if (isOneOf(cause, ['IPFS_NO_SPACE', 'IPFS_READ_ONLY', 'DISK_FAILED'])) return cause
  const why = errorText(cause)
  // Node has neither a code nor a message for an exceeded quota.
  if (cause instanceof Error && 'errno' in cause && cause.errno === -constants.errno.EDQUOT) {
    return new ClusterError('IPFS_NO_SPACE', { cid: '', why: `disk quota exceeded: ${why}` }, { cause })
  }
  const typed = writeErrorOf(why, { cause })
  if (typed !== undefined) return typed
  return UNWRITABLE.has(codeOf(cause))
    ? new ClusterError('IPFS_READ_ONLY', { why }, { cause })
    : new ClusterError('DISK_FAILED', { file: folder, why }, { cause })
}

/** Throws unless a file can be written in `folder`. A failing disk may still claim to be writable, so this tries it. */
export async function assertWritable(folder: string): Promise<void> {
  const file = join(folder, 'write-probe')
  await writeFile(file, 'probe', { flush: true })
  await rm(file)
}
