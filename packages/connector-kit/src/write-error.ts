import { ClusterError } from '@cluster/interface'

/** The cause is at the end of a message, which may come from another peer and be of any length. */
const TAIL_CHARS = 1_000

/** The operating systems' messages, and that of the embedded node. */
const NO_SPACE = /no space left|ENOSPC|quota exceeded|not enough space|the disk is full|repository is full/i
const READ_ONLY = /read-only file system|EROFS/i
/**
 * Reads fail with these errors too, so they count only after an operation that writes. Go names the operation before
 * the path, and Kubo writes each block to a temporary file.
 */
const FAILED_WRITE =
  /\b((write|mkdir|rename|sync) [^:]+|open [^:]*\/\.temp\/[^:]+): (input\/output error|permission denied|operation not permitted)/

/**
 * Returns IPFS_NO_SPACE or IPFS_READ_ONLY if a message says that a repository is full or cannot be written. This is
 * for the sources that give no code: Kubo, LevelDB, and the status of a Go peer.
 */
export function writeErrorOf(
  why: string,
  options?: ErrorOptions,
): ClusterError<'IPFS_NO_SPACE'> | ClusterError<'IPFS_READ_ONLY'> | undefined {
  const tail = why.slice(-TAIL_CHARS)
  if (NO_SPACE.test(tail)) return new ClusterError('IPFS_NO_SPACE', { cid: '', why }, options)
  if (READ_ONLY.test(tail) || FAILED_WRITE.test(tail)) return new ClusterError('IPFS_READ_ONLY', { why }, options)
  return undefined
}
