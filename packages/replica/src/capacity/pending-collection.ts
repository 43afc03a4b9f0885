import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/** Persists whether the peer has yet to collect garbage after running out of space. */
export interface PendingCollection {
  read(): boolean
  write(isPending: boolean): Promise<void>
}

/** The file is empty, so that it fits on a full disk. */
export function pendingCollectionFile(folder: string): PendingCollection {
  const file = join(folder, 'gc-pending')
  return {
    read: () => existsSync(file),
    write: (isPending) => (isPending ? writeFile(file, '') : rm(file, { force: true })),
  }
}
