import { ClusterError, isClusterError } from '@cluster/interface'

/** Runs a cleanup. If the disk fails once the data has been moved to a backup, the error says where the data is. */
export async function namingBackup(
  folder: { hasContent(): Promise<boolean>; backups(): readonly { readonly path: string }[] },
  clean: () => Promise<void>,
): Promise<void> {
  try {
    await clean()
  } catch (err) {
    if (!isClusterError(err, 'DISK_FAILED') || (await folder.hasContent())) throw err
    const [backup] = folder.backups()
    if (backup === undefined) throw err
    // The usual fix, a restart, would start the peer with no data and half a cleanup.
    const fix = `free up disk space or correct the file permissions, and repeat the command before you start the peer. Its data has already been moved to ${backup.path}: keep that directory, from which \`state export --old 0\` reads the pinset`
    throw new ClusterError(err.code, err.data, { cause: err, fix })
  }
}
