import { ClusterError, isClusterError } from '@cluster/interface'

/** The usual fix, a restart, would start the peer with no data and half a cleanup. */
class UnfinishedCleanup extends ClusterError<'DISK_FAILED'> {
  readonly #backup: string

  constructor(cause: ClusterError<'DISK_FAILED'>, backup: string) {
    super(cause.code, cause.data, { cause })
    this.#backup = backup
  }

  override get fix(): string {
    return `free up disk space or correct the file permissions, and repeat the command before you start the peer. Its data has already been moved to ${this.#backup}: keep that directory, from which \`state export --old 0\` reads the pinset`
  }
}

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
    throw backup === undefined ? err : new UnfinishedCleanup(err, backup.path)
  }
}
