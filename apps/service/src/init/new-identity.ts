import { existsSync } from 'node:fs'
import { readFile, rename } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { onDisk, syncPath, writeDurably } from '@cluster/runtime/files'
import type { ServiceConfig } from '../config/schema.ts'
import { IDENTITY_FILE, type Identity, saveIdentity } from '../identity.ts'

/** A free name under which to keep a file that is replaced. */
export function backupOf(path: string): string {
  for (let n = 0; ; n++) if (!existsSync(`${path}.old.${n}`)) return `${path}.old.${n}`
}

/**
 * Saves an identity. A new one first sets aside what belonged to the former peer in `folder`, which may still run on
 * another machine: two nodes with one key cannot exchange content. Throws DISK_FAILED.
 */
export async function installIdentity(
  folder: string,
  { ipfs_connector: { embedded } }: ServiceConfig,
  identity: Identity,
  say: (text: string) => void,
): Promise<void> {
  const file = join(folder, IDENTITY_FILE)
  const former = [...(embedded ? [resolve(folder, embedded.folder, 'key')] : []), join(folder, 'webhooks'), file]
  for (const path of identity.isNew ? former.filter((each) => existsSync(each)) : []) {
    const backup = backupOf(path)
    await onDisk(path, async () => {
      // The identity is copied, so that an interrupted `reset` still finds one.
      if (path === file) return writeDurably(backup, await readFile(path))
      await rename(path, backup)
      await syncPath(dirname(path))
    })
    say(`the former ${path} is kept as ${backup}`)
  }
  await saveIdentity(folder, identity)
}
