import { statSync } from 'node:fs'
import { ClusterError, errorText, type Logger } from '@cluster/interface'

function placeOf(folder: string): string {
  try {
    const { dev, ino } = statSync(folder, { bigint: true })
    return `device ${dev}, inode ${ino}`
  } catch (err) {
    return errorText(err)
  }
}

/**
 * Returns a function that throws IPFS_UNREACHABLE while `folder` is not the directory that it is now. The store opens
 * its files by their paths, so after a mount or an unmount it would write into another repository, or a mount point.
 */
export function placeGuard(folder: string, log: Logger): () => void {
  const opened = placeOf(folder)
  let last = opened
  return () => {
    const before = last
    last = placeOf(folder)
    if (last === opened) return
    const why = 'the embedded IPFS repository has been unmounted, moved or replaced. Put it back, and restart the peer'
    if (before === opened) log.error(why, { folder, opened, found: last })
    throw new ClusterError('IPFS_UNREACHABLE', { address: folder, why })
  }
}
