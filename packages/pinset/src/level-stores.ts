import { randomUUID } from 'node:crypto'
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError, errorText, isClusterError } from '@cluster/interface'
import { makeFolder, syncPath, writeDurably } from '@cluster/runtime/files'
import { ClassicLevel } from 'classic-level'
import { damageIn, damageInOpen } from './level/damage.ts'
import { readMeta } from './pin-level.ts'
import type { Level, NewStore, StateStores } from './stores.ts'

/** The file that names the current store's directory. */
const POINTER = 'CURRENT'
/**
 * LevelDB's write buffer size while a new store is filled. With the default of 4 MiB, LevelDB would sort most records
 * two more times.
 */
const FILL_BUFFER = 32 * 1024 * 1024
const GENERATION = /^\d{8}$/
/**
 * The file that holds the OS boot ID under which the store was opened. It is deleted once the store is fully synced.
 */
const BOOT = 'BOOT'

/**
 * Manages the pinset's LevelDB stores in one directory. Each store is a subdirectory named by an eight-digit generation
 * number, and the file `CURRENT` names the store in use.
 */
export const levelStores = (folder: string): StateStores => {
  const opened = new Map<Level, string>()

  const openLevel = async (name: string, fresh: boolean): Promise<Level> => {
    const path = join(folder, name)
    const level = new ClassicLevel<Uint8Array, Uint8Array>(path, {
      keyEncoding: 'view',
      valueEncoding: 'view',
      ...(fresh && { writeBufferSize: FILL_BUFFER }),
    })
    try {
      await level.open({ createIfMissing: fresh, errorIfExists: fresh })
    } catch (err) {
      throw openError(path, err)
    }
    opened.set(level, path)
    return level
  }

  const retire = async (level: Level): Promise<void> => {
    const path = opened.get(level)
    opened.delete(level)
    await level.close()
    if (path !== undefined) await rm(path, { recursive: true, force: true })
  }

  /** Closes the store and fsyncs all its files. LevelDB itself does not sync its older log files. */
  const closeSynced = async (level: Level, path: string): Promise<void> => {
    await level.close()
    opened.delete(level)
    for (const file of await readdir(path)) await syncPath(join(path, file))
    await syncPath(path)
  }

  const adopt = async (level: Level, name: string): Promise<Level> => {
    await closeSynced(level, join(folder, name))
    const current = await openLevel(name, false)
    try {
      await writeDurably(join(folder, POINTER), `${name}\n`)
    } catch (err) {
      opened.delete(current)
      await current.close()
      throw err
    }
    return current
  }

  const create = async (): Promise<NewStore> => {
    const name = nextName(await generations(folder))
    const level = await openLevel(name, true)
    return { level, adopt: () => adopt(level, name), discard: () => discard(level, name) }
  }

  const discard = async (level: Level, name: string): Promise<void> => {
    await retire(level)
    await rm(join(folder, name), { recursive: true, force: true })
  }

  /** Opens a store. If it is corrupt, deletes it and returns undefined. */
  const openOrDiscard = async (name: string, onLoss: (why: string) => void): Promise<Level | undefined> => {
    let level: Level | undefined
    let damage = await damageIn(join(folder, name))
    try {
      if (damage === undefined) {
        level = await openLevel(name, false)
        await readMeta(level)
        return level
      }
    } catch (err) {
      if (!isClusterError(err, 'DATA_DAMAGED')) throw err
      damage = err.data.why
    }
    onLoss(damage)
    if (level !== undefined) await retire(level)
    await destroy(join(folder, name))
    return undefined
  }

  return {
    async open(onLoss = () => undefined) {
      await makeFolder(folder)
      const hasLostPower = await lostPower(folder)
      if (hasLostPower) onLoss('the machine went down before the state was synced to disk')
      const current = hasLostPower ? undefined : await readPointer(folder, onLoss)
      for (const name of await generations(folder)) {
        if (name !== current) await rm(join(folder, name), { recursive: true, force: true })
      }
      const found = current === undefined ? undefined : await openOrDiscard(current, onLoss)
      const level = found ?? (await (await create()).adopt())
      await writeDurably(join(folder, BOOT), `${await bootId()}\n`)
      return level
    },
    create,
    async damageIn(level) {
      const path = opened.get(level)
      const damage = path === undefined ? undefined : await damageInOpen(path)
      // Report corruption only for the current store. A store that was replaced may still have readers, but no longer
      // matters.
      const current = await readPointer(folder, () => undefined)
      if (damage === undefined || current === undefined || path !== join(folder, current)) return undefined
      // Delete the pointer file now, so that the store is never opened again. Otherwise LevelDB could compact the
      // corrupt file into a new one with valid checksums, which would hide the corruption.
      await rm(join(folder, POINTER), { force: true })
      await syncPath(folder)
      return damage
    },
    async close(level) {
      const path = opened.get(level)
      if (path === undefined) return level.close()
      await closeSynced(level, path)
      await rm(join(folder, BOOT), { force: true })
      await syncPath(folder)
    },
    retire,
  }
}

/**
 * Returns the index of the last log entry that was applied to the pinset store in `folder`. The log is known to be
 * committed up to that index, even if `open` would discard the store. Returns 0 if the store is unreadable. An export
 * then treats all unpins in the log as uncommitted, and so keeps every pin.
 */
export const lastApplied = async (folder: string): Promise<number> => {
  const level = await openIfIntact(folder)
  try {
    return level === undefined ? 0 : (await readMeta(level)).applied
  } catch {
    return 0
  } finally {
    await level?.close()
  }
}

/** Opens the store in a directory for reading. Unlike `open`, it deletes nothing. Undefined if it is unreadable. */
export const openIfIntact = async (folder: string): Promise<Level | undefined> => {
  const name = await readPointer(folder, () => undefined).catch(() => undefined)
  // Do not open a corrupt store: LevelDB would repair it, hiding the fact that data is missing.
  if (name === undefined || (await damageIn(join(folder, name)).catch(errorText)) !== undefined) return undefined
  const level = new ClassicLevel<Uint8Array, Uint8Array>(join(folder, name), {
    keyEncoding: 'view',
    valueEncoding: 'view',
  })
  return level.open({ createIfMissing: false }).then(
    () => level,
    () => undefined,
  )
}

/**
 * Whether the machine went down before the store was fully synced. LevelDB fsyncs neither each write nor its older log
 * files, so a power failure can lose earlier changes while keeping later ones.
 */
const lostPower = async (folder: string): Promise<boolean> => {
  const opened = await readFile(join(folder, BOOT), 'utf8').catch(() => undefined)
  return opened !== undefined && opened.trimEnd() !== (await bootId())
}

/**
 * Returns the OS boot ID. If the OS provides none, returns a random ID, so that every unclean shutdown counts as a
 * power failure.
 */
const bootId = async (): Promise<string> =>
  (await readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => randomUUID())).trimEnd()

/** Deletes a LevelDB and its directory. Throws LOCKED if another process has the database open. */
const destroy = async (path: string): Promise<void> => {
  await ClassicLevel.destroy(path).catch((err: unknown) => {
    throw openError(path, err)
  })
  await rm(path, { recursive: true, force: true })
}

const generations = async (folder: string): Promise<readonly string[]> =>
  (await readdir(folder)).filter((name) => GENERATION.test(name)).sort()

const nextName = (names: readonly string[]): string => String(Number(names.at(-1) ?? 0) + 1).padStart(8, '0')

/**
 * Returns the name of the current store, or undefined if there is none. Calls `onLoss` if the pointer file is missing
 * or invalid. Throws DISK_FAILED.
 */
const readPointer = async (folder: string, onLoss: (why: string) => void): Promise<string | undefined> => {
  const file = join(folder, POINTER)
  const text = await readFile(file, 'utf8').catch((err: unknown) => {
    if (err instanceof Error && 'code' in err && err.code === 'ENOENT') return undefined
    throw new ClusterError('DISK_FAILED', { file, why: errorText(err), isRead: true }, { cause: err })
  })
  const name = text?.trimEnd()
  if (name !== undefined && GENERATION.test(name)) return name
  if (name !== undefined) onLoss(`${file}: ${JSON.stringify(name)} does not name a pinset database`)
  else if ((await generations(folder)).length > 0) onLoss(`${file} is missing`)
  return undefined
}

/**
 * Maps a failure to open LevelDB to a `ClusterError`. abstract-level throws a generic error whose cause is LevelDB's
 * own.
 */
const openError = (file: string, err: unknown): Error => {
  const cause = err instanceof Error && err.cause instanceof Error ? err.cause : err
  const code = cause instanceof Error && 'code' in cause ? cause.code : undefined
  if (code === 'LEVEL_LOCKED') return new ClusterError('LOCKED', { folder: file }, { cause: err })
  // A missing file counts as corruption, since LevelDB only opens files that it once wrote. Any other I/O error
  // indicates a failing disk.
  if (code === 'LEVEL_IO_ERROR' && !/No such file/.test(errorText(cause))) {
    return new ClusterError('DISK_FAILED', { file, why: errorText(cause) }, { cause: err })
  }
  return new ClusterError('DATA_DAMAGED', { file, offset: 0, why: errorText(cause) }, { cause: err })
}
