import { stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { type BlockLocation, flatfsSyncOf } from './block-location.ts'

/** Who writes Kubo's blocks to disk before they are acknowledged. It is unknown if Kubo does not show its configuration. */
export type Durability =
  | { readonly by: 'kubo' }
  | {
      readonly by: 'peer'
      readonly folder: string
      /** The folder is `blocks_disk`, and was not found by reading Kubo's repository. */
      readonly isConfigured: boolean
      /** Linux does not pass a flush on to a FUSE server, so the peer cannot be sure of its effect. */
      readonly isFuse: boolean
      readonly mayNeedRestart: boolean
    }
  /** `mayNeedRestart`: Kubo's config has `"sync": true`, but Kubo may have started without it. */
  | { readonly by: 'nobody'; readonly mayNeedRestart: boolean }
  | { readonly by: 'unknown' }

export const SYNC_FIX = `set "sync": true in Datastore.Spec of Kubo's config, and restart Kubo`

const FUSE_SUPER_MAGIC = 0x65735546

/**
 * `config` is the reply to `config/show`, if Kubo allows that call. That is the file, whereas Kubo reads `sync` only when
 * it starts. So wherever the peer can flush the disk, it leaves that to Kubo only if the file is older than that start.
 */
export async function durabilityOf(
  config: unknown,
  blocksDisk: string | undefined,
  locate: () => Promise<BlockLocation>,
): Promise<Durability> {
  const sync = flatfsSyncOf(config)
  // The other datastores write their blocks to disk before a pin.
  if (config !== undefined && sync === undefined) return { by: 'kubo' }
  const where = config === undefined ? 'unknown' : await locate()
  const found = typeof where === 'string' ? undefined : where
  const isChanged = sync && found ? await isChangedSinceStart(found.repo) : undefined
  if (isChanged === false) return { by: 'kubo' }
  const folder = blocksDisk ?? found?.folder
  const isFuse = (await isOnFuse(blocksDisk)) || (await isOnFuse(found?.folder))
  if (sync && !isChanged && (folder === undefined || isFuse)) return { by: 'kubo' }
  if (folder === undefined) return config === undefined ? { by: 'unknown' } : { by: 'nobody', mayNeedRestart: false }
  return { by: 'peer', folder, isConfigured: blocksDisk !== undefined, isFuse, mayNeedRestart: sync === true }
}

/** Kubo writes the file `api` at each start. A copied config can have an old mtime, so this goes by its ctime. */
async function isChangedSinceStart(repo: string): Promise<boolean | undefined> {
  const [config, api] = await Promise.all(['config', 'api'].map((name) => stat(join(repo, name)).catch(() => {})))
  return config && api ? config.ctimeMs > api.mtimeMs : undefined
}

async function isOnFuse(folder: string | undefined): Promise<boolean> {
  return folder !== undefined && (await statfs(folder).catch(() => undefined))?.type === FUSE_SUPER_MAGIC
}
